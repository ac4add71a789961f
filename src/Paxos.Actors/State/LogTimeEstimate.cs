using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>
/// Estimates the log's time between entries, because only entries carry it and an idle log has none. Only the learner's thread may use it,
/// which includes the questions that the learner answers.
/// </summary>
internal sealed class LogTimeEstimate(Func<Now> clock)
{
    // Later entries are taken as fresh. Otherwise a leader whose wall clock is behind would shorten their keys' times to live.
    private const ulong ReplayMs = 10_000;

    private readonly Now start = clock();
    private bool passes = true;
    private ulong slot;
    private ulong logMs;
    private ulong monotonicMs;

    public ulong NowMs => passes ? logMs + (clock().MonotonicMs - monotonicMs) : logMs;

    /// <summary>The log's time stands still without a quorum.</summary>
    public void OnConnectivity(bool hearsQuorum) => (logMs, monotonicMs, passes) = (NowMs, clock().MonotonicMs, hearsQuorum);

    /// <param name="timeMs">The log's time after the last applied entry.</param>
    /// <param name="origin">The entry from which the leader counts on, and its wall-clock time or 0.</param>
    public void OnApplied(ulong timeMs, (ulong Slot, ulong WallMs) origin)
    {
        if (origin.Slot == slot)
            return;
        // Only the wall clock knows the age of an entry from before the learner's start.
        var nowMs = clock().MonotonicMs;
        var isOld = nowMs - start.MonotonicMs < ReplayMs && origin.WallMs > 0 && origin.WallMs < start.WallMs;
        (slot, logMs, monotonicMs) = (origin.Slot, timeMs + (isOld ? start.WallMs - origin.WallMs : 0), nowMs);
    }
}
