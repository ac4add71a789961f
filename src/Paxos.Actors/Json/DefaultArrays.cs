using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Paxos.Actors.Json;

/// <summary>Writes an <see cref="ImmutableArray{T}"/> that was never initialized as null. The serializer would throw.</summary>
internal sealed class DefaultArrays : JsonConverterFactory
{
    /// <summary>Shows the items to the <see cref="ValueCheck"/>, which trusts other converters.</summary>
    public interface IItems
    {
        Type ListType { get; }

        object? ListOf(object array);
    }

    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsGenericType && typeToConvert.GetGenericTypeDefinition() == typeof(ImmutableArray<>);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Of<>).MakeGenericType(typeToConvert.GenericTypeArguments))!;

    private sealed class Of<T> : JsonConverter<ImmutableArray<T>>, IItems
    {
        public Type ListType => typeof(IReadOnlyList<T>);

        public object? ListOf(object array) => ((ImmutableArray<T>)array).IsDefault ? null : array;

        public override ImmutableArray<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<IReadOnlyList<T>>(ref reader, options) is { } items ? [.. items] : default;

        public override void Write(Utf8JsonWriter writer, ImmutableArray<T> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, ListOf(value), ListType, options);
    }
}
