namespace Paxos.Actors.Storage;

/// <summary>
/// The number of events that this node has durably written. If it is lower than the peers remember, the data directory is an older copy.
/// </summary>
/// <param name="start">The number of events when the node started. Null: it is unknown, and the peers hear 0.</param>
internal sealed class EventCount(ulong? start)
{
    private ulong written = start ?? 0;

    // The number of writes that this process has begun. It is negative after Freeze.
    private long begun;

    public bool IsKnown => start is not null;

    public ulong Began => start ?? 0;

    public ulong Current => Interlocked.Read(ref written);

    /// <summary>Sets the number if it was unknown at the start. Call it before any write.</summary>
    public void BeginLate(ulong events) => start = written = events;

    /// <summary>Returns false if no record may be written any more.</summary>
    public bool TryBeginWrite() => Interlocked.Increment(ref begun) > 0;

    /// <summary>Stops all further writes. Returns the most events that the journal can have, or null if they are not counted.</summary>
    public ulong? Freeze() => start + (ulong)Math.Max(0, Interlocked.Exchange(ref begun, long.MinValue));

    public void Increment()
    {
        if (start is not null)
            Interlocked.Increment(ref written);
    }
}
