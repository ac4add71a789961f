using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Sends heartbeats to the known peers, and probes the addresses at which further members may be.</summary>
internal sealed class HeartbeatSender(
    NodeContext node, Formation formation, HeartbeatFacts facts, PeerAddresses whereabouts, RecentSenders senders, PeerSearch search)
{
    private PeerBoard Peers => node.Board.Peers;

    private ulong Events => node.Journal.Events.Current;

    /// <param name="receiver">Gets the results of discovery.</param>
    public void SendRound(IActorRef receiver)
    {
        whereabouts.Search(formation.Peers, formation.Newest);
        SayHello();
        Probe(receiver);
    }

    public void AskToRejoin(RejoinWatch rejoin)
    {
        foreach (var (peer, address) in rejoin.Asked)
        {
            var question = facts.HeartbeatFor(peer, formation.Introduce(peer, Events)) with { WantsAnswer = true };
            // A second spelling of an address would open a second connection.
            var isReached = Peers.LastOf(peer)?.Address == address && question.SentTo is not "";
            SayAt(isReached ? question.SentTo : address, peer, question);
        }
    }

    private void SayHello()
    {
        // Removed nodes, and nodes that want to join, get heartbeats only while they send some.
        var others = Peers.Strangers;
        foreach (var peer in formation.Peers.Union(others))
        {
            if (!formation.IsLetGo(peer) || others.Contains(peer))
            {
                if (formation.HelloTo(peer, Events) is { } hello)
                    Say(peer, hello, wantsAnswer: formation is { Search: not null, State: FormationState.Forming });
            }
        }
    }

    public void Say(NodeId peer, Hello hello, bool wantsAnswer = false) =>
        node.Transport.Send(Envelope(peer, facts.HeartbeatFor(peer, hello) with { WantsAnswer = wantsAnswer }));

    public void SayAt(string address, NodeId peer, Heartbeat heartbeat) =>
        node.Transport.SendTo(address, Envelope(peer, heartbeat with { SentTo = address }));

    private NodeEnvelope Envelope(NodeId peer, Heartbeat heartbeat) =>
        new(node.Settings.Cluster, GroupId.Default, 0, node.Self, new Member(peer, default), "", heartbeat);

    private void Probe(IActorRef receiver)
    {
        if (formation.HelloTo(node.Self.Id, Events) is not { } hello)
            return;
        // A node with a quorum need not search, because the others look for it.
        var isLost = formation.State != FormationState.Open || !formation.Newest!.HasQuorum(senders.Contains);
        var known = formation.Peers.Select(peer => Peers.RecentOf(peer)?.Address).OfType<string>().Append(node.Settings.Self.Address);
        // The heartbeats for a silent peer visit its addresses in turn, which is too slow for a founder that has returned empty.
        var founders = node.Settings.Members.Values
            .Where(founder => formation is { Search: not null, State: FormationState.Open } && founder.Address is not "")
            .Where(founder => founder.Id != node.Self.Id && !senders.HasOneAt(founder.Address) && !Peers.HasRecentHeartbeat(founder.Id))
            .Where(founder => whereabouts.AddressOf(founder.Id) != founder.Address)
            .Select(founder => founder.Address);
        foreach (var address in search.OnBeat(isLost, receiver).Concat(founders).Except(known, StringComparer.OrdinalIgnoreCase))
        {
            var probe = facts.HeartbeatFor(node.Self.Id, hello) with { IsProbe = true, WantsAnswer = true, OpenEpoch = 0 };
            SayAt(address, node.Self.Id, probe);
        }
    }
}
