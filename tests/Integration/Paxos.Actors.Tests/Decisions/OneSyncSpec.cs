using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The acceptor writes its promises in blocks, so a decision waits for one sync.</summary>
public sealed class OneSyncSpec
{
    [Fact]
    public Task A_decision_waits_for_one_sync_on_segments() => A_decision_waits_for_one_sync(SpecJournal.Segments);

    [Theory]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_decision_waits_for_one_sync(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal, nodes: 1);
        await cluster["a"].DecideAsync("first", "v");
        Assert.Equal(2, await SyncsOfAsync("early"));

        await BeginBlocksAsync(cluster);

        Assert.Equal(1, await SyncsOfAsync("late"));

        async Task<int> SyncsOfAsync(string name)
        {
            // The learner commits the earlier decisions meanwhile.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
            var syncs = 0;
            cluster.Machines["a"].Disk!.BeforeSync = () => syncs++;
            await cluster["a"].DecideAsync(name, "v");
            return syncs;
        }
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task After_a_rolling_restart_the_loss_of_a_node_causes_no_pause() => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await BeginBlocksAsync(cluster);
        foreach (var node in cluster.Names)
        {
            await cluster.LosePowerAsync(node);
            cluster.Start(node);
            await cluster.ReadyAsync();
        }
        var refusals = cluster.Network.Watch<Nack>();
        await cluster.CrashAsync("c");

        foreach (var node in cluster.Up)
        {
            var began = VirtualTime.Elapsed;
            await cluster[node].DecideAsync(node, "v");
            // Three round trips and a few writes, without a timer.
            Assert.InRange((VirtualTime.Elapsed - began).TotalMilliseconds, 0, 15);
        }
        Assert.NotEqual(0, refusals.Fired);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_restarted_acceptor_votes_again_although_its_nack_is_late() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await BeginBlocksAsync(cluster);
        await cluster.RestartAsync("c");
        await cluster.ReadyAsync();
        var late = cluster.Network.Delay<Nack>(TimeSpan.FromMilliseconds(100), from: "c");
        await cluster["a"].DecideAsync("refused", "v");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var votes = cluster.Network.Watch<Accepted>(from: "c");

        await cluster["a"].DecideAsync("accepted", "v");

        await votes.FiredAsync();
        Assert.NotEqual(0, late.Fired);
    });

    private static async Task BeginBlocksAsync(SimulatedCluster cluster)
    {
        for (var i = 0; i <= PromiseBlocks.Default.ExactNames; i++)
            await cluster["a"].DecideAsync($"warm/{i}", "v");
    }
}
