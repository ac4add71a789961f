namespace Paxos.Actors.Platforms;

/// <summary>
/// Hears what the app of one process does with Paxos. The test kit reports these events, and begins faults at them. No caller holds a lock.
/// </summary>
internal interface IAppObserver
{
    /// <summary>True while a fault leaves the state no room to grow.</summary>
    bool IsQuotaFull { get; }

    /// <summary>Returns true if a fault lets this process refuse a call, as at its limit of calls in progress.</summary>
    bool RefusesCall();

    /// <summary>Returns a task that ends when the write may be sent, or fails in its place. Null: no fault holds it back.</summary>
    Task? BeforeWrite(AppCall call);

    /// <summary>Returns the outcome for the app. A fault may hold the answer back, or end the process before the app gets it.</summary>
    Task<T> OnCallAsync<T>(AppCall call, Task<T> outcome);

    /// <param name="name">With its kind, such as "lock/reports".</param>
    void OnLock(LockEvent what, string name, ulong token, TimeSpan timeout);

    /// <summary>Follows <see cref="LockEvent.Granted"/>, and lets a fault end the grant as if no renewal had been answered.</summary>
    /// <param name="certainFor">The lease lasts this much longer even without any renewal.</param>
    void OnExpirable(string name, TimeSpan certainFor, Action expire);

    /// <summary>Returns the events for the app. A fault may replace some of them with a reset.</summary>
    /// <param name="reopen">Begins the same watch again, with a reset.</param>
    IAsyncEnumerable<T> OnWatch<T>(string name, IAsyncEnumerable<T> events, Func<IAsyncEnumerable<T>> reopen);

    void OnSessionOpened(TimeSpan timeout, CancellationToken ended);

    void OnSessionExpired(ulong number);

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

    public CancellationToken Cancellation { get; init; }
}

internal enum LockEvent
{
    Granted,
    FoundHeld,
    FoundLost,
    Released,
    Lost,
}
