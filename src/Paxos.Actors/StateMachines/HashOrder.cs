using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>A comparer of strings whose hashes follow from a seed. It can install itself in the immutable collections of a value.</summary>
/// <remarks>
/// Those collections enumerate in the order of the hashes, and pass their comparer on to their changed copies. A Dictionary or a HashSet
/// needs none, because its order follows from its changes. The test kit gives each replica another seed, as a process of its own would.
/// </remarks>
internal sealed class HashOrder(long seed) : IEqualityComparer<string>
{
    /// <summary>The order of a machine's initial and restored state. Results depend on it, so its hashes must never change.</summary>
    public static readonly HashOrder Stable = new(seed: 0);

    // The depth of the deepest JSON in a snapshot.
    private const int MaxDepth = 1000;

    private const BindingFlags Static = StateMember.Declared | BindingFlags.Static;

    private static readonly MethodInfo OfDictionary = typeof(HashOrder).GetMethod(nameof(InDictionary), Static)!;
    private static readonly MethodInfo OfList = typeof(HashOrder).GetMethod(nameof(InList), Static)!;
    private static readonly MethodInfo Clone = typeof(object).GetMethod(nameof(MemberwiseClone), StateMember.Declared)!;
    private static readonly ConcurrentDictionary<Type, Walk?> Walks = [];

    // These types of .NET offer no way to replace an item, so the walk goes through their fields.
    private static readonly string[] Wrappers = ["ReadOnlyCollection", "ReadOnlyDictionary", "ImmutableQueue", "ImmutableStack"];

    // Each of these returns a copy with the comparer, or null if the value needs no change.
    private delegate object? Walk(HashOrder order, object value, HashSet<object> open);

    // A restore creates all objects of a state anew, so their identity cannot matter. The test kit also walks the fields of a machine.
    private bool ChangesAnyObject => ReferenceEquals(this, Stable);

    public bool Equals(string? x, string? y) => x == y;

    public int GetHashCode(string obj) => (int)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(obj.AsSpan()), seed);

    /// <summary>It equals the default comparer, so the check of a snapshot does not take it for one that a restore would lose.</summary>
    public override bool Equals(object? obj) => obj is HashOrder || ReferenceEquals(obj, EqualityComparer<string>.Default);

    public override int GetHashCode() => EqualityComparer<string>.Default.GetHashCode();

    /// <summary>Returns an equal value with this comparer. Machines may share an immutable value, so it stays as it is.</summary>
    public T Reorder<T>(T value) => Reordered(value, new(ReferenceEqualityComparer.Instance)) is T copy ? copy : value;

    private static Walk? WalkOf(Type type) => Walks.GetOrAdd(type, static type =>
    {
        if (type == typeof(ImmutableHashSet<string>))
            return (order, value, _) => order.InSet((ImmutableHashSet<string>)value);
        var interfaces = type.Namespace == typeof(ImmutableList).Namespace ? type.GetInterfaces() : [];
        if (interfaces.FirstOrDefault(each => each.Name == typeof(IImmutableDictionary<,>).Name) is { } dictionary)
            return OfDictionary.MakeGenericMethod(dictionary.GenericTypeArguments).CreateDelegate<Walk>();
        if (interfaces.FirstOrDefault(each => each.Name == typeof(IImmutableList<>).Name) is { } list)
            return OfList.MakeGenericMethod(list.GenericTypeArguments).CreateDelegate<Walk>();
        // The list of a collection expression is read-only too.
        var isWrapper = type.IsAssignableTo(typeof(ITuple)) || type.IsAssignableTo(typeof(IUnion))
            || Wrappers.Contains(Remedy.NameOf(type)) || type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);
        if (!isWrapper && (type.IsAssignableTo(typeof(IList)) || type.IsAssignableTo(typeof(IDictionary))))
            return (order, value, open) => order.ChangesAnyObject ? order.InPlace(value, open) : null;
        FieldInfo[] fields = [.. isWrapper ? type.GetFields(StateMember.Declared) : StateMember.DataFields(type)];
        var isMutable = !type.IsValueType && !Array.TrueForAll(fields, each => each.IsInitOnly);
        var isRecord = !isMutable && type.GetMethod("<Clone>$", StateMember.Declared) is not null;
        fields = Array.FindAll(fields, each => !IsLeaf(each.FieldType) && !Immutability.IsMarked(each));
        return fields is []
            ? null
            : (order, value, open) => isRecord || order.ChangesAnyObject ? order.InFields(value, fields, isMutable, open) : null;
    });

    private static bool IsLeaf(Type type) => StateMember.IsScalar(type) || ((Nullable.GetUnderlyingType(type) ?? type)
        is { IsSealed: true, IsGenericType: false, IsArray: false } plain && StateMember.IsOfLibrary(plain));

    private static object? InDictionary<TKey, T>(HashOrder order, object value, HashSet<object> open)
    {
        var next = (IImmutableDictionary<TKey, T>)value;
        // Keys with one hash stay in the order of their additions, which must not come from the old comparer.
        if (value is ImmutableDictionary<string, T> old && order.Replaces(old.KeyComparer))
        {
            var sorted = old.OrderBy(each => each.Key, StringComparer.Ordinal);
            next = (IImmutableDictionary<TKey, T>)(object)old.Clear().WithComparers(order, old.ValueComparer).AddRange(sorted);
        }
        // SetItem may keep a value that the app's Equals takes for the same.
        if (order.Items(next.Values, open) is { } values)
            next = next.Clear().AddRange(next.Keys.Zip(values, KeyValuePair.Create));
        return ReferenceEquals(next, value) ? null : next;
    }

    private static object? InList<T>(HashOrder order, object value, HashSet<object> open) =>
        value is not ImmutableArray<T> { IsDefault: true } && order.Items((IImmutableList<T>)value, open) is { } items
            ? ((IImmutableList<T>)value).Clear().AddRange(items)
            : null;

    private object? Reordered(object? value, HashSet<object> open)
    {
        if (value is null || WalkOf(value.GetType()) is not { } walk || open.Count == MaxDepth || !open.Add(value))
            return null;
        var copy = walk(this, value, open);
        open.Remove(value);
        return copy;
    }

    private ImmutableHashSet<string>? InSet(ImmutableHashSet<string> set) =>
        Replaces(set.KeyComparer) ? set.Order(StringComparer.Ordinal).ToImmutableHashSet(this) : null;

    private T[]? Items<T>(IEnumerable<T> items, HashSet<object> open)
    {
        T[]? copies = null;
        foreach (var (index, item) in typeof(T).IsSealed && WalkOf(typeof(T)) is null ? [] : items.Index())
        {
            if (Reordered(item, open) is T copy)
                (copies ??= [.. items])[index] = copy;
        }
        return copies;
    }

    private object? InPlace(object collection, HashSet<object> open)
    {
        if (collection is IDictionary { IsReadOnly: false } entries)
        {
            foreach (var key in entries.Keys.Cast<object>().ToList())
            {
                if (Reordered(entries[key], open) is { } copy)
                    entries[key] = copy;
            }
        }
        else if (collection is IList { IsReadOnly: false } list and not Array { Rank: > 1 })
        {
            for (var i = 0; i < list.Count; i++)
            {
                if (Reordered(list[i], open) is { } copy)
                    list[i] = copy;
            }
        }
        return null;
    }

    private object? InFields(object owner, FieldInfo[] fields, bool isMutable, HashSet<object> open)
    {
        object? copy = null;
        foreach (var field in fields)
        {
            // The machine may hold a second reference to a mutable object, so that object is not copied.
            if (Reordered(field.GetValue(owner), open) is { } part)
                field.SetValue(isMutable ? owner : copy ??= Clone.Invoke(owner, null), part);
        }
        return copy;
    }

    private bool Replaces(IEqualityComparer<string> comparer) => !ReferenceEquals(comparer, this) && !ReferenceEquals(comparer, Stable)
        && (Equals(comparer) || ReferenceEquals(comparer, StringComparer.Ordinal));
}
