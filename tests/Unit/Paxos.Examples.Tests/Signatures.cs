using System.Reflection;

namespace Paxos.Examples.Tests;

/// <summary>Finds the types that must be public because others are.</summary>
internal static class Signatures
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns the roots, and those candidates that their public and protected members need, directly or not.</summary>
    public static HashSet<Type> Closure(IEnumerable<Type> roots, IReadOnlyCollection<Type> candidates)
    {
        var needed = new HashSet<Type>();
        var open = new Queue<Type>(roots);
        while (open.TryDequeue(out var type))
        {
            if (!candidates.Contains(type) || !needed.Add(type))
                continue;
            foreach (var used in UsedBy(type).SelectMany(Parts))
                open.Enqueue(used);
        }
        return needed;
    }

    // The methods include the accessors of properties and events. An attribute may name a type, such as a JSON converter.
    private static IEnumerable<Type?> UsedBy(Type type) =>
    [
        type.BaseType,
        type.DeclaringType,
        .. type.GetInterfaces(),
        .. Constraints(type.GetGenericArguments()),
        .. type.CustomAttributes.SelectMany(attribute => attribute.ConstructorArguments).Select(argument => argument.Value as Type),
        .. type.GetFields(Declared).Where(field => field.IsPublic || field.IsFamily).Select(field => field.FieldType),
        .. type.GetMembers(Declared).OfType<MethodBase>().Where(method => method.IsPublic || method.IsFamily).SelectMany(UsedBy),
    ];

    private static IEnumerable<Type?> UsedBy(MethodBase method) =>
    [
        (method as MethodInfo)?.ReturnType,
        .. method.GetParameters().Select(parameter => parameter.ParameterType),
        .. Constraints(method.IsGenericMethod ? method.GetGenericArguments() : []),
    ];

    private static IEnumerable<Type> Constraints(Type[] parameters) => parameters.SelectMany(each => each.GetGenericParameterConstraints());

    private static IEnumerable<Type> Parts(Type? type) => type switch
    {
        null => [],
        { HasElementType: true } => Parts(type.GetElementType()),
        { IsConstructedGenericType: true } => [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments.SelectMany(Parts)],
        _ => [type],
    };
}
