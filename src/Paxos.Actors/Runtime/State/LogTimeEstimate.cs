using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>
/// Estimates the log's time between entries, because only entries carry it and an idle log has none. Only the learner's thread may use it,
/// which includes the questions that the learner answers.
/// </summary>
internal sealed class LogTimeEstimate(Func<Now> clock)
{
    private readonly ulong startWallMs = clock().WallMs;
    private ulong slot;
    private ulong logMs;
    private ulong monotonicMs;

    public ulong NowMs => logMs + (clock().MonotonicMs - monotonicMs);

    /// <param name="timeMs">The log's time after the last applied entry.</param>
    /// <param name="origin">The entry from which the leader counts on, and its wall-clock time or 0.</param>
    public void OnApplied(ulong timeMs, (ulong Slot, ulong WallMs) origin)
    {
        if (origin.Slot == slot)
            return;
        // Only the wall clock knows the age of an entry from before the learner's start. Later entries do not depend on it.
        var ageMs = origin.WallMs > 0 && origin.WallMs < startWallMs ? startWallMs - origin.WallMs : 0;
        (slot, logMs, monotonicMs) = (origin.Slot, timeMs + ageMs, clock().MonotonicMs);
    }
}
