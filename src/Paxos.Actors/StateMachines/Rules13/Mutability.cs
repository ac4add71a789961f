using System.Collections;
using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>Tells which types count as mutable under log rules 13. Later rules ask <see cref="Immutability"/>.</summary>
internal static class Mutability
{
    public static bool Holds(Type type) => PartsOf(type).Any(part =>
        part.IsArray || IsCollection(part) || (!part.IsValueType && FieldsOf(part).Any(field => !field.IsInitOnly)));

    /// <summary>True for a mutable collection of .NET, for its interfaces and subclasses, and for a Random.</summary>
    public static bool IsCollection(Type type) => IsOfApp(type)
        ? type.BaseType is { } parent && IsCollection(parent)
        : type == typeof(StringBuilder) || type == typeof(Random) || type.IsAssignableTo(typeof(JsonNode))
            || type.Name == typeof(PriorityQueue<,>).Name
            || (type.IsAssignableTo(typeof(IEnumerable)) && !type.IsValueType && type != typeof(string)
                && !((string[])["Immutable", "Frozen", "ReadOnly", "IEnumerable"]).Any(type.Name.Contains));

    /// <summary>Returns the type, and those of all objects that a value of it can lead to.</summary>
    public static IEnumerable<Type> PartsOf(Type type)
    {
        List<Type> parts = [type];
        for (var i = 0; i < parts.Count; i++)
        {
            var part = parts[i];
            var subtypes = IsOfApp(part) && !part.IsSealed ? TypeCheck.SubtypesOf(part) : [];
            Type[] items = part.IsArray ? [part.GetElementType()!] : part.IsAssignableTo(typeof(Delegate)) ? [] : part.GenericTypeArguments;
            parts.AddRange([.. FieldsOf(part).Select(field => field.FieldType).Concat(subtypes).Concat(items).Except(parts)]);
        }
        return parts;
    }

    /// <summary>Returns the instance fields that the app has declared.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type type) => ClassesOf(type).SelectMany(each => each.GetFields(StateMember.Declared));

    /// <summary>Returns the type and its base classes, as far as the app has declared them.</summary>
    public static IEnumerable<Type> ClassesOf(Type? type) =>
        type is not null && IsOfApp(type) ? ClassesOf(type.BaseType).Prepend(type) : [];

    public static bool IsOfApp(Type type) => !type.HasElementType && type.Assembly != typeof(Mutability).Assembly
        && type.Namespace?.Split('.')[0] is not ("System" or "Microsoft" or "Akka");
}
