namespace Paxos.Coordination;

/// <summary>A lock for all processes of a distributed app. Whoever asks first gets it first.</summary>
/// <example><code>
/// await using (var held = await paxos.Lock("reports").AcquireAsync(ct))
///     await WriteReportsAsync(held.Token, held.Lost);
/// </code></example>
public interface ILock
{
    string Name { get; }

    /// <summary>Waits until the lock is free, and takes it. While there is no quorum, the call waits.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled. The lock is not held.</exception>
    Task<IHeldLock> AcquireAsync(CancellationToken ct = default);

    /// <summary>Takes the lock if it is free now.</summary>
    /// <returns>Null: it is not free, or the cluster answered so late that another process may hold it by now.</returns>
    /// <exception cref="OperationCanceledException">The wait for the answer was cancelled. The lock is not held.</exception>
    Task<IHeldLock?> TryAcquireAsync(CancellationToken ct = default);
}

/// <summary>A lock that this process holds. It is released when it is disposed, or a while after the process has died.</summary>
public interface IHeldLock : IAsyncDisposable
{
    /// <summary>
    /// The fencing token, which is higher for each new holder. Send it with every write to what the lock protects, and refuse lower tokens
    /// there. Only this protects the data if the process sleeps for longer than the lock's timeout.
    /// </summary>
    ulong Token { get; }

    /// <summary>
    /// Cancelled when the lock is released or lost. It is lost if the process cannot reach a quorum, its actor system ends, or an admin
    /// ends the lock. Stop at once: another process can get the lock soon.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>True while the lock is certainly held. Looks at the clock, and asks nobody.</summary>
    bool IsHeld { get; }
}

/// <summary>How long a lock or a leader lasts without a renewal.</summary>
public sealed record LockOptions
{
    /// <summary>
    /// If the holder dies, the next one gets the lock after this time, 1 second to 1 day. The holder renews it five times in this time, and
    /// loses it one fifth earlier.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    internal LeaseTimes Times
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(Timeout, TimeSpan.FromSeconds(1));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(Timeout, TimeSpan.FromDays(1));
            return new LeaseTimes(Timeout, Timeout / 5);
        }
    }
}
