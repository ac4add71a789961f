using Paxos.Protocol;

namespace Paxos.Verification.Simulation;

/// <summary>The links between the nodes. Each direction can be cut separately.</summary>
internal sealed class SimulatedNetwork(SimulationOptions options, Random random)
{
    private readonly HashSet<(NodeId From, NodeId To)> cuts = [];

    public bool IsBad { get; set; } = true;

    // Selects nodes that are cut off from all others.
    public Func<NodeId, bool>? Unreachable { get; set; }

    public bool IsCut(NodeId from, NodeId to) => cuts.Contains((from, to)) || (Unreachable is { } gone && (gone(from) || gone(to)));

    public void Cut(NodeId from, NodeId to) => cuts.Add((from, to));

    public void CutBoth(NodeId one, NodeId other)
    {
        Cut(one, other);
        Cut(other, one);
    }

    public void Heal() => cuts.Clear();

    /// <summary>The delay in microseconds of each copy that arrives: none, one or two.</summary>
    public IEnumerable<long> Arrivals(NodeId from, NodeId to, bool mayBeDoubled)
    {
        if (IsCut(from, to) || Happens(options.Loss))
            yield break;
        yield return Delay();
        if (mayBeDoubled && Happens(options.Duplication))
            yield return Delay();
    }

    private long Delay() => Happens(options.Straggling) ? random.Next(500, 200_000) : random.Next(200, 2_000);

    private bool Happens(double probability) => IsBad && random.NextDouble() < probability;
}
