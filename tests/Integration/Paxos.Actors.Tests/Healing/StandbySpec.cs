using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Healing;

/// <summary>What the node of an app with a cluster role adds to the readiness of that app.</summary>
[Trait("Tier", "ci")]
public sealed class StandbySpec
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public Task A_node_that_stands_by_is_awaited_only_if_no_learner_stops_the_orchestrator(int learners, bool staysReady) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}paxos.healing.max-learners = {learners}");
        if (learners > 0)
            cluster.Join("d");
        await cluster.HasAsync(learners > 0 ? "abc/d" : "abc/");
        var standby = cluster.Join("e");
        await cluster.UntilAsync(() => standby.WhyAwaited() is null, "e stands by");
        Assert.False(standby.Status.IsReady);

        await cluster.CrashAsync("c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(staysReady, standby.WhyAwaited() is null);
        Assert.Contains(cluster.Up, node => cluster[node].WhyAwaited() is not null);
    });

    [Fact]
    public Task A_free_seat_takes_only_one_node_out_of_the_service() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}paxos.healing.max-learners = 1");
        cluster.Join("d");
        await cluster.HasAsync("abc/d");
        PaxosExtension[] standbys = [cluster.Join("e"), cluster.Join("f")];
        await cluster.UntilAsync(() => standbys.All(node => node.WhyAwaited() is null), "e and f stand by");

        await cluster.CrashAsync("d");

        await cluster.UntilAsync(
            () =>
            {
                Assert.Contains(standbys, node => node.WhyAwaited() is null);
                return standbys.Any(node => node.Status.IsReady);
            },
            "one of them is a learner");
    });

    [Fact]
    public Task A_voter_that_has_lost_its_disk_is_awaited_until_it_votes_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}paxos.healing.max-learners = 0");
        await cluster.WipeAsync("c");

        await cluster.UntilAsync(() => cluster["c"].WhyAwaited() is null, "c is not awaited");

        Assert.True(cluster["c"].Status.IsReady);
    });
}
