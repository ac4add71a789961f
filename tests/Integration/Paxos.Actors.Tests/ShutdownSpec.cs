using Akka;
using Akka.Actor;
using Paxos.Protocol;

namespace Paxos.Actors.Tests;

/// <summary>A node that shuts down first lets other nodes lead its groups.</summary>
[Trait("Tier", "ci")]
public sealed class ShutdownSpec
{
    // The shutdown waits as long as it has to. A spec fails if that is too long.
    private const string Patient = """
        paxos.election.hand-over-within = 1h
        akka.coordinated-shutdown.phases.before-cluster-shutdown.timeout = 1h
        """;

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public async Task Other_nodes_lead_before_the_node_ends(int groups)
    {
        // The balancer is off, because a group has no leader while the balancer moves it.
        await using var cluster = await Cluster.LedAsync($"{Patient}\npaxos.registers.groups = {groups}\npaxos.election.spread-leaders = off");
        var leader = cluster.Leader;
        await cluster[leader].ReadyAsync();
        var leaders = await ShutDownAsync(cluster, leader);
        Assert.Equal(groups, leaders.Count);
        Assert.DoesNotContain(new NodeId(leader), leaders);
        Assert.DoesNotContain(default, leaders);
    }

    [Fact]
    [Trait("Protocol", "paxos")]
    public async Task A_handover_that_the_leader_has_given_up_begins_again()
    {
        await using var cluster = await Cluster.LedAsync(Patient);
        var leader = cluster.Leader;
        await cluster[leader].ReadyAsync();
        // More messages than the leader sends for one handover.
        var lost = cluster.Network.Lose<Protocol.MultiPaxos.TakeOver>(times: 20);

        var leaders = await ShutDownAsync(cluster, leader);

        Assert.Equal(20, lost.Fired);
        Assert.Contains(Assert.Single(leaders).ToString(), cluster.Others(leader));
    }

    [Fact]
    public async Task A_node_without_a_successor_does_not_wait()
    {
        await using var cluster = await Cluster.LedAsync(Patient, "a");
        Assert.Equal([new NodeId("a")], await ShutDownAsync(cluster, "a"));
    }

    [Fact]
    public async Task All_nodes_may_shut_down_at_once()
    {
        await using var cluster = await Cluster.LedAsync($"{Patient}\npaxos.registers.groups = 5");
        await Task.WhenAll(cluster.Up.Select(node => ShutDownAsync(cluster, node)));
    }

    // Returns the leaders of the groups, as the node knew them when it had handed over its own.
    private static async Task<List<NodeId>> ShutDownAsync(Cluster cluster, string id)
    {
        var node = cluster[id];
        var shutdown = CoordinatedShutdown.Get(cluster.System(id));
        var leaders = new List<NodeId>();
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterLeave, "look", () =>
        {
            leaders.AddRange(node.Status.Groups.Select(group => group.Leader ?? default));
            return Task.FromResult(Done.Instance);
        });
        await shutdown.Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance).WaitAsync(Eventually.Bound);
        return leaders;
    }
}
