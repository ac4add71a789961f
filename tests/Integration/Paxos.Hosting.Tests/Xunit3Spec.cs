using Paxos.Actors.Decisions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Xunit3;

namespace Paxos.Hosting.Tests;

/// <summary>This project is the one that uses xUnit v3.</summary>
public sealed class Xunit3Spec(ITestOutputHelper output) : PaxosSpec(output)
{
    [Fact]
    public async Task A_proposer_asks_again_for_lost_promises()
    {
        var cluster = await StartClusterAsync(nodes: 3);
        var probe = CreateTestProbe(cluster.System("a"));
        var lost = cluster.Network.Lose<DecisionPromise>(to: "a", times: 3);

        probe.Send(cluster["a"].Decisions, new Decision.Decide("color", "blue"));

        await probe.ExpectMsgAsync(new Decision.Decided("color", "blue"), cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal(3, lost.Fired);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_simulation_writes_its_coverage_to_the_output()
    {
        await SimulateAsync(seeds: 1, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            await cluster.RestartAsync("a");
        });

        Assert.Contains("restarts: 1.", Output!.Output, StringComparison.Ordinal);
    }
}
