using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.Simulation;

[Trait("Tier", "ci")]
public sealed class HealingSimulationTests
{
    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void Clusters_heal_without_a_violation(string protocol)
    {
        var results = Enumerable.Range(1, 15).Select(seed => LogSimulation.Run(seed, SimulationOptions.DrawWithHealing(seed) with { Protocol = protocol })).ToList();

        Assert.All(results, result => Assert.True(result.Broken is null, $"seed {result.Seed}: {result.Broken}"));
        Assert.All([.. Autoscaler.RareEvents, LogMarks.Replaced], rare => Assert.Contains(results, result => result.Sometimes.GetValueOrDefault(rare) > 0));
    }

    [Fact]
    public void Repeated_and_lost_orders_and_orders_to_wiped_nodes_found_one_cluster()
    {
        var results = Enumerable.Range(1, 6).Select(seed => LogSimulation.Run(
            seed, SimulationOptions.DrawWithHealing(seed) with { FoundsByOrder = true, Storm = TimeSpan.FromSeconds(4) })).ToList();

        Assert.All(results, result => Assert.True(result.Broken is null, $"seed {result.Seed}: {result.Broken}"));
        Assert.All(FoundingMarks.All, rare => Assert.Contains(results, result => result.Sometimes.GetValueOrDefault(rare) > 0));
    }
}
