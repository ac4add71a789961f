using Akka;
using Akka.Actor;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A node that shuts down first lets other nodes lead its groups.</summary>
[Trait("Tier", "ci")]
public sealed class ShutdownSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public Task Other_nodes_lead_before_the_node_ends(int groups) => VirtualTime.RunAsync(async () =>
    {
        // The balancer is off, because a group has no leader while the balancer moves it.
        await using var cluster = await Simulated.StartAsync($"paxos.registers.groups = {groups}\npaxos.election.spread-leaders = off");
        var leader = await cluster.LeaderAsync();
        var leaders = await ShutDownAsync(cluster, leader);
        Assert.Equal(groups, leaders.Count);
        Assert.DoesNotContain(new NodeId(leader), leaders);
        Assert.DoesNotContain(default, leaders);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_handover_that_the_leader_has_given_up_begins_again() => VirtualTime.RunAsync(async () =>
    {
        // The lost messages take longer than a node waits by default.
        await using var cluster = await Simulated.StartAsync("""
            paxos.election.hand-over-within = 10s
            akka.coordinated-shutdown.phases.before-cluster-shutdown.timeout = 11s
            """);
        var leader = await cluster.LeaderAsync();
        // More messages than the leader sends for one handover.
        var lost = cluster.Network.Lose<Protocol.MultiPaxos.TakeOver>(times: 20);

        var leaders = await ShutDownAsync(cluster, leader);

        Assert.Equal(20, lost.Fired);
        Assert.Contains(Assert.Single(leaders).ToString(), cluster.Others(leader));
    });

    [Fact]
    public Task A_node_without_a_successor_does_not_wait() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        Assert.Equal([new NodeId("a")], await ShutDownAsync(cluster, "a"));
    });

    [Fact]
    public Task All_nodes_may_shut_down_at_once() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers.groups = 5");
        await Task.WhenAll(cluster.Up.Select(node => ShutDownAsync(cluster, node)));
    });

    // Returns the leaders of the groups, as the node knew them when it had handed over its own.
    private static async Task<List<NodeId>> ShutDownAsync(SimulatedCluster cluster, string id)
    {
        var node = cluster[id];
        var shutdown = CoordinatedShutdown.Get(cluster.System(id));
        var leaders = new List<NodeId>();
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterLeave, "look", () =>
        {
            leaders.AddRange(node.Status.Groups.Select(group => group.Leader ?? default));
            return Task.FromResult(Done.Instance);
        });
        var givesUpAfter = cluster.System(id).Settings.Config.GetTimeSpan("paxos.election.hand-over-within");
        var start = VirtualTime.Elapsed;
        await cluster.StopAsync(id);
        Assert.True(VirtualTime.Elapsed - start < givesUpAfter, $"The shutdown of {id} took {VirtualTime.Elapsed - start}.");
        return leaders;
    }
}
