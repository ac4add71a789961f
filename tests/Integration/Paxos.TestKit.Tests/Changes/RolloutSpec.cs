using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Changes;

public sealed class RolloutSpec
{
    private static readonly PaxosSetup Before = PaxosSetup.Empty.WithMachine("stock", () => new Old.Stock());
    private static readonly PaxosSetup After = PaxosSetup.Empty.WithMachine("stock", () => new Stock(newestVersion: 1));

    [Fact]
    public Task The_stock_survives_a_rollout_a_rollback_and_a_second_rollout() => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        // Frequent snapshots let each release read those of the other.
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, "paxos.log.snapshot-every-slots = 3", setup: Before);

        await DeployAsync(After, "a", "b");
        Assert.Equal(new Level(-5), await ApplyAsync(new Move("tea", -5)));
        await Assert.ThrowsAsync<NotAppliedException>(() => ApplyAsync(new Discard("tea")));

        await DeployAsync(Before, "a", "b");
        var old = cluster["a"].StateMachine<Old.StockCommand, Old.Level>("stock");
        Assert.Equal(new Old.Level(2), await old.ApplyAsync(new Old.Move("tea", 7)));

        await DeployAsync(After, "a", "b", "c");
        Assert.Equal(new Level(0, Before: 2), await ApplyAsync(new Discard("tea")));
        await Assert.ThrowsAsync<CommandFailedException>(() => ApplyAsync(new Move("tea", -5)));

        // The nodes restart from snapshots of version 1, and then have time to compare their replicas.
        await DeployAsync(After, "a", "b", "c");
        Assert.Equal(new Level(1, Before: 0), await ApplyAsync(new Move("tea", 1)));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.All(cluster.Names, node => Assert.True(cluster[node].Status is { IsReady: true, Notices: [] }));

        Task<Level> ApplyAsync(StockCommand command) => cluster["a"].StateMachine<StockCommand, Level>("stock").ApplyAsync(command);

        async Task DeployAsync(PaxosSetup release, params string[] nodes)
        {
            foreach (var node in nodes)
            {
                await cluster.DeployAsync(node, release);
                await cluster.ReadyAsync();
            }
        }
    });
}
