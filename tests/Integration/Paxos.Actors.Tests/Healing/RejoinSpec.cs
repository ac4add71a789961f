using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Healing;

[Trait("Tier", "ci")]
public sealed class RejoinSpec
{
    [Fact]
    public Task A_replaced_disk_joins_again_when_a_quorum_serves_and_keeps_its_old_data() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        var old = cluster["c"].Status.Incarnation;
        await UnmountAsync(cluster);
        await ReplaceAndMountAsync(cluster);
        await cluster.CrashAsync("b");
        await StaysOutAsync(cluster);
        cluster.Start("b");
        await cluster["c"].WhenQuarantined;
        await cluster.RestartAsync("c");
        await cluster.HasAsync("abc/");

        await Task.WhenAll(cluster.Up.Select(cluster.StopAsync));
        cluster.Wipe("a");
        await cluster.RecoverAsync(Path.Combine(cluster.DirectoryOf("c"), $"replaced-{old}"), "a");
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("on", (await cluster["a"].Register<string>("lamp").ReadAsync())!.Value);
    });

    [Fact]
    public Task A_removed_disk_stays_out_although_its_id_was_used_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await UnmountAsync(cluster);
        await cluster.ReadyAsync(except: "c");
        await cluster.LeaderAsync(except: "c");
        await cluster["a"].Members.RemoveAsync(new("c"));
        await ReplaceAndMountAsync(cluster);
        await StaysOutAsync(cluster);
    });

    [Fact]
    public Task A_node_follows_a_recovery_only_with_the_setting() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        cluster.Wipe("a");
        await cluster.RecoverAsync(cluster.DirectoryOf("b"), "a");
        cluster.Start("a");
        await StaysOutAsync(cluster);
        await (await cluster.RestartAsync("c", more: "paxos.healing.rejoin-after-restore = on")).WhenQuarantined;
        await cluster.RestartAsync("c");
        await cluster.HasAsync("a/c");
    });

    private static async Task UnmountAsync(SimulatedCluster cluster)
    {
        await cluster.StopAsync("c");
        Directory.Move(cluster.DirectoryOf("c"), cluster.DirectoryOf("c") + "-volume");
    }

    private static async Task ReplaceAndMountAsync(SimulatedCluster cluster)
    {
        cluster.Start("c");
        await cluster.HasAsync("abc/");
        await cluster.StopAsync("c");
        cluster.Wipe("c");
        Directory.Move(cluster.DirectoryOf("c") + "-volume", cluster.DirectoryOf("c"));
        cluster.Start("c");
        await cluster.SaysAsync("c", "was replaced");
    }

    private static async Task StaysOutAsync(SimulatedCluster cluster)
    {
        await OutwaitAsync();
        Assert.Equal((NodeState.Refused, false), (cluster["c"].Status.State, cluster["c"].WhenQuarantined.IsCompleted));
    }
}
