using Paxos.Protocol;

namespace Paxos.TestKit.Network;

/// <summary>The directions in which nodes are cut off from each other. Not thread-safe.</summary>
internal sealed class Cuts
{
    private readonly HashSet<(NodeId From, NodeId To)> oneWay = [];
    private readonly Dictionary<NodeId, (bool Inbound, bool Outbound)> ofNodes = [];

    /// <summary>Returns the nodes that cannot reach some other node. Reads them only when it is enumerated.</summary>
    public IEnumerable<string> Senders() =>
        ofNodes.Where(cut => cut.Value.Outbound).Select(cut => cut.Key)
            .Union(oneWay.Select(cut => cut.From)).Select(node => node.ToString()).Order(StringComparer.Ordinal);

    public void Add(NodeId from, NodeId to) => oneWay.Add((from, to));

    /// <summary>Cuts the node off from all others, including nodes that join later.</summary>
    public void Isolate(NodeId node) => Set(node, inbound: true, outbound: true);

    /// <summary>Cuts or restores each direction between the node and all others.</summary>
    public void Set(NodeId node, bool inbound, bool outbound) => ofNodes[node] = (inbound, outbound);

    public void Clear()
    {
        oneWay.Clear();
        ofNodes.Clear();
    }

    public void Clear(NodeId node)
    {
        ofNodes.Remove(node);
        oneWay.RemoveWhere(cut => cut.From == node || cut.To == node);
    }

    public bool Stop(NodeId from, NodeId to) =>
        from != to && (ofNodes.GetValueOrDefault(from).Outbound || ofNodes.GetValueOrDefault(to).Inbound || oneWay.Contains((from, to)));
}
