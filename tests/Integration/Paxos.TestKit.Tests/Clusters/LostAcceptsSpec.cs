using Paxos.Actors.Registers;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class LostAcceptsSpec
{
    [Fact]
    public Task Lost_accepts_are_sent_again_and_the_history_stays_linearizable() => VirtualTime.RunAsync(seeds: 5, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        // No write completes until an Accept has reached another node, and its answer has come back.
        var accepts = cluster.Network.Lose<LogAccept>(times: 4, group: "default");
        var answers = cluster.Network.Lose<LogAccepted>(times: 2, group: "default");

        await Task.WhenAll(cluster.Names.Select(async node =>
        {
            var lamp = cluster.Record(node).Register<string>("lamp");
            for (var i = 0; i < 5; i++)
            {
                await lamp.WriteAsync($"{i} by {node}");
                await lamp.ReadAsync();
            }
        }));

        await cluster.AllAppliedAsync();
        Assert.Equal((4, 2), (accepts.Fired, answers.Fired));
        Assert.Equal(30, cluster.History.Count);
        cluster.History.AssertLinearizable();
    });
}
