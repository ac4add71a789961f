using Paxos.Actors.Limits;

namespace Paxos.Actors.Log;

/// <summary>A watcher holds a large set of notifications, or an old state, until its caller has read it.</summary>
internal sealed class Pin
{
    private readonly WatchPins pins;

    public Pin(WatchPins pins, Watcher watcher) => (this.pins, Watcher, Node) = (pins, watcher, new(this));

    public Watcher Watcher { get; }

    public LinkedListNode<Pin> Node { get; }

    /// <summary>The index of the group's last change when the pin began.</summary>
    public ulong Index { get; init; }

    /// <summary>The bytes of all changes of the group up to then.</summary>
    public long SinceBytes { get; init; }

    public bool IsReleased => Node.List is null;

    /// <summary>The watcher calls it once, under its lock.</summary>
    public void Release() => pins.Remove(this);
}

/// <summary>Limits the memory that the slow watchers of one group keep alive. Any thread may release a pin.</summary>
/// <remarks>
/// Watchers share what they pin, so the sum of its sizes would be far too high. But all of it existed at the oldest pin or was written
/// since, so the changes since then are a bound. The oldest watcher is exempt, so that one watcher finishes even the largest state.
/// A pin is never dropped while the history has these changes, so a watcher that keeps up with the history never loses anything.
/// </remarks>
/// <param name="memory">Null: there is no limit.</param>
internal sealed class WatchPins(SharedBuffer? memory)
{
    private readonly Lock gate = new();
    private readonly SharedBuffer.Part? counted = memory?.NewPart();

    // The oldest first.
    private readonly LinkedList<Pin> pins = [];
    private long changedBytes;
    private ulong index;

    public Pin Add(Watcher watcher)
    {
        var pin = new Pin(this, watcher) { Index = index, SinceBytes = changedBytes };
        lock (gate)
            pins.AddLast(pin.Node);
        return pin;
    }

    public void Remove(Pin pin)
    {
        lock (gate)
            pins.Remove(pin.Node);
    }

    /// <summary>Call it before the watchers get the change.</summary>
    public void OnChange(ulong at, long bytes) => (index, changedBytes) = (at, changedBytes + bytes);

    /// <summary>Drops the slowest watchers until the others fit.</summary>
    /// <param name="wholeAfter">The history has all changes after this index.</param>
    public void Trim(ulong wholeAfter)
    {
        while (true)
        {
            var oldest = OldestCounted();
            counted?.Set(oldest is null ? 0 : changedBytes - oldest.SinceBytes);
            if (oldest is null || oldest.Index >= wholeAfter || counted is not { IsFull: true })
                return;
            oldest.Watcher.Drop(oldest);
        }
    }

    public void Close() => counted?.Close();

    private Pin? OldestCounted()
    {
        lock (gate)
        {
            var node = pins.First;
            while (node is not null && node.Value.Watcher == pins.First!.Value.Watcher)
                node = node.Next;
            return node?.Value;
        }
    }
}
