using Paxos.Actors.Platforms;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>A lease that this process holds or waits for. Any thread may use it.</summary>
#pragma warning disable CA1001 // End disposes of the timer, and the app may still use the token of the source.
internal sealed class KeptLease
#pragma warning restore CA1001
{
    private readonly Lock gate = new();
    private readonly LeaseClock clock;
    private readonly LeaseHold hold;
    private readonly Alarm expiry;
    private readonly ulong createdMs;
    private readonly TaskCompletionSource won = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<LossReason?> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource lost = new();
    private int isLossTold;

    public KeptLease(ulong ticket, LeaseTimes times, LeaseClock clock)
    {
        (Ticket, Times) = (ticket, times);
        (this.clock, createdMs) = (clock, clock.NowMs);
        hold = new LeaseHold((ulong)times.Timeout.TotalMilliseconds, times.IntervalMs);
        Lost = lost.Token;
        expiry = Alarm.Create(clock.Time, CheckExpiry);
    }

    public ulong Ticket { get; }

    public LeaseTimes Times { get; }

    /// <summary>The name in the state machine.</summary>
    public string Name { get; init; } = "";

    /// <summary>The fencing token. 0: the lease is not won yet.</summary>
    public ulong Token
    {
        get
        {
            lock (gate)
                return hold.Token;
        }
    }

    /// <summary>True only if nobody else can hold the lease now. Compares the clock in each call, because a timer may fire late.</summary>
    public bool IsValid
    {
        get
        {
            lock (gate)
                return hold.IsValidAt(clock.NowMs);
        }
    }

    /// <summary>The time for which the lease is certainly held if it is not renewed again.</summary>
    public TimeSpan Remaining
    {
        get
        {
            lock (gate)
                return UntilExpiry;
        }
    }

    /// <summary>Completes when the lease is won, or when it has ended before.</summary>
    public Task Won => won.Task;

    /// <summary>Completes when the lease has ended, with the reason. Null: the owner has released it.</summary>
    public Task<LossReason?> Ended => ended.Task;

    /// <summary>The result of <see cref="Ended"/>, or null.</summary>
    public LossReason? Loss => Ended.IsCompletedSuccessfully ? Ended.Result : null;

    /// <summary>Set when the owner begins to release the lease, also after it has lost it.</summary>
    public TaskCompletionSource Releasing { get; } = new();

    /// <summary>Cancelled when the lease has ended.</summary>
    public CancellationToken Lost { get; }

    private TimeSpan UntilExpiry => TimeSpan.FromMilliseconds(hold.ValidUntilMs - Math.Min(clock.NowMs, hold.ValidUntilMs));

    /// <summary>Returns <see cref="IsValid"/> to the app, which is about to rely on it.</summary>
    public bool Check()
    {
        var isValid = IsValid;
        Report(isValid ? LockEvent.FoundHeld : LockEvent.FoundLost);
        return isValid;
    }

    public void Report(LockEvent what)
    {
        if (clock.Platform.Observer is not { } observer)
            return;
        observer.OnLock(what, Name, Token, Times.Timeout);
        if (what != LockEvent.Granted)
            return;
        var age = TimeSpan.FromMilliseconds(clock.NowMs - createdMs);
        observer.OnExpirable(Name, Times.Timeout - Times.Interval - age, () => End(LossReason.Expired));
    }

    /// <param name="sentMs">When the renewal was first sent.</param>
    public void OnRenewed(ulong sentMs, ulong token)
    {
        lock (gate)
            hold.OnRenewed(sentMs, token);
        CheckWon();
    }

    /// <inheritdoc cref="LeaseHold.OnGranted"/>
    public void OnGranted(ulong token)
    {
        lock (gate)
            hold.OnGranted(token);
        CheckWon();
    }

    /// <param name="reason">Null: the owner has released it.</param>
    public void End(LossReason? reason)
    {
        if (TryEnd(reason))
            AlarmThreads.Cancel(clock.Platform, lost);
    }

    /// <summary>Returns true once, for the one that tells the owner about the loss.</summary>
    public bool TryTellLoss() => Interlocked.Exchange(ref isLossTold, 1) == 0;

    private bool TryEnd(LossReason? reason)
    {
        lock (gate)
        {
            if (hold.HasEnded)
                return false;
            hold.End();
        }
        expiry.Dispose();
        if (!won.TrySetResult())
        {
            LeaseMeter.OnEnded(reason);
            Report(reason is null ? LockEvent.Released : LockEvent.Lost);
        }
        ended.TrySetResult(reason);
        return true;
    }

    private void CheckWon()
    {
        lock (gate)
        {
            if (!hold.IsValidAt(clock.NowMs))
                return;
            AwaitExpiry();
        }
        if (won.TrySetResult())
            LeaseMeter.OnWon();
    }

    private void CheckExpiry()
    {
        lock (gate)
        {
            if (hold.HasEnded)
                return;
            // The lease was renewed, or the timer was a little early.
            if (hold.IsValidAt(clock.NowMs))
            {
                AwaitExpiry();
                return;
            }
        }
        if (TryEnd(LossReason.Expired))
            AlarmThreads.CancelHere(lost);
    }

    private void AwaitExpiry() => expiry.Set(UntilExpiry + TimeSpan.FromMilliseconds(1));
}

/// <summary>A clock that never goes back, in milliseconds.</summary>
internal sealed class LeaseClock(TimeProvider time, Platform platform)
{
    private readonly long start = time.GetTimestamp();

    public TimeProvider Time => time;

    public Platform Platform => platform;

    public ulong NowMs => (ulong)time.GetElapsedTime(start).TotalMilliseconds;
}

/// <summary>Why an owner has lost its lease.</summary>
internal enum LossReason
{
    /// <summary>The lease could not be renewed in time.</summary>
    Expired,

    /// <summary>The cluster has ended the lease, and another owner may hold it.</summary>
    Taken,
}

/// <param name="Timeout">Another owner can get the lease this long after the last renewal.</param>
/// <param name="Interval">
/// The time between two renewals. The owner also gives up this long before another owner can get the lease, so that it has time to stop.
/// </param>
internal readonly record struct LeaseTimes(TimeSpan Timeout, TimeSpan Interval)
{
    public ulong IntervalMs => (ulong)Interval.TotalMilliseconds;
}
