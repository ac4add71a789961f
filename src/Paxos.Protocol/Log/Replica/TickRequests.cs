namespace Paxos.Protocol.Log;

/// <summary>
/// Bounds the time that a failover loses while a node of an earlier version leads. Such a leader proposes no tick before a deadline, but it
/// answers a <see cref="Submit"/> without commands with a batch that carries the time.
/// </summary>
/// <param name="requestId">An id whose refusal nobody waits for.</param>
internal sealed class TickRequests(NodeId self, ulong requestId)
{
    // Longer than the interval of a leader that ticks by itself, because a setting can make this version report earlier rules too.
    private const ulong SilenceMs = LogClock.MaxTickIntervalMs + 200;

    private Connectivity view = Connectivity.Nobody;
    private bool hearsEarlierVersion;
    private bool isWaiting;

    // The last applied slot, and when it was applied or a tick was last requested.
    private ulong slot;
    private ulong sinceMs;

    public void On(Connectivity next) => (view, hearsEarlierVersion) = (next, next.Heard.Values.Any(IsEarlier));

    /// <summary>Returns the time after which the host must call <see cref="OnTimer"/>, or null. Called after each step.</summary>
    public TimeSpan? BeginWait(Replica replica, Now now)
    {
        if (replica.AppliedSlot != slot)
            (slot, sinceMs) = (replica.AppliedSlot, now.MonotonicMs);
        if (isWaiting || !hearsEarlierVersion || !replica.HasUserDeadline)
            return null;
        isWaiting = true;
        return TimeSpan.FromMilliseconds(SilenceMs - Math.Min(SilenceMs, now.MonotonicMs - sinceMs));
    }

    public void OnTimer(Replica replica, NodeId leader, Now now, Effects effects)
    {
        isWaiting = false;
        if (now.MonotonicMs - sinceMs < SilenceMs)
            return;
        sinceMs = now.MonotonicMs;
        if (leader == default || leader == self || !replica.HasUserDeadline)
            return;
        if (view.Heard.TryGetValue(leader, out var pong) && IsEarlier(pong))
            effects.SendNow(leader, new Submit(requestId, default));
    }

    private static bool IsEarlier(Pong pong) => pong.Rules < LogRules.LeadersTick;
}
