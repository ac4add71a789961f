using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.SingleDecree;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A node whose disk fails while it starts either serves later, or says that it does not. It is never ready in vain.</summary>
public sealed class FailedStartSpec
{
    [Fact]
    public Task A_node_does_not_start_while_its_directory_cannot_be_synced() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.StopAsync("c");
        var directory = cluster.DirectoryOf("c");
        cluster.DiskOf("c").FailSyncs(file: Path.GetFileName(directory));

        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c"));

        Assert.Contains("could not be synced", refused.Message, StringComparison.Ordinal);
        cluster.DiskOf("c").Heal();
        await ServesAfterStartAsync(cluster);
    });

    [Fact]
    public Task A_node_that_cannot_open_a_log_has_failed_and_names_the_cause() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.StopAsync("c");
        // The node deletes a file of this name when it opens the log.
        var obstacle = Directory.CreateDirectory(Path.Combine(cluster.DirectoryOf("c"), "snapshots", "default.incoming"));

        var node = cluster.Start("c");

        await cluster.UntilAsync(() => node.Status.State == NodeState.Failed, "c has failed");
        Assert.False(node.Status.IsReady);
        Assert.Contains("default.incoming", node.Status.Reason, StringComparison.Ordinal);
        Assert.Equal(node.Status.Reason, node.WhyRestartIsNeeded);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => node.Registers.ReadAsync("lamp"));
        Assert.Contains("default.incoming", refused.Message, StringComparison.Ordinal);
        await cluster.StopAsync("c");
        obstacle.Delete();
        await ServesAfterStartAsync(cluster);
    });

    [Fact]
    public Task A_node_with_a_broken_invariant_asks_for_a_restart_and_serves_after_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var node = cluster["c"];
        await node.DecideAsync("color", "blue");

        // No role may ask for a page of an epoch that is not sealed.
        node.System.ActorSelection("/user/paxos/roles").Tell(new Relayed(new PageWanted(new("a"), Epoch: 9, Opened: null, After: 0)));

        await cluster.UntilAsync(() => node.Status.State == NodeState.Failed, "c has failed");
        Assert.Contains("This is a bug in Paxos", node.WhyRestartIsNeeded, StringComparison.Ordinal);
        await cluster.StopAsync("c");
        await ServesAfterStartAsync(cluster);
    });

    private static async Task ServesAfterStartAsync(SimulatedCluster cluster)
    {
        var node = cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.True((await node.Registers.WriteAsync("lamp", new byte[1])).Happened);
    }
}
