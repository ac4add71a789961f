namespace Paxos.Protocol.Log;

/// <summary>
/// Decides how much of the log stays for nodes that get a snapshot from this node. If the entries after the snapshot were trimmed while it
/// travels, such a node would need the next snapshot too, and might never catch up.
/// </summary>
/// <param name="maxBytes">A node that lacks more entries than this holds nothing back.</param>
internal sealed class CatchUpRetention(long maxBytes)
{
    // A node that makes no progress for this long has stopped, or gets its entries elsewhere.
    private const ulong PatienceMs = 60_000;

    // The memory of a slot in the log, without its entry.
    private const int SlotBytes = 128;

    // The size of all entries up to some slots, in ascending order.
    private readonly List<(ulong Slot, long Bytes)> marks = [];
    private readonly Dictionary<NodeId, (ulong Slot, ulong AtMs)> nodes = [];

    public bool IsActive => nodes.Count > 0;

    /// <summary>The size of the entries that stay, as of the last call of <see cref="KeepAfter"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>The node has asked for a piece of the snapshot of this slot.</summary>
    public void OnServed(NodeId node, ulong slot, Now now) => nodes[node] = (slot, now.MonotonicMs);

    /// <summary>The node has the log up to this slot.</summary>
    public void OnReached(NodeId node, ulong slot, ulong applied, Now now)
    {
        if (slot >= applied)
            nodes.Remove(node);
        else if (nodes.TryGetValue(node, out var before) && slot > before.Slot)
            nodes[node] = (slot, now.MonotonicMs);
    }

    /// <summary>Call this at each snapshot. <paramref name="bytes"/> is the size of all entries up to the slot.</summary>
    public void OnSnapshot(ulong slot, long bytes) => marks.Add((slot, bytes));

    /// <summary>Returns the slot after which the log must stay, or <see cref="ulong.MaxValue"/>.</summary>
    /// <param name="roomBytes">What the other groups of this node have left for such entries.</param>
    public ulong KeepAfter(ulong applied, long appliedBytes, Now now, long roomBytes = long.MaxValue)
    {
        Bytes = 0;
        foreach (var (node, (slot, atMs)) in nodes)
        {
            var lacking = appliedBytes - marks.FindLast(mark => mark.Slot <= slot).Bytes + ((long)(applied - Math.Min(slot, applied)) * SlotBytes);
            if (lacking > Math.Min(maxBytes, roomBytes) || now.MonotonicMs - atMs > PatienceMs)
                nodes.Remove(node);
            else
                Bytes = Math.Max(Bytes, lacking);
        }
        var keep = IsActive ? nodes.Values.Min(each => each.Slot) : ulong.MaxValue;
        // Nodes can still ask for the two newest snapshots.
        while (marks.Count > 2 && marks[1].Slot <= keep)
            marks.RemoveAt(0);
        return keep;
    }
}
