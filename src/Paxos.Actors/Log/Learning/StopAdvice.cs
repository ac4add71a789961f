using Paxos.Actors.Storage;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>
/// Tells an operator why a replica has stopped, and what to do. All nodes may print the same advice, so no step may lose data even if the
/// operator follows it on each of them.
/// </summary>
internal static class StopAdvice
{
    private const int MaxCauseCharacters = 500;

    private const string Stopped = "This node no longer serves the group, but still votes.";

    private const string ByHand =
        "Restart stopped nodes by hand, one at a time, because they are not ready, and so block an automatic rollout.";

    private const string AssumedSettings =
        "Another cause is a setting that was changed during the upgrade to log rules 10, or a lost file assumed-settings. "
        + "docs/operations/upgrade.md has the steps for both. ";

    public static string Of(Diverged diverged, LogContext log)
    {
        var others = string.Join(", ", diverged.Others.Select(said => $"{said.Node} {said.Digest:x16}"));
        return $"After slot {diverged.Slot} of group {log.Group.Group} the state machine of this node differs from those of other nodes "
            + $"(digest {diverged.Digest:x16}; {others}), because it is not deterministic, or because its code differs between nodes. "
            + $"{Stopped} First find out which side is right, because the majority may run the faulty code. Keep this node running "
            + $"meanwhile. Then fix the cause on all nodes, and restart the node with its snapshots in place. {ByHand} "
            + (log.HasAssumedSettings ? AssumedSettings : "")
            + "If it still differs, and the majority is right and serves, stop the node, move its snapshots of the group "
            + $"({log.Snapshots.Names}) to another directory, and start it. "
            + "If this node is right, or no majority agrees, stop all nodes, choose the right one to keep its snapshots, move those of the "
            + "others, and start all. "
            + $"If a node then withholds the replay of the fixed release, run 'paxos accept-results {log.Group.Group}'. "
            + "If this release cannot replay the log to the right state, copy the newest snapshot of a node that has that state. "
            + "If it differs even then, the nodes have applied different entries, because a disk has lost acknowledged writes. "
            + "Then keep a copy of this node's data directory, which may hold those writes, and replace the node while a majority serves.";
    }

    public static string OfSecondState(string first, LogContext log) =>
        $"The replica of group {log.Group.Group} has differed from others, and needs their snapshot to go on. It keeps only one state "
        + $"aside, and {first} is still there from an earlier difference. {Stopped} Move that file to another directory, and "
        + "restart the node.";

    public static string OfUnsavedState(Exception cause, LogContext log) =>
        $"The replica of group {log.Group.Group} has differed from others, and cannot keep its own state aside before it takes theirs: "
        + $"{Describe(cause)} {Stopped} Free some space or correct that cause, and restart the node.";

    public static string Of(ReplicaStoppedException stop, LogContext log)
    {
        var (group, slot) = (log.Group.Group, stop.Slot);
        return stop.Reason switch
        {
            StopReason.UndecodableCommand =>
                $"This node cannot decode a command in slot {slot} of group {group}: {Describe(stop.InnerException!)} {Stopped} "
                + $"Start it with a release of the app that decodes the command, and it continues from there. {ByHand} "
                + "Only if no release can decode it, and no node has applied it, start all nodes, also those that are down, with this "
                + $"release and paxos.log.skip-undecodable = [\"{group}:{slot}\"]. That loses the command, and may change the effects of "
                + "later ones.",
            StopReason.VersionUnknown =>
                $"At slot {slot}, group {group} uses version {stop.Version} of its state machine, but the NewestVersion of this node is "
                + $"{log.NewestVersion}. {Stopped} A version that is in force cannot be rolled back. Start the node with a release and a "
                + $"configuration that offer this version, and it continues from there. {ByHand}",
            StopReason.ReplayDiffers =>
                $"Up to slot {slot}, the replay of group {group} gives other results or another state than this node had before. "
                + $"{log.Record!.Cause} {(log.HasAssumedSettings ? AssumedSettings : "")}"
                + "The node withholds its replica, but keeps its log and its vote, and takes the state of a replica "
                + $"that has the earlier results if there is one. To keep those results, start the earlier release again. {ByHand} "
                + $"To replace them with the new ones, run 'paxos accept-results {group}', or stop the node and delete {log.Record.Path}.",
            StopReason.RestoreFailed =>
                $"This node cannot restore an intact snapshot of group {group}: {Describe(stop.InnerException!)} {Stopped} "
                + $"Keep the snapshots, and start the node with a release that reads them. {ByHand}"
                + (log.Snapshots.Beside(SnapshotFiles.AtStop) is [var (_, path), ..]
                    ? $" If you roll back the release that has written {path}, move that file away, and the node replays its log instead."
                    : ""),
            _ =>
                $"At slot {slot} of group {group}, UseVersion({stop.Version}) has failed: {Describe(stop.InnerException!)} {Stopped} "
                + $"Start it with a release of the app that fixes this, and it continues from there. {ByHand}",
        };
    }

    /// <summary>Returns one line. The message of an exception may quote a caller's command.</summary>
    public static string Describe(Exception cause) =>
        $"{cause.GetType()}: {UntrustedText.Printable(cause.Message, MaxCauseCharacters).TrimEnd('.', ' ')}.";
}
