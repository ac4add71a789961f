using Paxos.Protocol;

namespace Paxos.Verification.Simulation;

/// <summary>
/// The ways in which links fail. The partial partitions come from OmniPaxos (EuroSys 2023, section 2), and the bridge from openraft #2080.
/// </summary>
internal enum PartitionShape
{
    /// <summary>Two sides that do not hear each other.</summary>
    Split,

    Isolated,

    /// <summary>One node hears all others, but is not heard.</summary>
    Mute,

    /// <summary>One node is heard by all others, but hears none.</summary>
    Deaf,

    /// <summary>All nodes, including the leader, hear only one hub.</summary>
    QuorumLoss,

    /// <summary>Like <see cref="QuorumLoss"/>, but the leader does not hear the hub.</summary>
    Constrained,

    /// <summary>Each node hears only its neighbours in a chain.</summary>
    Chained,

    /// <summary>Two sides that do not hear each other, and one node that hears both.</summary>
    Bridge,
}

internal static class Partitions
{
    /// <param name="leader">The node that the partition hurts, usually the leader.</param>
    public static void Apply(SimulatedNetwork network, PartitionShape shape, IReadOnlyList<NodeId> nodes, NodeId leader, Random random)
    {
        network.Heal();
        var others = nodes.Where(node => node != leader).OrderBy(_ => random.Next()).ToList();
        switch (shape)
        {
            case PartitionShape.Split:
                var side = random.Next(1, nodes.Count);
                var shuffled = nodes.OrderBy(_ => random.Next()).ToList();
                CutBetween(network, shuffled[..side], shuffled[side..]);
                break;
            case PartitionShape.Isolated:
                CutBetween(network, [leader], others);
                break;
            case PartitionShape.Mute:
                others.ForEach(node => network.Cut(leader, node));
                break;
            case PartitionShape.Deaf:
                others.ForEach(node => network.Cut(node, leader));
                break;
            case PartitionShape.QuorumLoss:
                CutAmong(network, [leader, .. others.Skip(1)]);
                break;
            case PartitionShape.Constrained:
                CutAmong(network, [leader, .. others.Skip(1)]);
                CutBetween(network, [leader], [.. others.Take(1)]);
                break;
            case PartitionShape.Chained:
                List<NodeId> chain = [leader, .. others];
                for (var i = 0; i < chain.Count; i++)
                {
                    for (var j = i + 2; j < chain.Count; j++)
                        network.CutBoth(chain[i], chain[j]);
                }
                break;
            case PartitionShape.Bridge:
                List<NodeId> both = [leader, .. others.Skip(1)];
                CutBetween(network, both[..((both.Count + 1) / 2)], both[((both.Count + 1) / 2)..]);
                break;
        }
    }

    private static void CutBetween(SimulatedNetwork network, List<NodeId> ones, List<NodeId> others)
    {
        foreach (var one in ones)
            others.ForEach(other => network.CutBoth(one, other));
    }

    private static void CutAmong(SimulatedNetwork network, List<NodeId> nodes)
    {
        foreach (var one in nodes)
            nodes.FindAll(other => other != one).ForEach(other => network.Cut(one, other));
    }
}
