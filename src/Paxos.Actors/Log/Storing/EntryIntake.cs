using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Counts the entries of one log from the mailbox of the role that stores them until they are trimmed. While the log is full, it drops
/// the entries of other nodes, which repeat them. So a node that is slower than its quorum falls behind, and does not run out of memory.
/// </summary>
/// <remarks>The router calls <see cref="Admits"/> under its lock. The role calls the other methods.</remarks>
internal sealed class EntryIntake(LogContext log)
{
    // A log may be full of entries that can only be chosen with another one, so one proposal passes in this time.
    private const long TrickleMs = 2000;

    private long admittedAtMs;
    private bool wasFull;

    public bool Admits(Delivery delivery)
    {
        if (BytesOf(delivery) is not (> 0 and var bytes))
            return true;
        if (!log.Memory.IsFull)
            wasFull = false;
        else if (MustWait(delivery.Message))
            return false;
        log.Memory.AddTransit(bytes);
        return true;
    }

    public void OnDelivered(Delivery delivery)
    {
        if (BytesOf(delivery) is > 0 and var bytes)
            log.Memory.AddTransit(-bytes);
    }

    public void OnRecovered(Event @event)
    {
        if (log.Protocol.SlotOf(@event) is { } slot)
            log.Memory.Add(slot, log.Protocol.EntryBytesOf(@event));
        else if (log.Protocol.TrimmedThrough(@event) is { } through)
            log.Memory.Trim(through);
    }

    /// <summary>The event is being written, so its entry is in memory twice.</summary>
    public void OnWriting(Event @event)
    {
        OnRecovered(@event);
        if (log.Protocol.EntryBytesOf(@event) is > 0 and var bytes)
            log.Memory.AddTransit(bytes);
    }

    public void OnWritten(Event @event)
    {
        if (log.Protocol.EntryBytesOf(@event) is > 0 and var bytes)
            log.Memory.AddTransit(-bytes);
    }

    // This node's own proposals have passed its SubmitGate.
    private long BytesOf(Delivery delivery) => delivery.From == log.Group.Node.Self.Id ? 0 : log.Protocol.EntryBytesIn(delivery.Message);

    private bool MustWait(Message message)
    {
        // Fetched entries close the gap that keeps the later ones from being applied and trimmed.
        if (message is Entries)
            return log.Memory.IsCompacting;
        var nowMs = log.Group.Node.Platform.NowMs;
        if (wasFull && nowMs - admittedAtMs < TrickleMs)
            return true;
        (wasFull, admittedAtMs) = (true, nowMs);
        return false;
    }
}
