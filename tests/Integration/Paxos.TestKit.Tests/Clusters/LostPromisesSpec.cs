using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class LostPromisesSpec
{
    [Fact]
    public Task Lost_promises_are_asked_for_again() => VirtualTime.RunAsync(seeds: 5, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        // Node a needs the promise of one other node, and asks both until it has one.
        var lost = cluster.Network.Lose<DecisionPromise>(to: "a", times: 3);

        Assert.Equal("blue", await cluster["a"].DecideAsync("t-shirt/color", "blue"));
        Assert.Equal(3, lost.Fired);

        Assert.Equal("blue", await cluster["b"].DecideAsync("t-shirt/color", "red"));
    });
}
