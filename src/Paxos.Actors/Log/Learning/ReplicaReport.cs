using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Logs and publishes the rules, settings and version of a replica, and how it differs from the others.</summary>
internal sealed class ReplicaReport
{
    private readonly LogContext log;
    private readonly Replica replica;
    private readonly ILoggingAdapter logger;
    private ReplicatedSettings? settings;
    private Exception? lastLogged;
    private bool hasHashFailed;
    private (bool InResults, bool InState, bool FromMajority) differs;

    // The log of this node begins after this slot, which the replica has not reached, and no snapshot has arrived since this time.
    private (ulong Through, long SinceMs)? gap;

    public ReplicaReport(LogContext log, Replica replica, ILoggingAdapter logger)
    {
        (this.log, this.replica, this.logger) = (log, replica, logger);
        // The notices of an earlier replica say nothing about this one.
        (log.Board.Reported.Differs, log.Board.Reported.IsChangedByRestore) = (false, false);
        foreach (var subject in Enum.GetValues<Subject>())
            Clear(subject);
    }

    private enum Subject
    {
        OtherResults,
        OtherState,
        OtherSettings,
        NoSnapshot,
        ChangedByRestore,
        NoHash,
    }

    private Notices Notices => log.Group.Node.Board.Reported.Notices;

    private GroupId Group => log.Group.Group;

    private NodeId Self => log.Group.Node.Self.Id;

    /// <summary>Call this after each step of the learner, before its client hears of the step.</summary>
    public void OnStep()
    {
        // After a restart, the node applies old entries again, so the first number is no news.
        if (log.Board.Rules is > 0 and var before && replica.Rules > before)
            logger.Info("Group {0} uses log rules {1} from now on. Older versions can no longer take part.", Group, replica.Rules);
        if (replica.Version > log.Board.Version)
        {
            log.OnVersion?.Invoke(replica.Version);
            logger.Info("Group {0} uses version {1} of its state machine. Older releases can no longer serve it.", Group, replica.Version);
        }
        log.Board.PublishRules(replica.Rules, Math.Max(log.Board.Version, replica.Version));
        if (!ReferenceEquals(settings, replica.Settings))
            OnSettings();
        if (!hasHashFailed && replica.HashFailure is { } failure)
            OnHashFailed(failure);
        if (gap?.Through <= replica.AppliedSlot)
            OnSnapshotArrives();
    }

    public void On(Disagreement disagreement)
    {
        var (subject, isRaised) = (disagreement.IsOnlyInState ? Subject.OtherState : Subject.OtherResults, disagreement.Nodes.Count > 0);
        differs = disagreement.IsOnlyInState ? differs with { InState = isRaised } : differs with { InResults = isRaised };
        log.Board.Reported.Differs = differs != default;
        if (isRaised)
        {
            // Each disagreement is logged, because it names other members than the last one.
            var text = Describe(disagreement);
            Raise(subject, new Notice(text) { Level = null });
            logger.Log(disagreement.IsOnlyInState ? LogLevel.WarningLevel : LogLevel.ErrorLevel, cause: null, "{0}", text);
            LogFailures();
            return;
        }
        Clear(subject);
        if (differs == default)
            logger.Info("Group {0}: no member's replica is known to differ from this one any more.", Group);
    }

    /// <summary>Call this after a restore, before the next entry. The replica goes on, because a release may change the hash.</summary>
    public void OnRestored()
    {
        if (!replica.RestoreChangedHash)
            return;
        var notice = $"In group {Group}, node {Self} has restored the snapshot of slot {replica.AppliedSlot}, and the state has another "
            + "hash than before. Unless this release computes StateHash differently, Freeze or Restore has lost data, so restart no other "
            + "node, and stop sending commands to this state machine before the log is compacted. "
            + $"{KeepSnapshot()} See docs/guide/changes.md.";
        log.Board.Reported.IsChangedByRestore = true;
        Clear(Subject.ChangedByRestore);
        Raise(Subject.ChangedByRestore, new Notice(notice) { Level = LogLevel.ErrorLevel, AlertsFor = TimeSpan.FromDays(1) });
    }

    public void OnDiverged()
    {
        log.Board.Reported.Differs = differs.FromMajority = true;
        LogFailures();
    }

    public void On(CommandSkipped skipped) => logger.Warning(
        "Group {0}: a command in slot {1} is lost, because paxos.log.skip-undecodable skips it. {2}",
        Group, skipped.Slot, StopAdvice.Describe(skipped.Cause));

    /// <summary>The log of this node has been compacted up to this slot.</summary>
    public void OnOwnLogTrimmed(ulong through)
    {
        if (through > replica.AppliedSlot)
            gap ??= (through, log.Group.Node.Platform.NowMs);
    }

    public void OnSnapshotArrives()
    {
        gap = null;
        Clear(Subject.NoSnapshot);
    }

    /// <summary>The learner repeats a request that nobody has answered.</summary>
    public void OnRetry()
    {
        var node = log.Group.Node;
        if (gap is not var (through, sinceMs) || node.Platform.NowMs - sinceMs < node.Settings.OperationTimeout.TotalMilliseconds)
            return;
        var notice = $"Group {Group} needs a snapshot of slot {through} or later. Node {Self} has none, and no other node sends one. "
            + "Start a node that has one and can serve the group, or put back the snapshots that were moved away.";
        Raise(Subject.NoSnapshot, new Notice(notice) { Level = LogLevel.ErrorLevel });
    }

    private static NoticeTopic TopicOf(Subject subject) => subject == Subject.OtherSettings ? NoticeTopic.Rollout : NoticeTopic.Replicas;

    private void Raise(Subject subject, Notice notice) => Notices.Raise(TopicOf(subject), notice with { Key = KeyOf(subject) }, logger);

    private void Clear(Subject subject) => Notices.Clear(TopicOf(subject), KeyOf(subject), logger);

    private string KeyOf(Subject subject) => $"{Group}/{subject}";

    private void OnHashFailed(Exception failure)
    {
        hasHashFailed = true;
        // The hash is optional, so the node is as healthy as one without it.
        var text = $"Group {Group}: StateHash has thrown an exception, so this state is not compared.";
        Raise(Subject.NoHash, new Notice(text) { Cause = failure, IsInStatus = false });
    }

    private string KeepSnapshot()
    {
        try
        {
            var (slot, path) = log.Snapshots.KeepOne(replica.AppliedSlot);
            return slot == replica.AppliedSlot
                ? $"The snapshot is kept as {path}."
                : $"Only an earlier such snapshot is kept, as {path}. If you need this one too, copy it before compaction deletes it.";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"Copy the snapshot before compaction deletes it, because the node could not: {e.Message}";
        }
    }

    private void OnSettings()
    {
        if (settings is not null && SettingChanges.Of(replica.Settings, settings, log) is { } change)
            logger.Info("After slot {0}, group {1} uses {2}.", replica.AppliedSlot, Group, change);
        settings = replica.Settings;
        if (SettingChanges.Of(log.OwnSettings, settings, log) is not { } own)
        {
            Clear(Subject.OtherSettings);
            return;
        }
        var text = $"Node {Self} has {own}. The values of the leader are in force, so use the same on all nodes.";
        // A replica that is behind has the settings of old entries.
        Raise(Subject.OtherSettings, new Notice(text) { Level = null, HoldsWhile = () => log.Board.WhyNotReady(Self) is null });
    }

    private string Describe(Disagreement disagreement)
    {
        var others = string.Join(", ", disagreement.Nodes.Select(other => $"{other.Node} (after slot {other.Slot})"));
        return disagreement.IsOnlyInState
            ? $"In group {Group}, the state of node {Self} has another hash than that of {others}, although their results were the same. "
                + "The state machine or its StateHash is not deterministic, so queries may differ between nodes. All nodes keep serving. "
                + "A fixed release does not remove the difference from the snapshots, see docs/guide/changes.md."
            : $"In group {Group}, the replica of node {Self} differs from that of {others}. They have "
                + "applied different entries, or their state machine is not deterministic. A replica that differs from a majority stops "
                + "serving and says what to do. If no replica has stopped, start the voters that are down.";
    }

    // An exception that only some nodes have thrown is the most common cause of a difference.
    private void LogFailures()
    {
        if (replica.Failures.Count == 0 || replica.Failures.Last().Cause == lastLogged)
            return;
        lastLogged = replica.Failures.Last().Cause;
        logger.Warning(
            "Group {0}: compare the last exceptions of its state machine with those of the other nodes. {1}",
            Group,
            string.Join(' ', replica.Failures.Select(failure => $"Slot {failure.Slot}: {StopAdvice.Describe(failure.Cause)}")));
    }
}
