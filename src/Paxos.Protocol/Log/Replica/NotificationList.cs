namespace Paxos.Protocol.Log;

/// <summary>A set of notifications that keeps the order of a list.</summary>
internal class NotificationList(List<(string Topic, Value Notification)> changes, long sizeBytes) : INotificationSet
{
    private const int MaxSorted = 1024;

    private static readonly Comparer<string> BeforeEqual =
        Comparer<string>.Create((each, sought) => string.CompareOrdinal(each, sought) < 0 ? -1 : 1);

    // Each watcher asks, so a long list must not cost each of them a pass over all its changes.
    private readonly (string[] Topics, int[] Indexes)? sorted = changes.Count > INotificationSet.MaxEager ? Sort(changes) : null;

    public int Count => changes.Count;

    public long SizeBytes => sizeBytes;

    public IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix, bool isPrefix)
    {
        var matches = sorted?.Indexes.Skip(FirstFrom(sorted.Value.Topics, topicOrPrefix))
            .TakeWhile(index => Matches(changes[index].Topic, topicOrPrefix, isPrefix));
        // A slow watcher would keep its own sorted copy of many matches. A filter needs no memory.
        return matches is null || matches.Skip(MaxSorted).Any()
            ? changes.Where(change => Matches(change.Topic, topicOrPrefix, isPrefix))
            : matches.Order().Select(index => changes[index]);
    }

    private static bool Matches(string topic, string topicOrPrefix, bool isPrefix) =>
        isPrefix ? topic.StartsWith(topicOrPrefix, StringComparison.Ordinal) : topic == topicOrPrefix;

    // The command of a state machine may notify a topic many times, so the search never stops at an equal one.
    private static int FirstFrom(string[] topics, string topic) => ~Array.BinarySearch(topics, topic, BeforeEqual);

    private static (string[] Topics, int[] Indexes) Sort(List<(string Topic, Value Notification)> changes)
    {
        var (topics, indexes) = (changes.Select(change => change.Topic).ToArray(), Enumerable.Range(0, changes.Count).ToArray());
        Array.Sort(topics, indexes, StringComparer.Ordinal);
        return (topics, indexes);
    }
}
