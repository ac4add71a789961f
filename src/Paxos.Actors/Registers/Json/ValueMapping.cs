using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>Says how the serializer maps one JSON value to its type.</summary>
/// <param name="Info">Null: a converter reads the value, so nothing is known of its parts.</param>
/// <param name="IsLenient">True for the default codec of registers, which reads more than its options say.</param>
internal readonly record struct ValueMapping(JsonTypeInfo? Info, bool IsLenient)
{
    private static readonly MethodInfo LenientRead = typeof(ValueMapping).GetMethod(nameof(ReadLeniently))!;

    private static readonly ConcurrentDictionary<Type, Func<byte[], object?>> LenientReads = new();

    public bool IgnoresCase => IsLenient || Info?.Options.PropertyNameCaseInsensitive != false;

    public bool IsObject => Info?.Kind == JsonTypeInfoKind.Object;

    public bool IsDictionary => Info?.Kind == JsonTypeInfoKind.Dictionary;

    /// <summary>The type asks to drop the properties that it lacks. The default of the options does not count.</summary>
    public bool DropsUnknown => Info?.UnmappedMemberHandling == JsonUnmappedMemberHandling.Skip;

    /// <summary>The items of a list, or the values of a dictionary.</summary>
    public ValueMapping Item => Info?.ElementType is { } type ? Of(type) : default;

    public static ValueMapping Of(JsonSerializerOptions options, Type type, bool isLenient) =>
        options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var info) && info.Kind != JsonTypeInfoKind.None
            ? new(info, isLenient)
            : default;

    /// <summary>Returns the discriminator of a polymorphic object, or null.</summary>
    public string? TypeOf(JsonElement value) =>
        Info?.PolymorphismOptions is { } types && value.TryGetProperty(types.TypeDiscriminatorPropertyName, out var name)
            ? name.ToString()
            : null;

    /// <summary>Returns the mapping of the derived type that the object names, or this one.</summary>
    public ValueMapping Derived(JsonElement value) => TypeOf(value) is { } name
        && Info!.PolymorphismOptions!.DerivedTypes.FirstOrDefault(type => $"{type.TypeDiscriminator}" == name).DerivedType is { } derived
            ? Of(derived)
            : this;

    /// <summary>Returns the property that reads this name, or null.</summary>
    public JsonPropertyInfo? Property(string name)
    {
        JsonPropertyInfo? inOtherCase = null;
        foreach (var property in Info?.Properties ?? [])
        {
            if (property.IsExtensionData || !property.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                continue;
            if (property.Name == name)
                return property;
            inOtherCase ??= IgnoresCase ? property : null;
        }
        return inOtherCase;
    }

    /// <summary>Returns the mapping of the value with this name.</summary>
    public ValueMapping Member(string name) => Info?.Kind switch
    {
        JsonTypeInfoKind.Dictionary => Item,
        // A list with a discriminator or a reference is an object, which has the items in this property.
        JsonTypeInfoKind.Enumerable when name == "$values" => this,
        _ => Property(name) is { CustomConverter: null } property ? Of(property.PropertyType) : default,
    };

    /// <summary>Returns what the type writes after it has read this JSON, or null if it cannot do that without the whole value.</summary>
    public JsonElement? Rewrite(ReadOnlySpan<byte> json)
    {
        try
        {
            return Info is null ? null : JsonSerializer.SerializeToElement(Read(json, Info), Info);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    public static object? ReadLeniently<T>(byte[] json) => RegisterJson.Read<T>(json);

    private object? Read(ReadOnlySpan<byte> json, JsonTypeInfo info) => IsLenient
        ? LenientReads.GetOrAdd(info.Type, type => LenientRead.MakeGenericMethod(type).CreateDelegate<Func<byte[], object?>>())([.. json])
        : JsonSerializer.Deserialize(json, info);

    private ValueMapping Of(Type type) => Of(Info!.Options, type, IsLenient);
}
