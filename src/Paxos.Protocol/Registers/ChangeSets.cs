using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>The changes of a transaction, in the order of its steps.</summary>
internal sealed class TransactionChanges(List<(string Topic, Value Notification)> changes) : INotificationSet
{
    private const int MaxSorted = 1024;

    private static readonly Comparer<string> BeforeEqual =
        Comparer<string>.Create((each, sought) => string.CompareOrdinal(each, sought) < 0 ? -1 : 1);

    // Each watcher asks, so a long transaction must not cost each of them a pass over all its changes.
    private readonly (string[] Topics, int[] Indexes)? sorted = changes.Count > RegisterCommand.Transaction.MaxItems ? Sort(changes) : null;

    public int Count => changes.Count;

    public long SizeBytes { get; } = changes.Sum(change => StoredRegister.SizeOf(change.Topic.Length, change.Notification.Bytes.Length));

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

/// <summary>The deletions of a prefix or of a session's keys, in the order of the keys.</summary>
internal sealed class DeletedKeys(RegisterTable deleted, Value deletion) : INotificationSet
{
    public int Count => deleted.Count;

    public long SizeBytes => deleted.SizeBytes;

    public IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix, bool isPrefix) => isPrefix
        ? deleted.Range(topicOrPrefix).Stored.Select(register => (Encoding.UTF8.GetString(register.Key), deletion))
        : deleted.Find(topicOrPrefix) is null ? [] : [(topicOrPrefix, deletion)];
}
