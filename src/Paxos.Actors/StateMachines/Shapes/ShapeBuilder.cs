using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>Derives the shape of a type from the contract of System.Text.Json, so all attributes and options of a codec count.</summary>
internal sealed class ShapeBuilder(JsonSerializerOptions options)
{
    private readonly List<JsonShape> shapes = [];
    private readonly Dictionary<(Type, Place, JsonConverter?), int> positions = [];

    private enum Place
    {
        Value,
        Subtype,
        Key,
    }

    /// <summary>Returns null unless the codec is a <see cref="JsonCodec{T}"/>.</summary>
    public static JsonShape[]? Of<T>(ICodec<T> codec)
    {
        if (codec is not JsonCodec<T> json)
            return null;
        var builder = new ShapeBuilder(json.Options);
        builder.Add(typeof(T));
        return [.. builder.shapes];
    }

    // A new .NET may add members to its own types.
    private static bool IsOfRuntime(Type type) => type.Namespace?.Split('.')[0] == nameof(System);

    private int Add(Type declared, Place place = Place.Value, JsonConverter? converter = null)
    {
        if (positions.TryGetValue((declared, place, converter), out var position))
            return position;
        positions[(declared, place, converter)] = position = shapes.Count;
        shapes.Add(new JsonShape());
        try
        {
            Describe(shapes[position], declared, place, converter);
        }
        // The app's converters may throw anything. A type that JSON cannot write has no shape to keep.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            shapes[position] = new JsonShape { IsOpaque = true };
        }
        return position;
    }

    private void Describe(JsonShape shape, Type declared, Place place, JsonConverter? converter)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type.IsEnum && !IsOfRuntime(type))
        {
            DescribeEnum(shape, type, place == Place.Key ? value => AsKey(type, value) : AsValue(declared, converter));
            return;
        }
        var info = options.GetTypeInfo(type);
        if (converter is not null || info.Kind == JsonTypeInfoKind.None)
            shape.IsOpaque = converter is not null || !TypeCheck.IsBuiltIn(info) || !StateMember.IsScalar(type);
        else if (info.Kind != JsonTypeInfoKind.Object)
            (shape.Items, shape.Keys) = (Add(info.ElementType!), info.KeyType is { } key ? Add(key, Place.Key) : null);
        else if (IsOfRuntime(type) && !type.IsGenericType)
            shape.IsOpaque = true;
        else
            DescribeObject(shape, info, place);
    }

    private void DescribeObject(JsonShape shape, JsonTypeInfo info, Place place)
    {
        if (place != Place.Subtype && info.PolymorphismOptions is { } polymorphism)
        {
            shape.Discriminator = polymorphism.TypeDiscriminatorPropertyName;
            shape.Subtypes = polymorphism.DerivedTypes.Where(each => each.TypeDiscriminator is not null).ToDictionary(
                each => Convert.ToString(each.TypeDiscriminator, CultureInfo.InvariantCulture)!,
                each => Add(each.DerivedType, Place.Subtype));
        }
        shape.Properties = [];
        // The subtypes have the properties of an abstract type, so a release may move them there.
        if (info.Type.IsAbstract && shape.Subtypes is not null)
            return;
        foreach (var property in info.Properties)
        {
            if (property.IsExtensionData)
                shape.HasExtensionData = true;
            else if (IsRead(property, info))
                shape.Properties[property.Name] = Add(property.PropertyType, Place.Value, property.CustomConverter);
            else if (property.Get is not null)
                (shape.Computed ??= []).Add(property.Name);
        }
    }

    // A property with [JsonIgnore] has no getter, but may still have a parameter of the constructor.
    private bool IsRead(JsonPropertyInfo property, JsonTypeInfo owner) => property.Set is not null
        || (property.Get is not null && (property.AssociatedParameter is not null || IsPopulated(property, owner)));

    private bool IsPopulated(JsonPropertyInfo property, JsonTypeInfo owner) =>
        (property.ObjectCreationHandling ?? owner.PreferredPropertyObjectCreationHandling ?? options.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate
        && !StateMember.IsScalar(property.PropertyType);

    // Each member is encoded, because only its converter knows whether it becomes a name or a number.
    private static void DescribeEnum(JsonShape shape, Type type, Func<object, JsonElement> encode)
    {
        (shape.Members, shape.IsFlags) = ([], type.IsDefined(typeof(FlagsAttribute), inherit: false));
        foreach (var name in Enum.GetNames(type))
        {
            var written = encode(Enum.Parse(type, name));
            if (written.ValueKind == JsonValueKind.String)
                shape.Members[written.GetString()!] = null;
            else
                shape.Members[name] = written.GetDecimal();
        }
    }

    private Func<object, JsonElement> AsValue(Type declared, JsonConverter? converter)
    {
        var own = converter is null ? options : new JsonSerializerOptions(options);
        if (converter is not null)
            own.Converters.Insert(0, converter);
        return value => JsonSerializer.SerializeToElement(value, declared, own);
    }

    private JsonElement AsKey(Type type, object value)
    {
        var dictionary = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(type, typeof(int)))!;
        dictionary[value] = 0;
        // A generated resolver of the app does not know this dictionary.
        var reflecting = new JsonSerializerOptions(options) { TypeInfoResolver = Reflection, ReferenceHandler = null };
        var name = JsonSerializer.SerializeToElement(dictionary, dictionary.GetType(), reflecting).EnumerateObject().First().Name;
        return JsonSerializer.SerializeToElement(name, reflecting);
    }

    private static DefaultJsonTypeInfoResolver Reflection => field ??= new();
}
