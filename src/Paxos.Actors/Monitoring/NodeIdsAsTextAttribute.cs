using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Protocol;

namespace Paxos.Actors.Monitoring;

/// <summary>Makes each <see cref="NodeId"/> within a property a JSON string, also as the key of a dictionary.</summary>
/// <remarks>The type itself has no converter, because that would change the JSON of the commands and states that apps store.</remarks>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class NodeIdsAsTextAttribute : JsonConverterAttribute
{
    public override JsonConverter? CreateConverter(Type typeToConvert) =>
        (JsonConverter?)Activator.CreateInstance(typeof(PropertyConverter<>).MakeGenericType(typeToConvert));

    private sealed class PropertyConverter<T> : JsonConverter<T>
    {
        // The serializer creates a converter for each property and each set of options.
        private JsonSerializerOptions? extended;

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader, Extend(options));

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, Extend(options));

        private JsonSerializerOptions Extend(JsonSerializerOptions options) =>
            extended ??= new(options) { Converters = { new IdConverter() } };
    }

    private sealed class IdConverter : JsonConverter<NodeId>
    {
        public override NodeId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            // A status that was stored without this converter has {} for each id.
            if (reader.TokenType == JsonTokenType.StartObject)
                return JsonSerializer.Deserialize<NodeId>(ref reader);
            return Parse(reader.GetString());
        }

        public override NodeId ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Parse(reader.GetString());

        public override void Write(Utf8JsonWriter writer, NodeId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());

        public override void WriteAsPropertyName(Utf8JsonWriter writer, NodeId value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.ToString());

        // Ballot.None has the empty id.
        private static NodeId Parse(string? text) =>
            text is "" ? default : NodeId.IsValid(text) ? new NodeId(text!) : throw new JsonException($"'{text}' is not a node id.");
    }
}
