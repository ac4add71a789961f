namespace Paxos.ZooKeeper.Tree;

/// <summary>A dictionary with a set of items for each key. A key without items is not in the dictionary.</summary>
internal static class SetsByKey
{
    public static void AddItem<TKey, TItem>(this Dictionary<TKey, HashSet<TItem>> sets, TKey key, TItem item)
        where TKey : notnull
    {
        if (!sets.TryGetValue(key, out var set))
            sets.Add(key, set = []);
        set.Add(item);
    }

    public static void RemoveItem<TKey, TItem>(this Dictionary<TKey, HashSet<TItem>> sets, TKey key, TItem item)
        where TKey : notnull
    {
        if (sets.TryGetValue(key, out var set) && set.Remove(item) && set.Count == 0)
            sets.Remove(key);
    }
}
