namespace Paxos.Actors.Clients;

/// <summary>Calls in the order of a time. An ended call leaves when it reaches the front, so that nothing searches for it.</summary>
/// <remarks>The queue holds ids, so that it keeps no ended call in memory.</remarks>
/// <param name="isWanted">Returns false for a pending call, with its time, that is to leave the queue too.</param>
internal sealed class CallQueue(PendingCalls pending, Func<PendingCall, TimeSpan, bool> isWanted)
{
    private readonly Queue<(ulong Id, TimeSpan Since)> entries = new();

    /// <summary>Null: the queue is empty.</summary>
    public (PendingCall Call, TimeSpan Since)? First
    {
        get
        {
            for (; entries.TryPeek(out var first); entries.Dequeue())
            {
                if (Find(first) is { } call)
                    return (call, first.Since);
            }
            return null;
        }
    }

    public void Add(PendingCall call, TimeSpan now) => entries.Enqueue((call.Call.Id, now));

    public void RemoveFirst() => entries.Dequeue();

    /// <summary>Moves the first call to the end, and returns it. Null: the queue is empty.</summary>
    public PendingCall? Rotate(TimeSpan now)
    {
        if (First is not var (call, _))
            return null;
        RemoveFirst();
        Add(call, now);
        return call;
    }

    public IEnumerable<PendingCall> Through(TimeSpan time) =>
        entries.TakeWhile(entry => entry.Since <= time).Select(Find).OfType<PendingCall>();

    private PendingCall? Find((ulong Id, TimeSpan Since) entry) =>
        pending.Find(entry.Id) is { } call && isWanted(call, entry.Since) ? call : null;
}
