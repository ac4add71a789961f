using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Paxos.Actors.Json;

/// <summary>Compares how two sets or dictionaries find and order their keys.</summary>
internal static class Comparers
{
    private const int MaxDepth = 6;

    private static readonly ConditionalWeakTable<Type, PropertyInfo[]> Properties = [];

    public static bool AreSame(object collection, object copy)
    {
        var (own, other) = (Of(collection), Of(copy));
        // An app's comparer rarely overrides Equals.
        return Equals(own, other) || (own is not StringComparer && own?.GetType() == other?.GetType());
    }

    /// <summary>Returns the path of a collection whose copy has another comparer, or null.</summary>
    /// <remarks>It reads only fields and finished collections. In a result, a getter or an iterator could change the machine.</remarks>
    public static string? FindLost(object? value, object? copy, string path, int depth = 0)
    {
        (value, copy) = (value is IUnion union ? union.Value : value, copy is IUnion read ? read.Value : copy);
        if (value is null || copy is null || depth > MaxDepth)
            return null;
        var type = value.GetType();
        var isCollection = type.IsArray || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;
        if (isCollection && !AreSame(value, copy))
            return path;
        var parts = (value, copy) switch
        {
            (IList own, IList other) when isCollection && own.Count > 0 => [(own[0], other[0], $"{path}[…]")],
            (IDictionary own, IDictionary other) when isCollection =>
                own.Keys.Cast<object>().Take(1).Select(key => (own[key], other[key], $"{path}[…]")),
            _ => StateMember.DataFields(type == copy.GetType() ? type : null)
                .Select(field => (field.GetValue(value), field.GetValue(copy), $"{path}.{StateMember.SourceName(field)}")),
        };
        return parts.Select(part => FindLost(part.Item1, part.Item2, part.Item3, depth + 1)).FirstOrDefault(lost => lost is not null);
    }

    // Null: the collection uses the equality of its items, and does not sort them.
    private static object? Of(object collection)
    {
        var properties = Properties.GetValue(
            collection.GetType(), static type => [.. type.GetProperties().Where(each => each.Name is "Comparer" or "KeyComparer")]);
        if (properties is not [var property, ..] || property.GetValue(collection) is not { } comparer)
            return null;
        if (property.PropertyType.Name != typeof(IEqualityComparer<>).Name)
            return comparer;
        var byDefault = typeof(EqualityComparer<>).MakeGenericType(property.PropertyType.GenericTypeArguments)
            .GetProperty(nameof(EqualityComparer<>.Default))!.GetValue(null);
        return comparer.Equals(byDefault) || comparer.Equals(StringComparer.Ordinal) ? null : comparer;
    }
}
