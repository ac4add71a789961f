namespace Paxos.Protocol.Membership;

/// <summary>Identifies a node by its cluster, its name and the incarnation of its data directory.</summary>
internal sealed record Identity(string Cluster, NodeId Node, Incarnation Incarnation)
{
    public Member Member => new(Node, Incarnation);
}
