namespace Paxos.Protocol.Log;

/// <summary>
/// The log's time, as the leader counts it. A new leader continues from the time of the last applied entry, by its own monotonic clock. So
/// a change of leader can only delay deadlines. While a user's deadline is pending, ticks keep that entry recent, which bounds the delay.
/// </summary>
/// <remarks>
/// The time stops while the leader has no working quorum, because clients cannot renew their sessions then, and waiting commands must not
/// outlive their idempotency keys.
/// </remarks>
internal sealed class LogClock(RetryDelays retry)
{
    /// <summary>The longest time between two batches while a user's deadline is pending. A failover loses at most this much time.</summary>
    public const ulong MaxTickIntervalMs = 1500;

    // A new leader begins with this interval and doubles it, so that the time also passes if no leader lasts for the longest interval.
    private const ulong MinTickIntervalMs = 50;

    private bool isRunning;
    private bool isStopped;

    // The time passes if the protocol allows it, and the host does not hold it.
    private bool mayPass;
    private bool isHeld;
    private ulong baseMs;
    private ulong startedMs;
    private ulong lastMs;

    // The log's time when this leader began, and in its last batch.
    private ulong firstMs;
    private ulong stampedMs;

    private ulong dueMs = ulong.MaxValue;

    /// <inheritdoc cref="ILogConsumer.HasUserDeadline"/>
    public bool HasUserDeadline { get; private set; }

    /// <summary>The leader must propose an entry, because only entries carry the time.</summary>
    public bool IsTickWanted { get; set; }

    private ulong NextTickMs =>
        HasUserDeadline ? Math.Min(dueMs, stampedMs + Math.Clamp(stampedMs - firstMs, MinTickIntervalMs, MaxTickIntervalMs)) : dueMs;

    /// <param name="logMs">The log's time after the last applied entry.</param>
    /// <param name="passes">False if the time must not pass yet.</param>
    public void Start(ulong logMs, bool passes, Now now, Effects effects)
    {
        isRunning = true;
        Continue(logMs, now);
        firstMs = stampedMs = lastMs;
        mayPass = passes;
        if (!passes || isHeld)
            Stop(now);
        AwaitDue(now, effects);
    }

    public void End() => (isRunning, isStopped, baseMs, startedMs, lastMs, firstMs, stampedMs) = (false, false, 0, 0, 0, 0, 0);

    /// <summary>Stops the time, or lets it pass again.</summary>
    public void Follow(bool passes, Now now, Effects effects)
    {
        mayPass = passes;
        passes &= !isHeld;
        if (!isRunning || isStopped != passes)
            return;
        if (passes)
            Continue(Time(now), now);
        else
            Stop(now);
        AwaitDue(now, effects);
    }

    /// <inheritdoc cref="ILeadingRole.HoldTime"/>
    public void Hold(bool holds, Now now, Effects effects)
    {
        isHeld = holds;
        Follow(mayPass, now, effects);
    }

    /// <summary>Returns the log's time in milliseconds.</summary>
    public ulong Time(Now now)
    {
        if (!isStopped)
            lastMs = Math.Max(lastMs, baseMs + (now.MonotonicMs - Math.Min(startedMs, now.MonotonicMs)));
        return lastMs;
    }

    /// <summary>Returns the log's time for a batch that the leader proposes now.</summary>
    public ulong Stamp(Now now) => stampedMs = Time(now);

    public void OnDue(Due due, Now now, Effects effects)
    {
        // If the last tick did not finish the work, the next one waits a little. Otherwise, a state machine whose deadline never moves
        // would fill the log.
        var atLeast = due.TimeMs == dueMs ? retry.Base / 10 : TimeSpan.Zero;
        (dueMs, HasUserDeadline) = (due.TimeMs, due.HasUserDeadline);
        AwaitDue(now, effects, atLeast);
    }

    /// <summary>Returns true if a tick is wanted now.</summary>
    public bool OnTimer(Now now, Effects effects)
    {
        if (!isRunning)
            return false;
        // The learner reports the next deadline when it has applied this tick.
        if (Time(now) >= dueMs)
            return IsTickWanted = true;
        var isTickDue = Time(now) >= NextTickMs;
        if (isTickDue)
            (IsTickWanted, stampedMs) = (true, Time(now));
        AwaitDue(now, effects);
        return isTickDue;
    }

    private void Continue(ulong logMs, Now now) => (baseMs, startedMs, lastMs, isStopped) = (logMs, now.MonotonicMs, logMs, false);

    private void Stop(Now now)
    {
        Time(now);
        isStopped = true;
    }

    private void AwaitDue(Now now, Effects effects, TimeSpan atLeast = default)
    {
        if (!isRunning || dueMs == ulong.MaxValue || isStopped)
        {
            effects.StopTimer(Timer.Tick);
            return;
        }
        var (time, next) = (Time(now), NextTickMs);
        var delay = TimeSpan.FromMilliseconds(next > time ? Math.Min(next - time, int.MaxValue) : 0);
        if (delay < atLeast)
            delay = atLeast;
        effects.StartTimer(Timer.Tick, delay, delay);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(dueMs);
        writer.Flag(IsTickWanted);
        writer.Flag(isRunning);
        writer.Flag(isStopped);
        writer.Number(baseMs);
        writer.Number(startedMs);
        writer.Number(lastMs);
        writer.Number(firstMs);
        writer.Number(stampedMs);
        writer.Flag(HasUserDeadline);
    }

    public void Read(ref CanonicalReader reader)
    {
        dueMs = reader.Number();
        IsTickWanted = reader.Flag();
        isRunning = reader.Flag();
        isStopped = reader.Flag();
        mayPass = !isStopped;
        baseMs = reader.Number();
        startedMs = reader.Number();
        lastMs = reader.Number();
        firstMs = reader.Number();
        stampedMs = reader.Number();
        HasUserDeadline = reader.Flag();
    }
}
