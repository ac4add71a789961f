using System.Diagnostics;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Protocol.Membership;
using static Paxos.Actors.Storage.StorageFault;

namespace Paxos.Actors.Storage;

/// <summary>Words each loss of records, and chooses what the node does. Any thread may use it.</summary>
/// <remarks>
/// Invariant: a node that has lost records takes no part. There are three outcomes. A loss that is found while the journal is opened
/// prevents the start. A node whose data is intact but older is refused, and keeps answering heartbeats. Any other loss fails the node,
/// because its journal may be damaged.
/// </remarks>
internal sealed class LossVerdict(Identity self, OldCopyMark mark)
{
    private const string TakesNoPart = "This node does not know what it promised, so it takes no part.";
    private const string ForgotSince = "The node does not know what it has promised since, so it takes no part.";

    private readonly Lock gate = new();
    private volatile LostRecords? refusedFor;
    private bool isSaved;

    /// <summary>Why the node is refused, or null. The first refusal counts.</summary>
    public string? Refusal => refusedFor is { } lost ? Explain(lost) : null;

    /// <summary>Returns the error that keeps a node from starting, or an offline command from changing its data.</summary>
    public static PaxosConfigurationException NoStart(LostRecords lost, Exception? cause = null) => new(ExplainLocal(lost), cause);

    /// <summary>Returns the sentences that say what is lost, without the remedy. It takes only evidence from the node's own data.</summary>
    public static string Describe(LostRecords lost) => Local(lost).Finding;

    /// <summary>Returns the final state of a node whose actors run, and its reason. After a refusal, call <see cref="Save"/>.</summary>
    /// <param name="isAudited">False while the roles wait for the first audit of the journal's ends.</param>
    public (NodeState State, string Reason) Judge(LostRecords lost, bool isAudited = true)
    {
        var isOlderCopy = lost.Evidence is Evidence.PeerCount or Evidence.PeerCursor or Evidence.PeerGenesis or Evidence.OldCopyMark
            || (lost.Evidence is Evidence.RoleEnd && !isAudited);
        if (!isOlderCopy)
            return (NodeState.Failed, Explain(lost));
        // One heartbeat can show that both the journal and the store are old. Two actors report that, in either order.
        return (NodeState.Refused, Explain(Interlocked.CompareExchange(ref refusedFor, lost, null) ?? lost));
    }

    /// <summary>
    /// Makes a refusal by a peer outlast restarts, because the peer may be down then, or may have forgotten its evidence.
    /// </summary>
    /// <exception cref="IOException">The disk has failed. The next call tries again.</exception>
    public void Save()
    {
        lock (gate)
        {
            if (isSaved || refusedFor is not { Most: { } most } lost)
                return;
            // This data may have grown since the start. It must not pass the next check.
            var needed = Math.Max(lost.Expected, most + 1);
            mark.Write(events: lost.Evidence == Evidence.PeerCount ? needed : 0, rows: lost.Evidence == Evidence.PeerCursor ? needed : 0);
            isSaved = true;
        }
    }

    /// <summary>Repeats the refusal of an earlier process, or lifts it if the newest data is back. No role may run yet.</summary>
    /// <param name="events">The number of events in the journal.</param>
    public void Recall(ulong events)
    {
        if (refusedFor is null && mark.CheckOrDelete(events) is { } lost)
            Judge(lost);
    }

    /// <summary>Returns the finding, its consequence and the remedy.</summary>
    public string Explain(LostRecords lost) => lost.Evidence switch
    {
        Evidence.PeerCount =>
            $"Node {lost.Witness} knows that the journal of this node ({RefusalText.Name(self.Member)}) had {lost.Expected} events, but it "
            + $"has {lost.Found}. The data directory is an older copy, or another copy of it is in use elsewhere. {ForgotSince} "
            + $"Start it with its newest data directory, and in one place only. {RefusalText.IfItIsLost}",
        Evidence.PeerCursor =>
            $"Node {lost.Witness} has copied the decisions of this node ({RefusalText.Name(self.Member)}) up to row {lost.Expected}, but "
            + $"they end with row {lost.Found}. The data directory is an older copy, for example from a snapshot of a VM or a volume. "
            + $"{ForgotSince} Start it with its newest data directory. {RefusalText.IfItIsLost}",
        Evidence.PeerGenesis =>
            $"Node {lost.Subject} knows that this node ({RefusalText.Name(self.Member)}) was there when the cluster was formed, but its "
            + $"journal does not say so. The data directory is an older copy, or its journal was exchanged. {ForgotSince} "
            + $"Start it with its newest data directory. {RefusalText.IfItIsLost}",
        Evidence.OldCopyMark =>
            $"This node ({RefusalText.Name(self.Member)}) was refused as an older copy, and {lost.Subject} (file {lost.Place}). The node "
            + "does not know what it has promised, so it takes no part. Start it with its newest data directory and database. "
            + $"{RefusalText.IfItIsLost} If no majority can come back, 'paxos recover' begins a new cluster from the newest data that is "
            + "left.",
        _ => ExplainLocal(lost),
    };

    private static string ExplainLocal(LostRecords lost)
    {
        var (finding, advice) = Local(lost);
        return $"{finding} {advice}";
    }

    private static (string Finding, string Advice) Local(LostRecords lost) => lost.Evidence switch
    {
        Evidence.Segments => (
            $"The journal {lost.Place} is damaged: {lost.Subject}.",
            $"Without it, this node does not know what it promised, so it takes no part. {WayBack("that directory")}"),
        Evidence.SqliteEnd => (
            $"The journal {lost.Place} is damaged, or is an older copy: it ends with row {lost.Found}, but it was durable up to row "
            + $"{lost.Expected}.",
            $"{TakesNoPart} {WayBack("the journal")}"),
        Evidence.RoleEnd => (
            $"The journal {lost.Place} has lost records of this node. It was emptied, exchanged, or replaced by an older copy: it lacks "
            + $"record {lost.Expected} of {lost.Subject}.",
            $"{TakesNoPart} {WayBackToDatabase}"),
        Evidence.FailedWrite => (
            $"The journal {lost.Place} has lost the last records of {lost.Subject}, although it had confirmed them.",
            $"The node does not know what it promised. {WayBack("the journal")}"),
        Evidence.OwnCount => (
            $"The journal {lost.Place} has lost records of this node. It was emptied, or replaced by an older copy.",
            $"So this node does not know what it promised, and takes no part. {WayBackToDatabase}"),
        Evidence.NoRecords => (
            $"The journal {lost.Place} has lost records of this node. It was emptied, or is that of another node.",
            $"So this node does not know what it promised, and takes no part. {WayBackToDatabase}"),
        Evidence.NewerFile => (
            $"The newest records of this node are in {lost.Subject}, but its settings name the journal {lost.Place}.",
            $"Run {MoveCommand(Path.GetDirectoryName(lost.Subject)!, "database")} with these settings, and start the node again. After a "
            + "restore or a recovery, first let the settings name an empty database."),
        Evidence.NewerJournal => (
            $"The newest records of this node are not in {lost.Place}, but in the journal that it has used last.",
            "Start it with those settings. To leave a database, run "
            + $"{MoveCommand(Path.GetDirectoryName(lost.Place)!, "sqlite")} with them."),
        Evidence.NewerSegments => (
            $"The journal {lost.Place} does not refer to {lost.Subject}, which has newer records or damaged ones. The file may be a copy "
            + "from before 'paxos journal move'.",
            WayBack("that file")),
        Evidence.LeftDatabase => (
            $"The journal was moved to {lost.Place}, which is missing or damaged. The rows in the database are an older copy.",
            WayBack("that file")),
        Evidence.StoreMark => (
            $"The file {lost.Place} is damaged: it ends with row {lost.Found}, but was durable up to row {lost.Expected}. It may be an "
            + "older copy.",
            WithoutStore(lost.Place)),
        _ => throw new UnreachableException($"Only a running node has the evidence {lost.Evidence}."),
    };
}
