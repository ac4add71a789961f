using Akka.Actor;
using Akka.Event;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Has a learner trim its log early if the logs of the node need too much memory, and keeps the entries for nodes that get a snapshot.
/// </summary>
internal sealed class LogCompaction(LogContext log, Learner learner, ITimerScheduler timers, ILoggingAdapter logger)
{
    private const int MaxPauseSeconds = 16;

    private readonly CatchUpRetention retention = new(log.Settings.Limits.CatchUpBytesOfGroup);
    private ulong keepAfter = ulong.MaxValue;
    private bool hasFailed;
    private int failures;
    private bool isDiskAtFault;
    private bool isBlocked;

    // The log must not keep the entries up to this slot. 0: it may keep all.
    private ulong discardThrough;
    private string discarded = "";

    // A check is due if a snapshot has failed, or if a node that gets one may be gone.
    private TimeSpan? CheckAfter => hasFailed ? TimeSpan.FromSeconds(Math.Min(failures, MaxPauseSeconds))
        : retention.IsActive ? TimeSpan.FromSeconds(MaxPauseSeconds)
        : null;

    private Now Now => log.Group.Node.Now;

    /// <summary>Call this after each step of the learner.</summary>
    public void OnStep(Effects effects)
    {
        ReportBlocked(isDiskAtFault && log.Memory.IsFull);
        if (discardThrough > 0)
            Discard(effects);
        if (!log.Memory.IsLong || log.Memory.IsCompacting || hasFailed)
            return;
        Retain();
        if (!log.Memory.IsLong)
            return;
        if (log.Memory.CompactThrough(learner.TrimmableThrough) is > 0 and var through)
            learner.TrimEarly(through, effects);
        else if (log.Memory.CompactThrough(Math.Min(learner.AppliedThrough, keepAfter)) > 0)
            learner.WantSnapshot(effects);
    }

    /// <summary>Compacts the log through an applied slot, as soon as a snapshot covers it.</summary>
    /// <param name="what">Names the entries in the log.</param>
    public void DiscardThrough(ulong slot, string what) => (discardThrough, discarded) = (slot, what);

    /// <summary>Call this after the effects of a step were carried out, because they may have served a snapshot.</summary>
    public void ScheduleCheck()
    {
        if (CheckAfter is { } delay && !timers.IsTimerActive(CheckRetention.Instance))
            timers.StartSingleTimer(CheckRetention.Instance, CheckRetention.Instance, delay);
    }

    public void Check()
    {
        hasFailed = false;
        Retain();
    }

    public void OnSnapshotWanted()
    {
        retention.OnSnapshot(learner.AppliedThrough, learner.AppliedBytes);
        log.Memory.IsCompacting = true;
    }

    /// <summary>Call this before the learner hears of the snapshot.</summary>
    /// <param name="failure">Null: the snapshot is durable.</param>
    public void OnSnapshotEnded(Exception? failure)
    {
        var isDurable = failure is null;
        // A bug of the state machine fails on all nodes, and must not make them all unready.
        isDiskAtFault = failure is IOException or UnauthorizedAccessException;
        (log.Memory.IsCompacting, hasFailed, failures) = (false, !isDurable, isDurable ? 0 : failures + 1);
        Retain();
    }

    public void OnServed(NodeId node, ulong slot)
    {
        retention.OnServed(node, slot, Now);
        log.ServesSnapshot = true;
    }

    public void OnReached(NodeId node, ulong slot)
    {
        retention.OnReached(node, slot, learner.AppliedThrough, Now);
        if (!retention.IsActive)
            Retain();
    }

    public void Close()
    {
        (log.Memory.OnLong, log.Memory.IsCompacting) = (null, false);
        log.Memory.Pin(0);
        ReportBlocked(false);
    }

    // A failed snapshot keeps the node from voting only when the log has no more room.
    private void ReportBlocked(bool blocks)
    {
        if (blocks == isBlocked)
            return;
        isBlocked = blocks;
        var (health, writer) = (log.Group.Node.Board.Storage, $"snapshots/{log.Group.Group}");
        var trouble = $"The log of group {log.Group.Group} is full, because its snapshots fail. This node does not vote there until a "
            + "snapshot succeeds. The node's log has the cause.";
        if (blocks)
            health.OnWriteFailed(writer, trouble, logger, log.Group.Group);
        else
            health.Forget(writer, logger);
    }

    private void Discard(Effects effects)
    {
        if (learner.TrimmableThrough >= discardThrough)
        {
            learner.TrimEarly(discardThrough, effects);
            logger.Info("Group {0}: a snapshot covers the {1} up to slot {2}.", log.Group.Group, discarded, discardThrough);
            discardThrough = 0;
        }
        else if (learner.DurableThrough < discardThrough && !log.Memory.IsCompacting && !hasFailed)
        {
            learner.WantSnapshot(effects);
        }
    }

    private void Retain()
    {
        learner.KeepAfter = keepAfter = retention.KeepAfter(learner.AppliedThrough, learner.AppliedBytes, Now, log.Memory.RoomToPin);
        log.ServesSnapshot = retention.IsActive;
        log.Memory.Pin(retention.Bytes);
    }

    /// <summary>The learner must call <see cref="Check"/>.</summary>
    public sealed record CheckRetention : INoSerializationVerificationNeeded
    {
        public static readonly CheckRetention Instance = new();
    }
}
