using System.Collections.Immutable;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.InteropServices;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Clusters;

/// <summary>Gives the immutable hash collections of strings in one replica another order, as a process of its own would.</summary>
/// <remarks>
/// All nodes of a spec share one process, and so one seed for the hash codes of strings. This comparer has another seed, and a collection
/// passes it on to its changed copies. A Dictionary or a HashSet needs none, because its order follows from its changes.
/// </remarks>
internal sealed class HashOrder(long seed) : IEqualityComparer<string>
{
    private const int MaxDepth = 8;

    private static readonly MethodInfo OfDictionary = typeof(HashOrder).GetMethod(nameof(ReorderDictionary), StateMember.Declared)!;

    public bool Equals(string? x, string? y) => x == y;

    public int GetHashCode(string obj) => (int)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(obj.AsSpan()), seed);

    /// <summary>It equals the default comparer, so the check of a snapshot does not take it for one that a restore would lose.</summary>
    public override bool Equals(object? obj) => obj is HashOrder || ReferenceEquals(obj, EqualityComparer<string>.Default);

    public override int GetHashCode() => EqualityComparer<string>.Default.GetHashCode();

    /// <summary>Replaces the value of a field with an equal one. Nodes may share the old value, so it stays as it is.</summary>
    public void Reorder(object owner, FieldInfo field)
    {
        if (Reordered(field.GetValue(owner), depth: 0) is { } copy)
            field.SetValue(owner, copy);
    }

    // Null: the value needs no change.
    private object? Reordered(object? value, int depth)
    {
        if (value is null || depth == MaxDepth || StateMember.IsScalar(value.GetType()))
            return null;
        if (value is ImmutableHashSet<string> set)
            return Replaces(set.KeyComparer) ? set.WithComparer(this) : null;
        var type = value.GetType();
        return type.Name == typeof(ImmutableDictionary<,>).Name && type.GenericTypeArguments is [var key, var item] && key == typeof(string)
            ? OfDictionary.MakeGenericMethod(item).Invoke(this, [value, depth])
            : ReorderRecord(value, depth);
    }

    private ImmutableDictionary<string, T>? ReorderDictionary<T>(ImmutableDictionary<string, T> old, int depth)
    {
        var next = Replaces(old.KeyComparer) ? old.WithComparers(this) : old;
        foreach (var (key, value) in StateMember.IsScalar(typeof(T)) ? [] : old)
        {
            // SetItem would keep a value that the app's Equals takes for the same.
            if (Reordered(value, depth + 1) is T copy)
                next = next.Remove(key).Add(key, copy);
        }
        return next == old ? null : next;
    }

    // The identity of any other object may matter, so it is not copied.
    private object? ReorderRecord(object record, int depth)
    {
        var fields = DataField.Of(record.GetType());
        var clone = record.GetType().GetMethod("<Clone>$", StateMember.Declared);
        if (clone is null || !Array.TrueForAll(fields, each => each.Field.IsInitOnly))
            return null;
        object? copy = null;
        foreach (var (field, _) in fields)
        {
            if (Reordered(field.GetValue(record), depth + 1) is { } part)
                field.SetValue(copy ??= clone.Invoke(record, null), part);
        }
        return copy;
    }

    private bool Replaces(IEqualityComparer<string> comparer) =>
        !ReferenceEquals(comparer, this) && (Equals(comparer) || ReferenceEquals(comparer, StringComparer.Ordinal));
}
