using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Healing;

[Trait("Tier", "ci")]
public sealed class VoteReadinessSpec
{
    [Fact]
    public Task A_replacement_is_not_ready_before_it_votes_on_decisions() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster["a"].DecideAsync("color", "blue");
        var lost = cluster.Network.Lose(envelope => envelope.Message is Copies && $"{envelope.To.Id}" == "c");
        await cluster.WipeAsync("c");
        await lost.FiredAsync();
        await OutwaitAsync();
        Assert.Contains("its vote on decisions", cluster["c"].Status.Missing);
        Assert.All(cluster.Others("c"), node => Assert.True(cluster[node].Status.IsReady));
        lost.Stop();
        await cluster["c"].ReadyAsync();
        await cluster.WipeAsync("a");
        await cluster.HasAsync("abc/");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task While_a_voter_is_missing_one_learner_is_not_ready_and_the_other_nodes_are() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        cluster.Join("d");
        cluster.Join("e");
        await cluster.HasAsync("abc/de");
        await cluster.CrashAsync("c");
        await cluster.SaysAsync("d", "A voter is missing");
        await (await cluster.RestartAsync("b")).ReadyAsync();
        await cluster.UntilAsync(() => cluster["a"].Status.IsReady && cluster["e"].Status.IsReady, "a and e are ready");
        Assert.Equal(("abc/de", false), (MembersIn(cluster["a"].Status), cluster["d"].Status.IsReady));
        await cluster["d"].ReadyAsync();
        Assert.Equal("abd/e", MembersIn(cluster["d"].Status));
    });
}
