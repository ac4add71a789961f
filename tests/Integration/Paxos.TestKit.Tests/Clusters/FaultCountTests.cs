using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class FaultCountTests
{
    [Fact]
    public async Task The_first_example_loses_both_promises_of_the_decision()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 3);
        cluster.Network.Isolate("c");
        var lost = cluster.Network.Lose<DecisionPromise>(from: "b", times: 2);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal(2, lost.Fired);
        await cluster.Network.AllExhaustedAsync(TimeSpan.Zero);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_fault_that_happened_too_seldom_is_named_and_each_kind_of_promise_is_counted_apart()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 3);
        var ofLog = cluster.Network.Watch<LogPromise>();
        var lost = cluster.Network.Lose<DecisionPromise>(from: "b", times: 1000);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.Network.AllFiredAsync();

        var failure = await Assert.ThrowsAsync<SpecFailedException>(() => cluster.Network.AllExhaustedAsync(TimeSpan.Zero));
        Assert.Contains("Lose 1000 SingleDecree.DecisionPromise from b", failure.Message);
        lost.Stop();
        await cluster.CrashAsync(await cluster.LeaderAsync());
        await ofLog.FiredAsync();
    }
}
