using System.Runtime.CompilerServices;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Finds the commands of a topic or a prefix in a <see cref="WatchHistory"/>.</summary>
/// <remarks>
/// It indexes the history only when a watch resumes far behind, so writes pay nothing for it. The index is a list of blocks in the log's
/// order, each sorted by topic. So a search begins at any index, stops at any time, and skips a block with one binary search.
/// </remarks>
internal sealed class HistorySearch(WatchHistory history)
{
    // A watch that is at most this many notifications behind needs no index.
    private const int MaxScanned = 32;

    private const int BlockTopics = 512;

    // All watchers of a large command share one set.
    private readonly ConditionalWeakTable<Notified, Notified> largeCommands = [];

    // All but the last one are full.
    private readonly List<Block> blocks = [];

    /// <summary>Returns all notifications of the command at the position as one, and moves the position to the next command.</summary>
    public Notified TakeCommand(ref int position)
    {
        var (first, start) = (history[position], position);
        if (++position == history.Count || history[position].Index != first.Index)
            return first;
        position = history.FirstAfter(first.Index);
        if (largeCommands.TryGetValue(first, out var command))
            return command;
        List<(string Topic, Value Notification)> all = [];
        var bytes = 0L;
        for (var each = start; each < position; each++)
        {
            all.AddRange(NotificationsOf(history[each]));
            bytes += WatchHistory.ItemBytes + WatchHistory.SizeOf(history[each]);
        }
        command = new Notified(first.Index, "", default) { Set = new NotificationList(all, bytes) };
        if (all.Count > INotificationSet.MaxEager)
            largeCommands.Add(first, command);
        return command;
    }

    /// <summary>Returns the watcher's commands after the index, lazily. The history must have them, and must not change.</summary>
    public IEnumerable<Notified> CommandsOf(Watcher watcher, ulong after)
    {
        foreach (var index in history.Count - history.FirstAfter(after) <= MaxScanned ? Scan(watcher, after) : LookUp(watcher, after))
        {
            if (index <= after)
                continue;
            after = index;
            var position = history.FirstAfter(index - 1);
            yield return TakeCommand(ref position);
        }
    }

    /// <summary>Forgets the blocks whose commands have left the history.</summary>
    public void Trim()
    {
        while (blocks.Count > 0 && blocks[0].Through <= history.WholeAfter)
            blocks.RemoveAt(0);
    }

    private static IEnumerable<(string Topic, Value Notification)> NotificationsOf(Notified notified) =>
        notified.Set?.About() ?? [(notified.Topic, notified.Notification)];

    private IEnumerable<ulong> Scan(Watcher watcher, ulong after)
    {
        for (var position = history.FirstAfter(after); position < history.Count; position++)
        {
            var item = history[position];
            if (item.Set?.About(watcher.TopicOrPrefix, watcher.IsPrefix).Any() ?? watcher.IsAbout(item.Topic))
                yield return item.Index;
        }
    }

    private IEnumerable<ulong> LookUp(Watcher watcher, ulong after)
    {
        for (var position = history.FirstAfter(blocks.Count > 0 ? blocks[^1].Through : 0); position < history.Count; position++)
        {
            var item = history[position];
            if (blocks.Count == 0 || (blocks[^1].Count >= BlockTopics && blocks[^1].Through < item.Index))
                blocks.Add(new Block());
            foreach (var (topic, _) in NotificationsOf(item))
                blocks[^1].Add(topic, item.Index);
        }
        return blocks.SkipWhile(block => block.Through <= after).SelectMany(block => block.IndexesOf(watcher));
    }

    private sealed class Block
    {
        private static readonly Comparer<(string Topic, ulong Index)> ByTopic = Comparer<(string Topic, ulong Index)>.Create(
            (a, b) => string.CompareOrdinal(a.Topic, b.Topic) is not 0 and var order ? order : a.Index.CompareTo(b.Index));

        private readonly List<(string Topic, ulong Index)> entries = [];
        private bool isSorted;

        public int Count => entries.Count;

        public ulong Through { get; private set; }

        public void Add(string topic, ulong index)
        {
            entries.Add((topic, index));
            Through = index;
        }

        /// <summary>Returns the indexes of the watcher's notifications, in ascending order.</summary>
        public IEnumerable<ulong> IndexesOf(Watcher watcher)
        {
            // The last block may still grow.
            if (Count < BlockTopics)
                return entries.Where(entry => watcher.IsAbout(entry.Topic)).Select(entry => entry.Index);
            if (!isSorted)
                entries.Sort(ByTopic);
            isSorted = true;
            // No command has the index 0, so the search ends before the first entry of the topic.
            var first = ~entries.BinarySearch((watcher.TopicOrPrefix, 0), ByTopic);
            var end = first;
            while (end < Count && watcher.IsAbout(entries[end].Topic))
                end++;
            return end == first ? [] : entries[first..end].Select(entry => entry.Index).Order();
        }
    }
}
