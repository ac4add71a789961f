using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Tells the endpoint each change of the node's state and of its members, and warns the operator.</summary>
internal sealed class FormationAnnouncer(
    NodeContext node, Formation formation, OwnAddressCheck ownAddress, FormationReport report, IActorRef endpoint, ILoggingAdapter log)
{
    private readonly SortedDictionary<NodeId, string> conflicts = [];

    // Members that came back with a conflict. An earlier process of theirs may have been admitted.
    private readonly HashSet<Member> ignored = [];
    private Formed? told;
    private Membership? membership;

    private Notices Notices => node.Board.Reported.Notices;

    private PeerBoard Peers => node.Board.Peers;

    private StoreWitness Witness => node.Board.Decisions.Witness;

    /// <param name="conflict">How the peer's settings contradict this node's, or null if they agree.</param>
    public void OnSettingsCompared(Member peer, string? conflict)
    {
        if (conflict is null)
        {
            conflicts.Remove(peer.Id);
            ignored.Remove(peer);
            return;
        }
        conflicts[peer.Id] = conflict;
        if (peer != node.Self && formation.Listened.Contains(peer) && ignored.Add(peer))
            TellMembership();
        Warn(conflict);
        TellState();
    }

    public void TellMembership()
    {
        if (formation.Current is not { } current)
            return;
        node.Board.Quota.OfVoters.Follow(current, node.Self);
        Peers.MemoryOfVoters.Follow(current, node.Self);
        var listened = formation.Listened.ToList();
        // The learner is about to refuse an older store. Until then, the peer that has revealed it must get no vote.
        var admitted = listened.Where(peer => formation.TakesPartWith(peer) && !ignored.Contains(peer) && Witness.Shortfall is null);
        var now = new Membership(current, formation.Newest!, [.. listened], [.. admitted]);
        if (membership is { } old
            && ReferenceEquals(old.Current, now.Current)
            && ReferenceEquals(old.Newest, now.Newest)
            && old.Listened.SetEquals(now.Listened)
            && old.Admitted.SetEquals(now.Admitted))
            return;
        membership = now;
        endpoint.Tell(now);
    }

    public void TellState()
    {
        var now = formation.State switch
        {
            FormationState.Open => new Formed(NodeState.Running, formation.Genesis, null),
            FormationState.Refused => new Formed(NodeState.Refused, null, formation.Reason),
            _ when ownAddress.IsTaken => new Formed(NodeState.Forming, null, report.AddressTaken),
            _ when formation.WaitsToBeAdded && conflicts.Count > 0 =>
                new Formed(NodeState.Forming, null, string.Join(' ', conflicts.Values.Distinct())),
            _ => new Formed(NodeState.Forming, null, string.Join(' ', (string[])[report.WhyForming(), .. conflicts.Values.Distinct()])),
        };
        if (now == told)
            return;
        told = now;
        if (formation.Difference is { } difference && !node.Settings.IsSingleNode)
            Notices.Raise(NoticeTopic.Rollout, new Notice(difference) { IsInStatus = false }, log);
        endpoint.Tell(now);
    }

    /// <summary>Warns of a heartbeat. The warning is logged once, and is in the status while such heartbeats keep arriving.</summary>
    public void Warn(string warning, NoticeTopic topic = NoticeTopic.DroppedMessages) =>
        Notices.Raise(topic, Notice.OfMessage(warning) with { HoldsWhile = () => !IsReported(warning) }, log);

    // The report names a node of another cluster with the same text.
    private bool IsReported(string warning) => Notices.InStatus(NoticeTopic.Peers).Contains(warning);
}
