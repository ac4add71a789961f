namespace Paxos.Actors.Platforms;

/// <summary>
/// Hears what the app of one process does with Paxos. The test kit reports these events, and begins faults at them. No caller holds a lock.
/// </summary>
internal interface IAppObserver
{
    /// <summary>Returns the outcome for the app. A fault may hold the answer back, or end the process before the app gets it.</summary>
    Task<T> OnCallAsync<T>(AppCall call, Task<T> outcome);

    /// <param name="name">With its kind, such as "lock/reports".</param>
    void OnLock(LockEvent what, string name, ulong token, TimeSpan timeout);

    /// <summary>Called when this node has become the leader of a group.</summary>
    void OnLeading(string group);
}

/// <param name="Request">A command or a query of the registers or of a state machine, or a request for a decision.</param>
/// <param name="Timeout">The operation timeout of the process.</param>
internal sealed record AppCall(object Request, bool IsWrite, TimeSpan Timeout)
{
    /// <summary>Null: the call is not for a state machine of the app.</summary>
    public string? Machine { get; init; }

    public string? IdempotencyKey { get; init; }
}

internal enum LockEvent
{
    Granted,
    FoundHeld,
    FoundLost,
    Released,
    Lost,
}
