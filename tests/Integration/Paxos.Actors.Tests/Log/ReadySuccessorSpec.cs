using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>Node a restores one of its groups for 20 s. It is handed no leadership meanwhile, but may win an election.</summary>
[Trait("Tier", "ci")]
public sealed class ReadySuccessorSpec
{
    private const string Prefers = "paxos.election.preferred-leaders = [a]";
    private const string Fixed = "paxos.election.spread-leaders = off";

    [Theory]
    [InlineData("paxos", "")]
    [InlineData("raft", "")]
    [InlineData("paxos", Prefers)]
    [InlineData("raft", Prefers)]
    public Task The_balancer_waits_until_a_node_is_ready(string protocol, string more) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"paxos.protocol = {protocol}\n{more}");
        var before = HandoversTo("a", cluster);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(15));

        Assert.False(cluster["a"].Status.IsReady);
        Assert.Equal(before, HandoversTo("a", cluster));
        await cluster.UntilAsync(() => HandoversTo("a", cluster) > before, "a gets a group");
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_node_that_stops_hands_its_groups_to_a_ready_one(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"{protocol}\n{Fixed}");
        await cluster["b"].Members.TransferLeadershipAsync("b");

        await cluster.StopAsync("b");

        Assert.Equal(0, HandoversTo("a", cluster));
        Assert.NotEqual(0, HandoversTo("c", cluster));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task Nodes_that_are_not_ready_elect_a_leader(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"{protocol}\n{Fixed}");
        await cluster.CrashAsync("b");
        await cluster.RestartAsync("c", more: VirtualExecutor.SlowRestore("slow", seconds: 20));

        await cluster["a"].Register<int>("k").WriteAsync(1);

        Assert.All(cluster.Up, node => Assert.False(cluster[node].Status.IsReady));
    });

    private static async Task<SimulatedCluster> StartAsync(string settings)
    {
        var setup = PaxosSetup.Empty.WithMachine("slow", () => new Sum()).WithMachine("other", () => new Sum());
        var cluster = await Simulated.StartAsync(settings, setup: setup);
        await cluster.CrashAsync("a");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.Start("a", VirtualExecutor.SlowRestore("slow", seconds: 20));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        return cluster;
    }

    private static int HandoversTo(string node, SimulatedCluster cluster) =>
        cluster.Names.SelectMany(cluster.LogOf).Count(entry => $"{entry.Message}".Contains($"handed to {node},", StringComparison.Ordinal));
}
