namespace Paxos.Protocol.Log;

/// <summary>
/// The log's time, as the leader counts it. A new leader continues from the time of the last applied entry, by its own monotonic clock. So
/// a change of leader can only delay deadlines.
/// </summary>
/// <remarks>
/// The time stops while the leader has no working quorum, because clients cannot renew their sessions then, and waiting commands must not
/// outlive their idempotency keys.
/// </remarks>
internal sealed class LogClock(RetryDelays retry)
{
    private bool isRunning;
    private bool isStopped;
    private ulong baseMs;
    private ulong startedMs;
    private ulong lastMs;

    private ulong dueMs = ulong.MaxValue;

    /// <summary>A deadline has passed, so the leader must propose an entry, which carries the time.</summary>
    public bool IsTickWanted { get; set; }

    /// <param name="logMs">The log's time after the last applied entry.</param>
    /// <param name="passes">False if the time must not pass yet.</param>
    public void Start(ulong logMs, bool passes, Now now, Effects effects)
    {
        isRunning = true;
        Continue(logMs, now);
        if (!passes)
            Stop(now);
        AwaitDue(now, effects);
    }

    public void End() => (isRunning, isStopped, baseMs, startedMs, lastMs) = (false, false, 0, 0, 0);

    /// <summary>Stops the time, or lets it pass again.</summary>
    public void Follow(bool passes, Now now, Effects effects)
    {
        if (!isRunning || isStopped != passes)
            return;
        if (passes)
            Continue(Time(now), now);
        else
            Stop(now);
        AwaitDue(now, effects);
    }

    /// <summary>Returns the log's time in milliseconds.</summary>
    public ulong Time(Now now)
    {
        if (!isStopped)
            lastMs = Math.Max(lastMs, baseMs + (now.MonotonicMs - Math.Min(startedMs, now.MonotonicMs)));
        return lastMs;
    }

    public void OnDue(ulong timeMs, Now now, Effects effects)
    {
        // If the last tick did not finish the work, the next one waits a little. Otherwise, a state machine whose deadline never moves
        // would fill the log.
        var atLeast = timeMs == dueMs ? retry.Base / 10 : TimeSpan.Zero;
        dueMs = timeMs;
        AwaitDue(now, effects, atLeast);
    }

    /// <summary>Returns true if a tick is wanted now.</summary>
    public bool OnTimer(Now now, Effects effects)
    {
        if (!isRunning)
            return false;
        if (Time(now) >= dueMs)
            return IsTickWanted = true;
        AwaitDue(now, effects);
        return false;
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
        var time = Time(now);
        var delay = TimeSpan.FromMilliseconds(dueMs > time ? Math.Min(dueMs - time, int.MaxValue) : 0);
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
    }

    public void Read(ref CanonicalReader reader)
    {
        dueMs = reader.Number();
        IsTickWanted = reader.Flag();
        isRunning = reader.Flag();
        isStopped = reader.Flag();
        baseMs = reader.Number();
        startedMs = reader.Number();
        lastMs = reader.Number();
    }
}
