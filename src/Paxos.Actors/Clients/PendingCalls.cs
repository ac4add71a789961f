namespace Paxos.Actors.Clients;

/// <summary>The calls of a client that have no answer yet. It gives them their ids, and keeps their limits and deadlines.</summary>
internal sealed class PendingCalls(ClientSettings settings)
{
    private readonly Dictionary<ulong, PendingCall> byId = [];

    // All calls have the same timeout, so the oldest call has the earliest deadline.
    private readonly Queue<(TimeSpan Deadline, ulong Call)> deadlines = new();

    // The ids of the writes that may have a number, in order. The first one is pending.
    private readonly Queue<ulong> writes = new();
    private ulong lastId;
    private int watches;

    // The number and the size of the calls to which the limits apply. The others must not use up the app's calls.
    private int limited;
    private long bytes;

    public OverdueCalls Overdue => field ??= new(this, settings.PingInterval);

    /// <summary>True if a caller waits for more than the next events of a watch.</summary>
    public bool IsAnyAwaited => byId.Count > watches;

    /// <summary>No write up to this id is pending.</summary>
    public ulong EndedThrough => writes.TryPeek(out var first) ? first - 1 : lastId;

    public PendingCall? Find(ulong id) => byId.GetValueOrDefault(id);

    public bool Contains(PendingCall call) => byId.ContainsKey(call.Call.Id);

    /// <summary>Returns the calls that match, in the order in which they were made.</summary>
    public List<PendingCall> Where(Func<PendingCall, bool> matches) => [.. byId.Values.Where(matches).OrderBy(call => call.Call.Id)];

    /// <summary>Returns false if too many calls are in progress.</summary>
    public bool TryAdd(PendingCall call, TimeSpan now)
    {
        if (call.IsLimited && (limited >= settings.MaxInFlight || bytes + call.Bytes > settings.MaxInFlightBytes))
            return false;
        call.Call.Id = ++lastId;
        if (call.Call.IsNumbered)
            writes.Enqueue(lastId);
        byId.Add(lastId, call);
        if (call.IsLimited)
            (limited, bytes) = (limited + 1, bytes + call.Bytes);
        watches += call.IsWatch ? 1 : 0;
        deadlines.Enqueue((now + settings.OperationTimeout, lastId));
        return true;
    }

    /// <summary>Removes the call, and returns it.</summary>
    public PendingCall Take(PendingCall call)
    {
        byId.Remove(call.Call.Id);
        while (writes.TryPeek(out var oldest) && !byId.ContainsKey(oldest))
            writes.Dequeue();
        if (call.IsLimited)
            (limited, bytes) = (limited - 1, bytes - call.Bytes);
        watches -= call.IsWatch ? 1 : 0;
        Overdue.Remove(call);
        return call;
    }

    /// <summary>Removes and returns a call whose deadline has passed, or null.</summary>
    public PendingCall? TakeExpired(TimeSpan now)
    {
        while (deadlines.TryPeek(out var oldest) && (oldest.Deadline <= now || !byId.ContainsKey(oldest.Call)))
        {
            if (Find(deadlines.Dequeue().Call) is { } expired)
                return Take(expired);
        }
        return null;
    }
}
