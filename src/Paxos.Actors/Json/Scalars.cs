using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>Converters that read scalars as people write them, and write the same bytes as the serializer's own.</summary>
internal static class Scalars
{
    /// <summary>Returns the current string or name. It allocates only if the buffer is too short.</summary>
    public static ReadOnlySpan<char> TextOf(scoped in Utf8JsonReader reader, Span<char> buffer) =>
        !reader.HasValueSequence && reader.ValueSpan.Length <= buffer.Length ? buffer[..reader.CopyString(buffer)] : reader.GetString();

    /// <summary>Leaves writing to the serializer's converter.</summary>
    public abstract class Reading<T>(JsonConverter<T> builtIn) : JsonConverter<T>
    {
        protected const int UsualLength = 64;

        protected JsonConverter<T> BuiltIn => builtIn;

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => builtIn.Write(writer, value, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            builtIn.WriteAsPropertyName(writer, value!, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            builtIn.ReadAsPropertyName(ref reader, typeToConvert, options);
    }

    /// <summary>Also reads "true" and "false" in quotes, in any letter case.</summary>
    public sealed class Booleans() : Reading<bool>(JsonMetadataServices.BooleanConverter)
    {
        public override bool Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.String && bool.TryParse(TextOf(reader, stackalloc char[UsualLength]), out var value)
                ? value
                : reader.GetBoolean();
    }

    /// <summary>Also reads a number or a boolean without quotes, exactly as it is written.</summary>
    public sealed class Strings() : Reading<string?>(JsonMetadataServices.StringConverter)
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader is { TokenType: JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False, HasValueSequence: false }
                ? Encoding.UTF8.GetString(reader.ValueSpan)
                : reader.GetString();
    }

    /// <summary>Refuses the short forms, because .NET reads "30" as days, and "00:30" as minutes.</summary>
    public sealed class Durations() : Reading<TimeSpan>(JsonMetadataServices.TimeSpanConverter)
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.String && TextOf(reader, stackalloc char[UsualLength]).Count(':') == 2
                ? BuiltIn.Read(ref reader, typeToConvert, options)
                : throw new JsonException("Write the duration as \"hh:mm:ss\" or \"d.hh:mm:ss\".");
    }
}
