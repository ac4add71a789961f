using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>Finds a part of a type that JSON would lose, without having a value of it.</summary>
/// <param name="isStrict">True: also finds the changes that a codec accepts with a warning.</param>
internal sealed class TypeCheck(JsonSerializerOptions options, bool isStrict = false)
{
    private readonly HashSet<Type> seen = [];

    /// <summary>Returns the first loss with its remedy, or null.</summary>
    public string? Problem(Type type) => Problem(type, Remedy.NameOf(type));

    private string? Problem(Type declared, string path)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (!seen.Add(type))
            return null;
        JsonTypeInfo info;
        try
        {
            info = options.GetTypeInfo(type);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return $"JSON cannot write {path}: {e.Message} {Remedy.OwnCodec}";
        }
        return info.Kind switch
        {
            JsonTypeInfoKind.None => isStrict && type == typeof(object) && IsBuiltIn(info) ? Remedy.OfObject(path) : null,
            JsonTypeInfoKind.Object when isStrict && Remedy.IsOpaque(type) => Remedy.OfOpaque(path),
            JsonTypeInfoKind.Object => Remedy.OfLibraryType(type, path) ?? OfSubtypes(info, path) ?? OfObject(info, path),
            JsonTypeInfoKind.Dictionary when isStrict && options.GetTypeInfo(info.KeyType!).Kind != JsonTypeInfoKind.None =>
                $"JSON cannot write the keys of {path}. Use strings, numbers, enums or Guids as keys.",
            _ when type.Name.Contains("Stack", StringComparison.Ordinal) => $"JSON reverses {path}, because it is a stack. Use a list.",
            _ => Problem(info.ElementType!, $"{path}[…]") ?? OfMembers(info, path),
        };
    }

    public static bool IsBuiltIn(JsonTypeInfo info) => info.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;

    private string? OfSubtypes(JsonTypeInfo info, string path)
    {
        var named = info.PolymorphismOptions?.DerivedTypes.Where(each => each.TypeDiscriminator is not null).Select(each => each.DerivedType).ToList() ?? [];
        if (!info.Type.IsSealed && SubtypesOf(info.Type).FirstOrDefault(derived => !named.Contains(derived)) is { } lost)
            return Remedy.OfSubtype(info.Type, lost, path);
        return named.Where(derived => derived != info.Type).Select(derived => Problem(derived, Remedy.NameOf(derived))).FirstOrDefault(problem => problem is not null);
    }

    private string? OfObject(JsonTypeInfo info, string path)
    {
        if (info.Type.IsAbstract && info.PolymorphismOptions is not null)
            return null;
        return info is { CreateObject: null, ConstructorAttributeProvider: null }
            ? $"JSON cannot create {path}. Give {Remedy.NameOf(info.Type)} one public constructor, or mark one with [JsonConstructor]. {Remedy.OwnCodec}"
            : OfMembers(info, path);
    }

    private string? OfMembers(JsonTypeInfo info, string path)
    {
        foreach (var member in StateMember.Of(info).Where(member => member.Json?.IsExtensionData != true))
        {
            var problem = member.IsRead ? (member.Json!.CustomConverter is null ? Problem(member.Type, $"{path}.{member.Name}") : null)
                : IsLost(member, info) || (isStrict && member.IsStored && !Immutability.Holds(member.Type))
                    ? Remedy.Of(member, $"{path}.{member.Name}")
                : null;
            if (problem is not null)
                return problem;
        }
        return isStrict && StateMember.HiddenIn(info) is [var hidden, ..]
            ? Remedy.Of(hidden, $"{path}.{hidden.Name}")
            : null;
    }

    // A member without a setter is a constant, or follows from the constructor's arguments, if JSON calls the only constructor. A
    // collection can change all the same.
    public static bool IsLost(StateMember member, JsonTypeInfo info)
    {
        if (!member.IsStored)
            return member.Member is PropertyInfo { SetMethod: not null } || ShowsField(member, info);
        if (!member.IsPublic && member.IsField)
            return info.Properties.Count == 0;
        var isFixed = member.Member is PropertyInfo { SetMethod: null } or FieldInfo { IsInitOnly: true };
#pragma warning disable RS0030 // A private constructor of an app's type may set the member.
        var constructors = info.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(each => each.GetParameters() is not [var only] || only.ParameterType != info.Type);
#pragma warning restore RS0030
        return !isFixed
            || (typeof(System.Collections.IEnumerable).IsAssignableFrom(member.Type) && member.Type != typeof(string))
            || constructors.Any(each => !each.Equals(info.ConstructorAttributeProvider) && each.GetParameters().Length > 0);
    }

#pragma warning disable RS0030 // A private field of an app's type may hold state that JSON would lose.
    // A getter shows state if the type has nothing else, or if a field has its name. A field that may be null is taken for a cache.
    private static bool ShowsField(StateMember getter, JsonTypeInfo info) => getter.Owner.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Any(field =>
#pragma warning restore RS0030
        field.FieldType.IsValueType && Nullable.GetUnderlyingType(field.FieldType) is null && !field.Name.EndsWith("__BackingField", StringComparison.Ordinal)
        && (!StateMember.Of(info).Any(member => member.IsRead)
            || (!field.IsInitOnly && field.Name.TrimStart('_').Equals(getter.Name, StringComparison.OrdinalIgnoreCase))));

    /// <summary>Returns the concrete subtypes in the assembly of the type.</summary>
    public static IEnumerable<Type> SubtypesOf(Type type)
    {
        IEnumerable<Type?> all;
        try
        {
            all = type.Assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            all = e.Types;
        }
        return all.OfType<Type>().Where(each => each != type && !each.IsAbstract && type.IsAssignableFrom(each));
    }
}
