namespace Paxos.Samples.Cluster;

/// <summary>
/// The ports of the four nodes. Each node listens at one port, and the others reach it at another one, through the <see cref="Network"/>.
/// </summary>
internal sealed record Ports(int First)
{
    /// <summary>The nodes that vote in Paxos. Node d is a client.</summary>
    public const string Voters = "abc";

    /// <summary>
    /// All nodes, in the order of their addresses. On each side of a split, the node with the lowest address decides. Node d is the first,
    /// so that a client of Paxos decides too.
    /// </summary>
    public const string Nodes = "dabc";

    public int Public(char node) => First + Nodes.IndexOf(node);

    public int Own(char node) => First + Nodes.Length + Nodes.IndexOf(node);

    public char NodeAt(int publicPort) => Nodes[publicPort - First];
}
