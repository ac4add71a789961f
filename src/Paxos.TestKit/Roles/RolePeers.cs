using System.Collections.Immutable;
using Akka.Actor;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.TestKit.Roles;

/// <param name="Sender">The sender of the peer's messages.</param>
/// <param name="Receiver">Gets the messages for the peer.</param>
internal sealed record RolePeer(NodeId Id, IActorRef Sender, IActorRef Receiver, bool IsVoter)
{
    /// <summary>If it is set, it gets the messages instead of <see cref="Receiver"/>.</summary>
    public WaitingMessages? Waiting { get; init; }
}

/// <summary>The peers of one <see cref="RoleHarness"/>, and its transport to them.</summary>
internal sealed class RolePeers : ISimulatedTransport
{
    private ImmutableList<RolePeer> all = [];
    private IActorRef own = ActorRefs.Nobody;

    /// <summary>Completes when the role sends a message. The role's host replaces it at each start.</summary>
    public TaskCompletionSource FirstSent { get; set; } = new();

    public void Add(RolePeer peer) => ImmutableInterlocked.Update(ref all, peers => peers.Add(peer));

    public bool Contains(NodeId id) => all.Exists(peer => peer.Id == id);

    public NodeId? IdOf(IActorRef sender) => all.Find(peer => peer.Sender.Equals(sender))?.Id;

    public WaitingMessages? WaitingFor(IActorRef other) => all.Find(peer => peer.Sender.Equals(other))?.Waiting;

    public Configuration ConfigurationOf(Member self, bool isAcceptor)
    {
        var byVote = all.ToLookup(peer => peer.IsVoter, peer => new Member(peer.Id, new Incarnation(1)));
        // A configuration needs a voter, even if no acceptor is connected.
        return isAcceptor || !byVote.Contains(true)
            ? new(Configuration.FirstEpoch, [self, .. byVote[true]], [.. byVote[false]]) { HasStore = true }
            : new(Configuration.FirstEpoch, [.. byVote[true]], [self, .. byVote[false]]) { HasStore = true };
    }

    public void Start(NodeId self, IActorRef endpoint) => own = endpoint;

    public void Send(NodeEnvelope envelope)
    {
        var receiver = all.Find(peer => peer.Id == envelope.To.Id);
        if (receiver?.Waiting is { } waiting)
            waiting.Add(envelope.Message);
        else
            receiver?.Receiver.Tell(envelope.Message, own);
        FirstSent.TrySetResult();
    }

    public string? ProblemAt(string address) => null;

    // The peers have no addresses.
    public void SendTo(string address, NodeEnvelope envelope) { }

    public void Reach(NodeId node, string address, bool isItsWord)
    {
        // This transport finds peers by their names.
    }
}
