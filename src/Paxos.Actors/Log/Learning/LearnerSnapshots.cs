using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Runs the <see cref="SnapshotKeeper"/> of a learner on the node's files. It repeats failed snapshots, replaces damaged ones, and tells
/// the <see cref="LogCompaction"/> which entries they cover.
/// </summary>
internal sealed class LearnerSnapshots
{
    // A failed snapshot is repeated, so that its notice ends soon after the cause, on an idle node too. The pause is a multiple of the
    // failed try, because a long one costs CPU time and may fill the disk.
    private const int PauseFactor = 10;
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    private readonly LogContext log;
    private readonly Learner learner;
    private readonly Replica replica;
    private readonly CheckedReplay replay;
    private readonly DifferingState differing;
    private readonly LogCompaction compaction;
    private readonly IActorContext context;
    private readonly ITimerScheduler timers;
    private readonly ILoggingAdapter logger;
    private readonly SnapshotStore store;
    private readonly SnapshotKeeper keeper;
    private readonly SnapshotRepair repair;
    private readonly StopSnapshots atStop;
    private long beganAt;

    // A snapshot was wanted before the replica could be saved.
    private bool isPostponed;

    public LearnerSnapshots(
        LogContext log,
        Learner learner,
        Replica replica,
        CheckedReplay replay,
        DifferingState differing,
        LogCompaction compaction,
        IActorContext context,
        ITimerScheduler timers,
        ILoggingAdapter logger)
    {
        (this.log, this.learner, this.replica, this.differing, this.compaction) = (log, learner, replica, differing, compaction);
        (this.replay, this.context, this.timers, this.logger) = (replay, context, timers, logger);
        atStop = new StopSnapshots(log, replica, logger);
        store = new SnapshotStore(log, differing.KeepAside, context.Self, logger);
        keeper = new SnapshotKeeper(learner, replica, store, Serve);
        repair = new SnapshotRepair(log, logger);
    }

    /// <summary>True if the learner has found snapshots, could read none, and has applied nothing since.</summary>
    public bool AreUnreadable => (store.MayBeIntact || store.Unreadable is not null) && learner.AppliedThrough == 0;

    /// <summary>True if the learner must call <see cref="Install"/> in this step.</summary>
    public bool HasArrived => keeper.HasArrived;

    /// <summary>False while the replay is unchecked, or the replica is ahead of the learner. The log is not compacted then.</summary>
    public bool MayWrite => !replay.IsPending && learner.AppliedThrough >= replica.AppliedSlot;

    /// <summary>Restores the newest snapshot. Returns its slot, or 0 if there is none.</summary>
    public ulong Start(Effects effects)
    {
        SnapshotStore.WarmUp(replica.FreezeWithHistory);
        if (!atStop.TryStart(learner, effects))
            keeper.Start(effects);
        atStop.OnRestored();
        repair.OnLoaded(learner.DurableThrough);
        store.Notices.ForgetFailedWrite();
        return replica.AppliedSlot;
    }

    /// <summary>Call this after each step of the learner, before its effects are carried out.</summary>
    public void OnStep(Effects effects)
    {
        if (!MayWrite)
            return;
        if (isPostponed)
            effects.Tell(new SnapshotWanted(learner.AppliedThrough));
        isPostponed = false;
        compaction.OnStep(effects);
    }

    /// <summary>Saves a checked replica at an orderly stop, unless it differs from others.</summary>
    public void OnOrderlyStop(TimeSpan within)
    {
        if (!differing.IsUnsettled)
            atStop.Write(within);
    }

    /// <summary>Restarts the learner if another try may read a snapshot. Otherwise, reports the damage to its supervisor.</summary>
    public void RestartOrReportDamage()
    {
        if (store.MayBeIntact)
        {
            logger.Warning("Group {0}: no snapshot could be read. The learner restarts and tries again.", log.Group.Group);
            context.Stop(context.Self);
            return;
        }
        context.Parent.Tell(new Damaged(
            $"The snapshot {store.Unreadable} of group {log.Group.Group} is damaged. There is no other, and the log entries that it covers "
            + $"were deleted. {StorageFault.WayBack("that file")}"));
    }

    /// <summary>Handles a message about snapshots, and ignores any other.</summary>
    public void Handle(object message, Effects effects)
    {
        switch (message)
        {
            case SnapshotDamaged found when repair.OnDamaged(found, learner.AppliedThrough) && !log.Memory.IsCompacting:
            case TakeSnapshot when repair.IsDue(learner.AppliedThrough) && !log.Memory.IsCompacting:
                effects.Tell(new SnapshotWanted(learner.AppliedThrough));
                break;
            case TakeSnapshot when learner.AppliedThrough > log.Board.SnapshotSlot && !log.Memory.IsCompacting:
                learner.WantSnapshot(effects);
                break;
            case SnapshotWritten { Mistake: { } mistake } failed:
                OnFailed(failed.Slot, mistake);
                break;
            case SnapshotWritten written:
                OnWritten(written, effects);
                break;
        }
    }

    /// <summary>Carries out an effect about snapshots, and ignores any other.</summary>
    public void On(Effect.Told told)
    {
        if (told is SnapshotWanted && !MayWrite)
        {
            isPostponed = true;
            return;
        }
        if (told is SnapshotWanted)
        {
            if (!log.Memory.IsCompacting)
                atStop.OnOrdinaryBegun();
            beganAt = log.Group.Node.Platform.Time.GetTimestamp();
            compaction.OnSnapshotWanted();
        }
        keeper.On(told);
    }

    /// <inheritdoc cref="SnapshotKeeper.Install"/>
    public bool Install(Effects effects)
    {
        if (!keeper.Install(effects))
            return false;
        OnDurable(replica.AppliedSlot);
        // The replica's own state is replaced, even if it was newer.
        atStop.DeleteThrough(ulong.MaxValue);
        atStop.OnRestored();
        return true;
    }

    private void Serve(NodeId to, SnapshotChunk chunk)
    {
        compaction.OnServed(to, chunk.Slot);
        log.Group.Send(to, "", chunk);
    }

    private void OnWritten(SnapshotWritten written, Effects effects)
    {
        compaction.OnSnapshotEnded(failure: null);
        log.Board.Reported.Counts.Snapshots.Add();
        log.Board.Reported.Counts.SnapshotBytes.Add(written.Bytes);
        OnDurable(Math.Max(written.Slot, log.Board.SnapshotSlot));
        atStop.OnOrdinaryWritten();
        atStop.DeleteThrough(written.Slot);
        differing.OnOwnSnapshot(written.Slot);
        keeper.OnWritten(written.Slot, written.Bytes, effects);
    }

    private void OnFailed(ulong slot, Exception mistake)
    {
        compaction.OnSnapshotEnded(mistake);
        log.Board.Reported.Counts.SnapshotFailures.Add();
        keeper.OnFailed();
        store.Notices.OnWriteFailed(slot, mistake);
        var ticks = PauseFactor * log.Group.Node.Platform.Time.GetElapsedTime(beganAt).Ticks;
        var pause = TimeSpan.FromTicks(Math.Clamp(ticks, MinPause.Ticks, MaxPause.Ticks));
        timers.StartSingleTimer(nameof(TakeSnapshot), new TakeSnapshot(), pause);
    }

    private void OnDurable(ulong slot)
    {
        repair.OnDurable(slot);
        store.Notices.ForgetFailedWrite();
        timers.Cancel(nameof(TakeSnapshot));
    }
}
