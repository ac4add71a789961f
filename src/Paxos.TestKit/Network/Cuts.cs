using Paxos.Protocol;

namespace Paxos.TestKit.Network;

/// <summary>The directions in which nodes are cut off from each other. Not thread-safe.</summary>
internal sealed class Cuts
{
    private readonly HashSet<(NodeId From, NodeId To)> oneWay = [];
    private readonly HashSet<NodeId> alone = [];

    /// <summary>Returns the nodes that cannot reach some other node. Reads them only when it is enumerated.</summary>
    public IEnumerable<string> Senders() =>
        alone.Union(oneWay.Select(cut => cut.From)).Select(node => node.ToString()).Order(StringComparer.Ordinal);

    public void Add(NodeId from, NodeId to) => oneWay.Add((from, to));

    /// <summary>Cuts the node off from all others, including nodes that join later.</summary>
    public void Isolate(NodeId node) => alone.Add(node);

    public void Clear()
    {
        oneWay.Clear();
        alone.Clear();
    }

    public void Clear(NodeId node)
    {
        alone.Remove(node);
        oneWay.RemoveWhere(cut => cut.From == node || cut.To == node);
    }

    public bool Stop(NodeId from, NodeId to) =>
        from != to && (alone.Contains(from) || alone.Contains(to) || oneWay.Contains((from, to)));
}
