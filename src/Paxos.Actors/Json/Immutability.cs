using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Paxos.Actors.StateMachines;

namespace Paxos.Actors.Json;

/// <summary>Tells from declarations whether the data of a type can change in place. In doubt, it can.</summary>
/// <remarks>It knows the types of .NET and F# by their names, so neither a runtime nor a build's configuration changes an answer.</remarks>
internal sealed class Immutability
{
    // These are as immutable as their type arguments.
    private static readonly Type[] Fixed =
    [
        typeof(string), typeof(Uri), typeof(Version), typeof(Type), typeof(Regex), typeof(TimeZoneInfo), typeof(StringComparer),
        typeof(Nullable<>), typeof(KeyValuePair<,>), typeof(FrozenSet<>), typeof(FrozenDictionary<,>),
    ];

    private static readonly string[] FixedNames =
    [
        "Tuple", "ValueTuple",
        "FSharpList", "FSharpMap", "FSharpSet", "FSharpOption", "FSharpValueOption", "FSharpResult", "FSharpChoice", "Unit",
    ];

    // These offer no change, but the object behind them may be mutable.
    private static readonly Type[] Views =
    [
        typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IReadOnlySet<>),
        typeof(IReadOnlyDictionary<,>), typeof(ReadOnlyCollection<>), typeof(ReadOnlySet<>), typeof(ReadOnlyDictionary<,>),
        typeof(ReadOnlyMemory<>),
    ];

    private readonly HashSet<Type> seen = [];

    // True: read-only views and marked members count as immutable.
    private bool IsTrusting { get; init; }

    /// <summary>True if nobody can change a part of such a value, so that threads and readers may share it.</summary>
    public static bool Holds(Type type) => !new Immutability().Find(type, path: "").Any();

    /// <summary>Returns the unmarked parts that the owner of such a value can change without a cast.</summary>
    public static List<(string Path, string Reason)> MutableParts(Type type, string path) =>
        [.. new Immutability { IsTrusting = true }.Find(type, path)];

    /// <summary>True if the app has declared that no result depends on the field, or on the property or the parameter behind it.</summary>
    public static bool IsMarked(FieldInfo field)
    {
        var name = NameOf(field);
        var parameters = field.DeclaringType!.GetConstructors(StateMember.Declared).SelectMany(each => each.GetParameters());
        ICustomAttributeProvider[] declarations = [field, .. PropertiesOf(field), .. parameters.Where(each => each.Name == name)];
        return declarations.SelectMany(each => each.GetCustomAttributes(inherit: false))
            .Any(mark => mark is NotStateAttribute or JsonIgnoreAttribute { Condition: JsonIgnoreCondition.Always });
    }

    /// <summary>Returns the name of the field in the source. F# appends an @ to some names.</summary>
    public static string NameOf(FieldInfo field) => StateMember.SourceName(field).Split('@')[0];

    private static IEnumerable<PropertyInfo> PropertiesOf(FieldInfo field) =>
        field.DeclaringType!.GetProperties(StateMember.Declared | BindingFlags.Static).Where(each => each.Name == NameOf(field));

    private IEnumerable<(string, string)> Find(Type type, string path)
    {
        if (type.HasElementType || type.IsGenericParameter || type.IsFunctionPointer || type.IsAssignableTo(typeof(Delegate)))
            return Mutable(type, path);
        if (IsOfRuntime(type) && !type.IsEnum)
            return IsFixed(type) ? type.GenericTypeArguments.SelectMany(item => Find(item, $"{path}[…]")) : Mutable(type, path);
        if (type.IsEnum || !seen.Add(type))
            return [];
        // The attribute says nothing about a subtype.
        if (type.IsSealed)
            return type.GetCustomAttribute<ImmutableObjectAttribute>() is { Immutable: true } ? [] : InFields(type, path);
        // Anybody may implement an interface, unless it lists its subtypes.
        var subtypes = type.IsInterface && !type.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false) ? [] : SubtypesOf(type);
        if ((type.IsAbstract && subtypes is []) || (type.IsGenericType && !IsTrusting))
            return Mutable(type, path);
        return InFields(type, path)
            .Union(subtypes.SelectMany(each => each.IsValueType ? InFields(each, path, isBoxed: true) : Find(each, path)));
    }

    private IEnumerable<(string, string)> InFields(Type type, string path, bool isBoxed = false)
    {
        // The copy of a struct has its own fields.
        var isCopied = type.IsValueType && !isBoxed;
        var fields = type.GetFields(StateMember.Declared).Where(field => !IsTrusting || !IsMarked(field));
        return fields.SelectMany(field => !isCopied && IsAssignable(field)
                ? [($"{path}.{NameOf(field)}", "can be assigned")]
                : TypesOf(field).SelectMany(each => Find(each, $"{path}.{NameOf(field)}")))
            .Concat(type.BaseType is not { } parent || parent == typeof(object) || parent == typeof(ValueType) ? []
                : IsOfRuntime(parent) ? Find(parent, path)
                : InFields(parent, path));
    }

    private bool IsFixed(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        // The nested types are builders and enumerators.
        return !type.IsNested && (Fixed.Contains(definition) || FixedNames.Contains(Remedy.NameOf(type))
            || type.Namespace == typeof(ImmutableList).Namespace || (IsTrusting && Views.Contains(definition))
            || (type is { IsValueType: true, IsGenericType: false } && type != typeof(CancellationToken)));
    }

    // The field behind a property of F# is never readonly.
    private static bool IsAssignable(FieldInfo field) =>
        !field.IsInitOnly && !(field.Name.EndsWith('@') && PropertiesOf(field).Any(property => property.SetMethod is null));

    // A union of C# keeps its value as an object, and has a constructor for each case.
    private static IEnumerable<Type> TypesOf(FieldInfo field) =>
        field.FieldType == typeof(object) && field.DeclaringType!.IsDefined(typeof(UnionAttribute), inherit: false)
            ? field.DeclaringType.GetConstructors().SelectMany(each => each.GetParameters()).Select(each => each.ParameterType)
                .DefaultIfEmpty(field.FieldType)
            : [field.FieldType];

    // The cases of a generic union of F# are nested types, with the same type parameters.
    private static Type[] SubtypesOf(Type type)
    {
        var declared = type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(each => each.DerivedType)
            .Concat(type.GetNestedTypes(StateMember.Declared))
            .Select(Closed).Where(each => each != type && type.IsAssignableFrom(each)).ToList();
        var others = TypeCheck.SubtypesOf(type)
            .Where(each => !declared.Exists(closed => closed.IsGenericType && closed.GetGenericTypeDefinition() == each));
        return [.. declared.Union(others)];

        Type Closed(Type each)
        {
            try
            {
                return each.IsGenericTypeDefinition ? each.MakeGenericType(type.GenericTypeArguments) : each;
            }
            // It has other type parameters.
            catch (ArgumentException)
            {
                return each;
            }
        }
    }

    private static bool IsOfRuntime(Type type) =>
        type.Assembly.GetName().Name?.Split('.') is ["System", ..] or ["FSharp", "Core"] or ["Microsoft", "Extensions", ..];

    private static (string, string)[] Mutable(Type type, string path) => [(path, $"has the type {Remedy.NameOf(type)}")];
}
