using Akka.Actor;
using Akka.Event;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Checks a learner's replay against the node's <see cref="DigestRecord"/>, and then keeps that record recent.</summary>
/// <remarks>
/// Invariant: until the replay has passed the record, the record stays, and the replica is neither served, saved nor compared. A built-in
/// machine has no record.
/// </remarks>
internal sealed class ReplayCheck(
    LogContext log, Replica replica, CheckedReplay replay, DifferingState differing, ITimerScheduler timers, ILoggingAdapter logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private ulong recordedSlot;
    private bool isPausing;

    // See StatusBoard.WhyInDoubt. The doubt outlasts the nodes that have caused it, because they may stop before this one.
    private bool isInDoubt;

    public bool IsPending => replay.IsPending;

    /// <summary>False while a record or a snapshot of the replica could keep an earlier release from restoring the results.</summary>
    public bool MaySave => !IsPending && !isInDoubt;

    /// <summary>Call this when the replica has restored its own snapshot, before its first entry.</summary>
    public void Begin()
    {
        log.Record?.Load();
        if (log.Record?.Open?.Print is not { } print)
            return;
        recordedSlot = print.Slot;
        // A hash that is known to differ between nodes only warns. It would differ in each replay too.
        if (print.Slot > replica.AppliedSlot)
            replay.Expected = differing.IsHashInDoubt ? print with { StateHash = null } : print;
    }

    /// <summary>Call this after each step of the learner. A quiet group is recorded at once, and a busy one each second.</summary>
    public void OnStep()
    {
        if (log.Record is not { } record || IsPending)
            return;
        if (record.Open is not null)
            record.OnPassed();
        var board = log.Group.Node.Board;
        isInDoubt = board.WhyInDoubt(log.Board) is not null
            || (isInDoubt && !log.Group.Configuration.IsQuorumHeard(board.Self, board.Hearing.Hears));
        if (isPausing || !Save())
            return;
        isPausing = true;
        timers.StartSingleTimer(PauseEnded.Instance, PauseEnded.Instance, Interval);
    }

    public void OnPauseEnded() => isPausing = false;

    /// <summary>Brings the record up to date. Returns false if there was nothing to write.</summary>
    public bool Save()
    {
        if (log.Record is not { } record || !MaySave || replica.AppliedSlot == recordedSlot)
            return false;
        // After a failure, the record is only older. The next step tries again.
        if (record.TryWrite(ReplicaPrint.Of(replica)))
            recordedSlot = replica.AppliedSlot;
        return true;
    }

    /// <summary>The snapshot of another node has replaced the state that the record describes.</summary>
    /// <param name="before">The slot of that state. A replica from an orderly stop may have been ahead of the snapshot.</param>
    public void OnInstalled(ulong before)
    {
        if (before > replica.AppliedSlot)
            Begin();
        else
            Discard();
    }

    public void OnAccepted()
    {
        if (replay.Expected is not { } print)
            return;
        logger.Info("Group {0}: an operator has accepted the unchecked replay up to slot {1}.", log.Group.Group, print.Slot);
        Discard();
    }

    private void Discard()
    {
        log.Record?.Discard();
        (replay.Expected, recordedSlot) = (null, 0);
    }

    /// <summary>The learner must call <see cref="OnPauseEnded"/>.</summary>
    public sealed record PauseEnded : INoSerializationVerificationNeeded
    {
        public static readonly PauseEnded Instance = new();
    }
}
