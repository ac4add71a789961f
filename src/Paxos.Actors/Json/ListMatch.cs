namespace Paxos.Actors.Json;

/// <summary>Finds the items of an old list in a new one.</summary>
/// <param name="Sources">For each new item, the index of an equal old item, or -1. No index occurs twice.</param>
/// <param name="Doubtful">Sets of equal old items for which another match is as likely.</param>
internal sealed record ListMatch(int[] Sources, List<List<int>> Doubtful)
{
    public static ListMatch Of(string[] old, string[] next)
    {
        var places = old.Index().GroupBy(item => item.Item, item => item.Index).ToDictionary(equal => equal.Key, equal => equal.ToList());
        var used = new Dictionary<string, int>();
        var sources = new int[next.Length];
        foreach (var (index, item) in next.Index())
        {
            var earlier = used.GetValueOrDefault(item);
            sources[index] = places.TryGetValue(item, out var equal) && earlier < equal.Count ? equal[earlier] : -1;
            used[item] = earlier + 1;
        }
        if (next.AsSpan().StartsWith(old))
            return new(sources, []);
        // Equal items keep their order if all of them stay, and if nothing else was reordered.
        var found = sources.Where(source => source >= 0).ToList();
        var isReordered = !found.SequenceEqual(found.Order());
        var doubtful = places.Where(equal => used.TryGetValue(equal.Key, out var count) && (isReordered || count != equal.Value.Count));
        return new(sources, [.. doubtful.Select(equal => equal.Value)]);
    }
}
