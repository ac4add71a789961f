using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>A field or a property that holds a part of a value, whether JSON writes it or not.</summary>
/// <param name="IsStored">False: a property with a getter of its own, which may compute its value.</param>
/// <param name="Json">How JSON treats the member. Null: JSON does not know it.</param>
internal sealed record StateMember(MemberInfo Member, Type Type, bool IsPublic, bool IsStored, JsonPropertyInfo? Json)
{
#pragma warning disable RS0030 // The checks must see the private members of an app's types, because JSON would lose their state.
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
#pragma warning restore RS0030
    private const string BackingField = ">k__BackingField";

    private static readonly ConditionalWeakTable<JsonTypeInfo, StateMember[]> Known = [];
    private static readonly ConditionalWeakTable<JsonTypeInfo, StateMember[]> Hidden = [];

    public string Name => SourceName(Member);

    public Type Owner => Member.DeclaringType!;

    public bool IsField => Member is FieldInfo;

    /// <summary>True if JSON writes the member, and sets it again.</summary>
    public bool IsRead => Json is { Get: not null } json
        && (json.Set is not null || json.AssociatedParameter is not null || json.ObjectCreationHandling == JsonObjectCreationHandling.Populate);

    public object? Read(object owner) => Member is FieldInfo field ? field.GetValue(owner) : ((PropertyInfo)Member).GetValue(owner);

    /// <summary>Leaves out members with [JsonIgnore], and those that a collection of .NET has.</summary>
    public static StateMember[] Of(JsonTypeInfo info) => Known.GetValue(info, static info => [.. Find(info)]);

    /// <summary>Returns the private fields that <see cref="Of"/> omits and no property sets. Each is a cache, or lost data.</summary>
    public static StateMember[] HiddenIn(JsonTypeInfo info) => Hidden.GetValue(info, static info =>
    [
        .. from field in DataFields(info.Type)
           where !field.Name.EndsWith(BackingField, StringComparison.Ordinal) && !Of(info).Any(member => member.Member == field)
           where !BacksProperty(Immutability.NameOf(field), info)
           select new StateMember(field, field.FieldType, IsPublic: false, IsStored: true, Json: null),
    ]);

    /// <summary>Returns the fields that the app has declared, except those with [JsonIgnore], and services such as locks.</summary>
    public static IEnumerable<FieldInfo> DataFields(Type? type) => type is null || IsOfLibrary(type)
        ? []
        : type.GetFields(Declared)
            .Where(field => Counts(field, field.FieldType) && IsData(field.FieldType))
            .Concat(DataFields(type.BaseType));

    /// <summary>Returns the name in the source. The compiler decorates those of properties and of captured parameters.</summary>
    public static string SourceName(MemberInfo member) => member.Name.TrimStart('<').Split('>')[0];

    public static bool IsScalar(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var plain && (plain.IsPrimitive || plain.IsEnum || plain == typeof(string) || plain == typeof(decimal));

    private static IEnumerable<StateMember> Find(JsonTypeInfo info)
    {
        var isObject = info.Kind == JsonTypeInfoKind.Object;
        for (var type = info.Type; type is not null && (isObject || !IsOfLibrary(type)); type = type.BaseType)
        {
            foreach (var property in type.GetProperties(Declared).Where(each => each.GetMethod is not null && each.GetIndexParameters().Length == 0))
            {
                var isStored = type.GetField($"<{property.Name}{BackingField}", Declared) is not null;
                var json = JsonOf(property);
                if (Counts(property, property.PropertyType) && (isStored || json is not null))
                    yield return new StateMember(property, property.PropertyType, property.GetMethod!.IsPublic, isStored, json);
            }
            // Other private fields may be caches. A public property shows whether their values arrive.
            foreach (var field in type.GetFields(Declared).Where(each => !each.Name.EndsWith(BackingField, StringComparison.Ordinal)))
            {
                var isOnlyState = isObject && !IsOfLibrary(type) && (info.Properties.Count == 0 || (field.IsInitOnly && IsScalar(field.FieldType)));
                if (Counts(field, field.FieldType) && (field.IsPublic || isOnlyState || JsonOf(field) is not null))
                    yield return new StateMember(field, field.FieldType, field.IsPublic, IsStored: true, JsonOf(field));
            }
        }

        JsonPropertyInfo? JsonOf(MemberInfo member) =>
            isObject ? info.Properties.FirstOrDefault(each => (each.AttributeProvider as MemberInfo)?.Name == member.Name && each.Get is not null) : null;
    }

    // Matches a field with its property by name, such as _items with Items.
    private static bool BacksProperty(string field, JsonTypeInfo info) =>
        Of(info).Any(member => member.IsRead && field.EndsWith(member.Name, StringComparison.OrdinalIgnoreCase)
            && field[..^member.Name.Length] is "" or "_" or "m_");

    private static bool IsData(Type type) => !IsOfLibrary(type) || type.IsValueType || type == typeof(StringBuilder)
        || type == typeof(Uri) || type == typeof(Version) || type == typeof(MemoryStream) || type.Name == typeof(PriorityQueue<,>).Name
        || (type.IsAssignableTo(typeof(IEnumerable)) && type.Name != typeof(IEnumerable<>).Name);

    public static bool IsOfLibrary(Type type) => type.IsArray || type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    private static bool Counts(MemberInfo member, Type type) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }
        && !type.IsByRefLike && !type.IsPointer && !typeof(Delegate).IsAssignableFrom(type);
}
