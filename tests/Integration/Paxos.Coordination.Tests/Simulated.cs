using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>Makes simulated clusters whose nodes use <see cref="SpecJournal.Default"/>.</summary>
internal static class Simulated
{
    /// <summary>All nodes are down.</summary>
    public static SimulatedCluster Create() => SimulatedCluster.Create(settings: SpecJournal.Default);

    public static Task<SimulatedCluster> StartAsync(int nodes = 3, string settings = "") =>
        SimulatedCluster.StartAsync(nodes, $"{SpecJournal.Default}\n{settings}");
}
