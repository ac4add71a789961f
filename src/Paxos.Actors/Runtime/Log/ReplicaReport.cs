using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.State;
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
    private ulong rulesOfNotice;
    private Exception? lastLogged;

    // The log of this node begins after this slot, which the replica has not reached, and no snapshot has arrived since this time.
    private (ulong Through, long SinceMs)? gap;

    public ReplicaReport(LogContext log, Replica replica, ILoggingAdapter logger)
    {
        (this.log, this.replica, this.logger) = (log, replica, logger);
        Notices = new ReplicaNotices();
    }

    private ReplicaNotices Notices { get => log.Board.Reported.Notices; set => log.Board.Reported.Notices = value; }

    private GroupId Group => log.Group.Group;

    private NodeId Self => log.Group.Node.Self.Id;

    /// <summary>Call this after each step of the learner, before its client hears of the step.</summary>
    public void OnStep()
    {
        // After a restart, the node applies old entries again, so the first number is no news.
        if (log.Board.Rules is > 0 and var before && replica.Rules > before)
            logger.Info("Group {0} uses log rules {1} from now on. Older versions can no longer take part.", Group, replica.Rules);
        if (replica.Version > log.Board.Version)
            logger.Info("Group {0} uses version {1} of its state machine. Older releases can no longer serve it.", Group, replica.Version);
        log.Board.PublishRules(replica.Rules, Math.Max(log.Board.Version, replica.Version));
        if (!ReferenceEquals(settings, replica.Settings) || rulesOfNotice != replica.Rules)
            OnSettings();
        if (Notices.OtherSettings is { } waiting && replica.Rules < LogRules.SettingsAreReplicated && HasCaughtUp)
            WarnOnce("settings", waiting);
        if (replica.HashFailure is { } failure)
            WarnOnce("hash", $"Group {Group}: StateHash has thrown an exception, so this state is not compared.", failure);
        if (gap?.Through <= replica.AppliedSlot)
            OnSnapshotArrives();
    }

    public void On(Disagreement disagreement)
    {
        var notice = disagreement.Nodes.Count == 0 ? null : Describe(disagreement);
        Notices = disagreement.IsOnlyInState ? Notices with { OtherState = notice } : Notices with { OtherResults = notice };
        if (notice is not null)
        {
            logger.Log(disagreement.IsOnlyInState ? LogLevel.WarningLevel : LogLevel.ErrorLevel, cause: null, "{0}", notice);
            LogFailures();
        }
        else if (!Notices.Differs)
        {
            logger.Info("Group {0}: no member's replica is known to differ from this one any more.", Group);
        }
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
        Notices = Notices with { ChangedByRestore = notice };
        logger.Error("{0}", notice);
    }

    public void OnDiverged()
    {
        Notices = Notices with { HasDiverged = true };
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
        if (Notices.NoSnapshot is not null)
            Notices = Notices with { NoSnapshot = null };
    }

    /// <summary>The learner repeats a request that nobody has answered.</summary>
    public void OnRetry()
    {
        var node = log.Group.Node;
        if (gap is not var (through, sinceMs) || node.Platform.NowMs - sinceMs < node.Settings.OperationTimeout.TotalMilliseconds)
            return;
        if (Notices.NoSnapshot is not null)
            return;
        var notice = $"Group {Group} needs a snapshot of slot {through} or later. Node {Self} has none, and no other node sends one. "
            + "Start a node that has one and can serve the group, or put back the snapshots that were moved away.";
        Notices = Notices with { NoSnapshot = notice };
        logger.Error("{0}", notice);
    }

    // During a replay, the rules of old entries say nothing about those in force.
    private bool HasCaughtUp => log.Board.State.Leader != default && log.Board.WhyNotReady(Self) is null;

    private void WarnOnce(string subject, string warning, Exception? cause = null) => log.Group.Node.Board.Reported.Notices.Raise(
        NoticeTopic.Replicas, new Notice($"{Group}/{subject}", warning) { IsInStatus = false, Cause = cause }, logger);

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
        (settings, rulesOfNotice) = (replica.Settings, replica.Rules);
        var reason = replica.Rules >= LogRules.SettingsAreReplicated
            ? "The values of the leader are in force, so use the same on all nodes."
            : $"The change waits until the cluster uses log rules {LogRules.SettingsAreReplicated}.";
        Notices = Notices with
        {
            OtherSettings = SettingChanges.Of(log.OwnSettings, settings, log) is { } own ? $"Node {Self} has {own}. {reason}" : null,
        };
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
