using System.Collections;

namespace Paxos.Protocol.Log;

/// <summary>The limits of a <see cref="WatchHistory"/>. They are one node's own, so no result may depend on them.</summary>
/// <param name="Revisions">A command counts once, however many notifications it has.</param>
/// <param name="Bytes">The size of the topics and the notifications.</param>
/// <param name="MemoryBytes">Like <paramref name="Bytes"/>, but with <see cref="WatchHistory.ItemBytes"/> for each notification.</param>
internal readonly record struct HistoryLimits(int Revisions, long Bytes, long MemoryBytes = long.MaxValue);

/// <summary>The latest notifications of a log, the oldest first, for watches that resume. One thread at a time uses it.</summary>
/// <remarks>Invariant: it has every notification after <see cref="WholeAfter"/>, and no other one.</remarks>
internal sealed class WatchHistory(HistoryLimits limits) : IReadOnlyList<Notified>
{
    /// <summary>The memory of the objects of one notification.</summary>
    public const int ItemBytes = 128;

    private const int MinCapacity = 16;

    // The length is a power of two.
    private Notified?[] ring = new Notified?[MinCapacity];
    private int first;
    private int revisions;
    private long bytes;

    public ulong WholeAfter { get; private set; }

    public int Count { get; private set; }

    // Further notifications of a command count as bytes, because nothing else would limit the number of empty ones.
    private bool IsOverLimit => revisions > limits.Revisions
        || bytes + ((long)(Count - revisions) * ItemBytes) > limits.Bytes
        || bytes + ((long)Count * ItemBytes) > limits.MemoryBytes;

    public Notified this[int position] =>
        (uint)position < (uint)Count ? At(position)! : throw new ArgumentOutOfRangeException(nameof(position));

    public static long SizeOf(Notified notified) =>
        notified.Set?.SizeBytes ?? (notified.Topic.Length * sizeof(char)) + notified.Notification.Bytes.Length;

    /// <summary>Returns the position of the first notification whose index is above this one, or <see cref="Count"/>.</summary>
    public int FirstAfter(ulong index)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = this[middle].Index > index ? (low, middle) : (middle + 1, high);
        }
        return low;
    }

    /// <summary>Appends a notification, unless its command was trimmed. The caller adds them in the log's order, each once.</summary>
    public void Add(Notified notified)
    {
        if (notified.Index <= WholeAfter)
            return;
        if (Count == ring.Length)
            Grow();
        if (Count == 0 || this[Count - 1].Index != notified.Index)
            revisions++;
        bytes += SizeOf(notified);
        At(Count++) = notified;
    }

    /// <summary>Removes the oldest commands, each as a whole, until the limits hold.</summary>
    public void Trim()
    {
        while (Count > 0 && IsOverLimit)
        {
            WholeAfter = this[0].Index;
            revisions--;
            while (Count > 0 && this[0].Index == WholeAfter)
            {
                bytes -= SizeOf(this[0]);
                At(0) = null;
                (first, Count) = ((first + 1) & (ring.Length - 1), Count - 1);
            }
        }
    }

    /// <summary>Replaces the content by these notifications, as far as the limits allow.</summary>
    /// <param name="items">All notifications after <paramref name="wholeAfter"/>.</param>
    public void Reset(ulong wholeAfter, IEnumerable<Notified> items)
    {
        (ring, first, Count, revisions, bytes, WholeAfter) = (new Notified?[MinCapacity], 0, 0, 0, 0, wholeAfter);
        foreach (var item in items)
        {
            Add(item);
            Trim();
        }
    }

    /// <summary>Returns a copy of the list. The notifications themselves are shared.</summary>
    public Notified[] ToArray()
    {
        var copy = new Notified[Count];
        CopyTo(copy);
        return copy;
    }

    public IEnumerator<Notified> GetEnumerator()
    {
        for (var position = 0; position < Count; position++)
            yield return this[position];
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private ref Notified? At(int position) => ref ring[(first + position) & (ring.Length - 1)];

    private void Grow()
    {
        var larger = new Notified?[2 * ring.Length];
        CopyTo(larger);
        (ring, first) = (larger, 0);
    }

    private void CopyTo(Array target)
    {
        var head = Math.Min(Count, ring.Length - first);
        Array.Copy(ring, first, target, 0, head);
        Array.Copy(ring, 0, target, head, Count - head);
    }
}
