using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>Stores enums by name, so that a release can insert a member. Numbers stay readable, also those without a name.</summary>
internal sealed class EnumNames : JsonConverterFactory
{
    public static readonly EnumNames Instance = new();

    /// <summary>Returns options that also read names. Without them, an app could not drop its codec in a rolling deployment.</summary>
    /// <remarks>The app's own converters come first. A generated contract may have converters that the options do not show.</remarks>
    public static JsonSerializerOptions AddedTo(JsonSerializerOptions own) => own.TypeInfoResolver is DefaultJsonTypeInfoResolver resolver
        ? new(own) { Converters = { Instance }, TypeInfoResolver = TypeModel.ClassifyingLike(own, resolver) }
        : new(own);

    // A converter of the options would win over the enum's own.
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(
            typeof(Of<>).MakeGenericType(typeToConvert), new JsonStringEnumConverter().CreateConverter(typeToConvert, options))!;

    private static string NameOf(FieldInfo member) => member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? member.Name;

    public interface IKeys
    {
        /// <summary>Returns the same number for all spellings of one member.</summary>
        ulong NumberOfKey(Utf8JsonReader reader);
    }

    private sealed class Of<T>(JsonConverter<T> builtIn) : Scalars.Reading<T>(builtIn), IKeys where T : struct, Enum
    {
        private static readonly bool IsFlags = typeof(T).IsDefined(typeof(FlagsAttribute), inherit: false);

        private static readonly Dictionary<string, (string Name, T Value)[]>.AlternateLookup<ReadOnlySpan<char>> Members = typeof(T)
            .GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(each => (Name: NameOf(each), (T)each.GetValue(null)!))
            .GroupBy(member => member.Name, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(similar => similar.Key, similar => similar.ToArray(), StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (reader.TokenType == JsonTokenType.String ? Find(reader) : null) ?? BuiltIn.Read(ref reader, typeToConvert, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Find(reader) ?? BuiltIn.ReadAsPropertyName(ref reader, typeToConvert, options);

        public ulong NumberOfKey(Utf8JsonReader reader)
        {
            var number = 0UL;
            try
            {
                Unsafe.As<ulong, T>(ref number) = ReadAsPropertyName(ref reader, typeof(T), RegisterJson.Options);
            }
            catch (JsonException e)
            {
                throw new JsonException($"The key '{reader.GetString()}' is no {typeof(T).Name}.", e);
            }
            return number;
        }

        // The serializer's converter would combine a list of names without [Flags], and would guess between similar names.
        private static T? Find(in Utf8JsonReader reader)
        {
            var text = Scalars.TextOf(reader, stackalloc char[UsualLength]).Trim();
            if (!Members.TryGetValue(text, out var similar))
                return IsFlags || !text.Contains(',') ? null : throw new JsonException();
            foreach (var (name, value) in similar)
            {
                if (similar.Length == 1 || text.SequenceEqual(name))
                    return value;
            }
            throw new JsonException();
        }
    }
}
