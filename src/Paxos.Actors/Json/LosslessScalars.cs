using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>Converters for the values that plain JSON cannot hold: half a surrogate pair, NaN and the infinities.</summary>
internal static class LosslessScalars
{
    // It is followed by the four hex digits of a UTF-16 code unit. JSON's own escape would not do, because no key may be half a pair.
    private const char Marker = '\uFFFF';

    /// <summary>These write plain JSON, but throw where the serializer would write a replacement character.</summary>
    public static JsonConverter[] Guards => [new Texts(isEscaped: false), new Characters(new(isEscaped: false))];

    public static JsonConverter[] All =>
    [
        new Texts(isEscaped: true), new Characters(new(isEscaped: true)), new Floats<double>(JsonMetadataServices.DoubleConverter),
        new Floats<float>(JsonMetadataServices.SingleConverter), new Floats<Half>(JsonMetadataServices.HalfConverter),
        new Floats<BFloat16>(JsonMetadataServices.BFloat16Converter), new Floats<Decimal32>(JsonMetadataServices.Decimal32Converter),
        new Floats<Decimal64>(JsonMetadataServices.Decimal64Converter), new Floats<Decimal128>(JsonMetadataServices.Decimal128Converter),
    ];

    /// <summary>True if the text has no half of a surrogate pair.</summary>
    public static bool IsUnicode(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var at)
        {
            if (text[at..] is not [var high, var low, ..] || !char.IsSurrogatePair(high, low))
                return false;
            text = text[(at + 2)..];
        }
        return true;
    }

    public static string Escape(string text)
    {
        if (IsUnicode(text) && !text.Contains(Marker))
            return text;
        var escaped = new StringBuilder();
        foreach (var unit in text)
        {
            if (unit == Marker || char.IsSurrogate(unit))
                escaped.Append(CultureInfo.InvariantCulture, $"{Marker}{(int)unit:X4}");
            else
                escaped.Append(unit);
        }
        return escaped.ToString();
    }

    public static string Unescape(string text) => text.Split(Marker) is [var first, _, ..] parts
        ? first + string.Concat(parts.Skip(1).Select(part => $"{(char)Convert.ToUInt16(part[..4], 16)}{part[4..]}"))
        : text;

    private sealed class Texts(bool isEscaped) : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            isEscaped ? Unescape(reader.GetString()!) : reader.GetString()!;

        public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(Stored(value));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            JsonMetadataServices.StringConverter.WriteAsPropertyName(writer, Stored(value), options);

        public string Stored(string text) =>
            isEscaped ? Escape(text) : IsUnicode(text) ? text : throw new JsonException("A text has half a surrogate pair.");
    }

    private sealed class Characters(Texts texts) : JsonConverter<char>
    {
        public override char Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            texts.Read(ref reader, typeToConvert, options) is [var only] ? only : throw new JsonException();

        public override char ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
            writer.WriteStringValue(texts.Stored(value.ToString()));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
            writer.WritePropertyName(texts.Stored(value.ToString()));
    }

    // The serializer's own option for these values does not cover keys, and writes strings, which a union would take for another case.
    private sealed class Floats<T>(JsonConverter<T> builtIn) : Scalars.Reading<T>(builtIn)
        where T : IFloatingPointIeee754<T>
    {
        private static readonly (T Value, byte[] Json)[] Special =
            [(T.NaN, [.. "0e9999"u8]), (T.PositiveInfinity, [.. "1e9999"u8]), (T.NegativeInfinity, [.. "-1e9999"u8])];

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            foreach (var (value, json) in Special)
            {
                if (reader.ValueSpan.SequenceEqual(json))
                    return value;
            }
            return BuiltIn.Read(ref reader, typeToConvert, options)!;
        }

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            T.Parse(reader.GetString()!, CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (T.IsFinite(value))
                base.Write(writer, value, options);
            else
                writer.WriteRawValue(Special.First(each => each.Value.Equals(value)).Json);
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.ToString(null, CultureInfo.InvariantCulture));
    }
}
