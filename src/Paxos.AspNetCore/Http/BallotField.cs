using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.AspNetCore.Http;

/// <summary>A ballot in a JSON document. It may be null, and the default value means that the document has no such field.</summary>
[JsonConverter(typeof(Converter))]
internal readonly record struct BallotField
{
    public BallotDocument? Value { get; private init; }

    public bool Exists { get; private init; }

    public static BallotField Of(BallotDocument? ballot) => new() { Value = ballot, Exists = true };

    public sealed class Converter : JsonConverter<BallotField>
    {
        public override bool HandleNull => true;

        public override BallotField Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Of(JsonSerializer.Deserialize(ref reader, TypeIn(options)));

        public override void Write(Utf8JsonWriter writer, BallotField value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Value!, TypeIn(options));

        private static JsonTypeInfo<BallotDocument> TypeIn(JsonSerializerOptions options) => options.GetTypeInfo<BallotDocument>();
    }
}
