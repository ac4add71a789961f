using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>What the formation remembers of other nodes: their addresses, their processes, and who has answered.</summary>
internal sealed class PeerKnowledge
{
    public PeerKnowledge(NodeContext node, DataDirectory directory, Formation formation)
    {
        Addresses = new PeerAddresses(node, directory.Addresses);
        Senders = new RecentSenders(node, formation);
        Incumbents = new Incumbents(
            node.Self, node.Settings.Self.Address, (int)Math.Ceiling(node.Settings.SilentAfter / node.Settings.HeartbeatInterval));
        Search = new PeerSearch(node, Senders);
        Rejoin = new RejoinWatch(node, directory, formation);
        Shapes = new ShapeOffers(node.Shapes, formation);
    }

    public PeerAddresses Addresses { get; }

    public RecentSenders Senders { get; }

    public Incumbents Incumbents { get; }

    public PeerSearch Search { get; }

    public RejoinWatch Rejoin { get; }

    public ShapeOffers Shapes { get; }
}
