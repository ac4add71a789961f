using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>Derives the shape of a type from its model, so all attributes and options of a codec count.</summary>
internal sealed class ShapeBuilder(JsonSerializerOptions options)
{
    private readonly List<JsonShape> shapes = [];
    private readonly Dictionary<(Type, Place, JsonConverter?), int> positions = [];

    private enum Place { Value, Subtype, Key }

    /// <summary>Returns null unless the codec is a <see cref="JsonCodec{T}"/>.</summary>
    public static JsonShape[]? Of<T>(ICodec<T> codec)
    {
        if (codec is not JsonCodec<T> json)
            return null;
        var builder = new ShapeBuilder(json.Options);
        builder.Add(typeof(T));
        return [.. builder.shapes];
    }

    /// <summary>Returns the subtypes and cases of a type, with the names that they have in its shape.</summary>
    public static IEnumerable<(string Name, bool IsCase, Type Type)> SubtypesOf(TypeModel model) => model.Subtypes
        .Where(each => each.Id is not null || model.IsClassified)
        .GroupBy(each => Convert.ToString(each.Id ?? Remedy.NameOf(model.Of(each.Type).Type), CultureInfo.InvariantCulture)!)
        .SelectMany(alike => alike.Select((each, index) => (index == 0 ? alike.Key : $"{alike.Key}#{index}", each.Id is null, each.Type)));

    // A new .NET may add members to its own types.
    private static bool IsOfRuntime(Type type) => type.Namespace?.Split('.')[0] == nameof(System);

    private int Add(Type declared, Place place = Place.Value, JsonConverter? converter = null)
    {
        if (positions.TryGetValue((declared, place, converter), out var position))
            return position;
        positions[(declared, place, converter)] = position = shapes.Count;
        var (type, shape) = (Nullable.GetUnderlyingType(declared) ?? declared, new JsonShape());
        shapes.Add(shape);
        if (type.IsEnum && !IsOfRuntime(type))
            DescribeEnum(shape, type, place == Place.Key ? AsKey(type) : AsValue(declared, converter));
        else if (converter is not null)
            shape.IsOpaque = true;
        else
            Describe(shape, TypeModel.Of(options, type), place);
        shape.IsNullable = type.IsValueType && !shape.IsUnion ? type != declared : null;
        return position;
    }

    private void Describe(JsonShape shape, TypeModel model, Place place)
    {
        var (type, info) = (model.Type, model.Info);
        shape.Token = model.Kind == TypeKind.Enum ? JsonTokenType.None : model.Token;
        shape.IsOpaque = model.IsLeaf ? model.Kind == TypeKind.Converted || !StateMember.IsScalar(type)
            : model.Kind == TypeKind.Union || (model.Kind == TypeKind.Object && IsOfRuntime(type) && !type.IsGenericType);
        // The generic scalars are memories of bytes.
        if (model.IsLeaf && shape.Token != JsonTokenType.None)
            shape.Scalar = (type.IsGenericType ? typeof(byte[]) : type).Name;
        if (model.Item is not null)
            (shape.Items, shape.Keys) = (Add(info.ElementType!), info.KeyType is { } key ? Add(key, Place.Key) : null);
        if (model.Kind != TypeKind.Union && (model.Kind != TypeKind.Object || shape.IsOpaque))
            return;
        if (place != Place.Subtype && info.PolymorphismOptions is { } polymorphism)
            (shape.Discriminator, shape.Subtypes) = (polymorphism.TypeDiscriminatorPropertyName, []);
        foreach (var (name, isCase, subtype) in place == Place.Subtype ? [] : SubtypesOf(model))
            (isCase ? shape.Cases ??= [] : shape.Subtypes!)[name] = Add(subtype, shape.IsOpaque ? Place.Value : Place.Subtype);
        if (shape.Cases is not null && info.TypeClassifier is not null)
            shape.Classifier = new(model);
        if (shape.IsOpaque)
            return;
        shape.Properties = [];
        // The subtypes have the properties of an abstract type, so a release may move them there.
        if (type.IsAbstract && shape.Subtypes is not null)
            return;
        shape.HasExtensionData = model.HasExtensionData;
        foreach (var property in model.Properties)
        {
            if (IsRead(property, info))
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
        Dictionary<string, decimal?> members = [];
        foreach (var name in Enum.GetNames(type))
        {
            JsonElement written;
            try
            {
                written = encode(Enum.Parse(type, name));
            }
            // No JSON has a member that the app's converter refuses to write.
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                continue;
            }
            if (written.ValueKind == JsonValueKind.String)
                members[written.GetString()!] = null;
            else if (written.ValueKind == JsonValueKind.Number && written.TryGetDecimal(out var number))
                members[name] = number;
        }
        (shape.Members, shape.IsFlags) = (members, type.IsDefined(typeof(FlagsAttribute), inherit: false));
        (shape.Scalar, shape.Token) = members.ContainsValue(null) ? (nameof(Enum), JsonTokenType.String)
            : members.Count > 0 ? (type.GetEnumUnderlyingType().Name, JsonTokenType.Number) : default;
    }

    private Func<object, JsonElement> AsValue(Type declared, JsonConverter? converter)
    {
        var own = converter is null ? options : new JsonSerializerOptions(options);
        if (converter is not null)
            own.Converters.Insert(0, converter);
        return value => JsonSerializer.SerializeToElement(value, declared, own);
    }

    private Func<object, JsonElement> AsKey(Type type)
    {
        // A generated resolver of the app does not know this dictionary.
        var own = new JsonSerializerOptions(options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver(), ReferenceHandler = null };
        return value =>
        {
            var dictionary = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(type, typeof(int)))!;
            dictionary[value] = 0;
            return JsonSerializer.SerializeToElement(JsonSerializer.SerializeToNode((object)dictionary, own)!.AsObject().First().Key, own);
        };
    }
}
