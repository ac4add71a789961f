using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class PreferredLeadersSpec
{
    private const string PrefersC = "paxos.leases = on\npaxos.election { preferred-leaders = [c], preferred-after = 6s }";

    [Theory]
    [InlineData("paxos.protocol = raft")]
    public Task All_groups_return_to_the_preferred_leader_after_a_failover(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{protocol}\n{PrefersC}");
        await cluster.UntilAsync(() => Leaders(cluster) is "cc", "c leads both groups");

        await cluster.CrashAsync("c");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        await cluster.Start("c").ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.DoesNotContain('c', Leaders(cluster));

        await cluster.UntilAsync(() => Leaders(cluster) is "cc", "c leads again");
        Assert.Equal("on", (await cluster["b"].Register<string>("lamp").ReadAsync())!.Value);
        Assert.Equal("c", $"{Assert.Single(cluster["a"].Status.PreferredLeaders)}");
        Assert.Empty(cluster["a"].Status.Notices);
    });

    [Theory]
    [InlineData("paxos.protocol = paxos")]
    [Trait("Tier", "ci")]
    public Task All_groups_return_to_the_preferred_leader_after_a_failover_in_more_cases(string protocol) =>
        All_groups_return_to_the_preferred_leader_after_a_failover(protocol);

    [Theory]
    [InlineData("b", "Node b is not preferred, because its own")]
    [InlineData("B", "has no effect, because it names no voter: B")]
    [InlineData("a, bb", "names nodes that are not members: bb")]
    [Trait("Tier", "ci")]
    public Task A_list_without_effect_is_in_the_status(string list, string notice) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.RestartAsync("a", more: $"paxos.election.preferred-leaders = [{list}]");
        await cluster.NoticedAsync("a", notice);
        await cluster.UntilAsync(() => cluster.LogOf("a").Any(line => $"{line}".Contains(notice, StringComparison.Ordinal)), "a warns");
    });

    private static string Leaders(SimulatedCluster cluster) => string.Concat(cluster["a"].Status.Groups.Select(group => group.Leader));
}
