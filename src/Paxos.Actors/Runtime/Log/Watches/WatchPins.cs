using Paxos.Actors.Limits;

namespace Paxos.Actors.Log;

/// <summary>A watcher holds a large set of notifications, or an old state, until its caller has read it.</summary>
/// <param name="since">The bytes of all changes of the group up to then.</param>
internal sealed class Pin(Watcher watcher, long since)
{
    public Watcher Watcher => watcher;

    public long Since => since;

    /// <summary>The caller's thread sets it.</summary>
    public bool IsReleased { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}

/// <summary>Limits the memory that the slow watchers of one group keep alive. Only the <see cref="WatchesActor"/> uses it.</summary>
/// <remarks>
/// Watchers share what they pin, so the sum of its sizes would be far too high. But all of it existed at the oldest pin or was written
/// since, so the changes since then are a bound. The oldest watcher is exempt, so that one watcher finishes even the largest state.
/// </remarks>
/// <param name="memory">Null: there is no limit.</param>
internal sealed class WatchPins(SharedBuffer? memory)
{
    private readonly SharedBuffer.Part? counted = memory?.NewPart();

    // The oldest first.
    private readonly LinkedList<Pin> pins = [];
    private long changedBytes;

    public Pin Add(Watcher watcher) => pins.AddLast(new Pin(watcher, changedBytes)).Value;

    /// <summary>Call it before the watchers get the change.</summary>
    public void OnChange(long bytes) => changedBytes += bytes;

    /// <summary>Drops the slowest watchers until the others fit.</summary>
    public void Trim()
    {
        Watcher? exempt = null;
        var isCounted = false;
        for (LinkedListNode<Pin>? node = pins.First, next; node is not null; node = next)
        {
            (next, var pin) = (node.Next, node.Value);
            if (pin.IsReleased || pin.Watcher.IsClosed)
            {
                pins.Remove(node);
                continue;
            }
            if (isCounted || (exempt ??= pin.Watcher) == pin.Watcher)
                continue;
            counted?.Set(changedBytes - pin.Since);
            isCounted = counted is not { IsFull: true };
            if (isCounted)
                continue;
            pin.Watcher.Drop();
            pins.Remove(node);
        }
        if (!isCounted)
            counted?.Set(0);
    }

    public void Close() => counted?.Close();
}
