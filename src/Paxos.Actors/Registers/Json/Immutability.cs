using System.Collections.Immutable;
using System.Reflection;
using static Paxos.Actors.Registers.StateMember;

namespace Paxos.Actors.Registers;

/// <summary>Tells from declarations whether data can change.</summary>
/// <remarks>It checks the types and modifiers of private fields, and looks up none by name.</remarks>
internal static class Immutability
{
    /// <summary>True if no part of such a value can change, so that another thread may read it. In doubt, it is false.</summary>
    public static bool Holds(Type type) => Holds(type, seen: []);

    private static bool Holds(Type type, HashSet<Type> seen)
    {
        if (IsScalar(type) || !seen.Add(type))
            return true;
        // The nested types are builders.
        if (type.Namespace == typeof(ImmutableList).Namespace && !type.IsNested && !type.IsArray)
            return type.GenericTypeArguments.All(item => Holds(item, seen));
        if (type.HasElementType || type.IsInterface || type == typeof(object) || (type.IsGenericType && !type.IsSealed))
            return false;
        return FieldsOf(type).All(field => (field.IsInitOnly || type.IsValueType) && Holds(field.FieldType, seen))
            && (type.IsSealed || TypeCheck.SubtypesOf(type).All(derived => Holds(derived, seen)));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type?.GetFields(Declared).Concat(FieldsOf(type.BaseType)) ?? [];
}
