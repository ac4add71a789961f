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
        Assert.Null(cluster["c"].WhyRestartIsNeeded);
        cluster.Start("b");
        await cluster["c"].WhenQuarantined;
        Assert.NotNull(cluster["c"].WhyRestartIsNeeded);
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
        await cluster["a"].Members.RemoveAsync("c");
        await ReplaceAndMountAsync(cluster);
        await StaysOutAsync(cluster);
    });

    [Fact]
    public Task A_node_follows_a_recovery_only_with_the_setting() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        var old = cluster["c"].Status.Incarnation;
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        await cluster.AllAppliedAsync();
        await cluster.StopAsync("b");
        await cluster["c"].Register<string>("late").WriteAsync("only on a and c");
        await cluster.StopAsync("a");
        cluster.Wipe("a");
        await cluster.RecoverAsync(cluster.DirectoryOf("b"), "a");
        cluster.Start("a");
        await StaysOutAsync(cluster);
        await cluster.SaysAsync("c", "paxos.healing.rejoin-after-restore = on, it soon sets its data aside");
        await (await cluster.RestartAsync("c", more: "paxos.healing.rejoin-after-restore = on")).WhenQuarantined;
        await cluster.RestartAsync("c");
        await cluster.HasAsync("a/c");
        Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())?.Value);
        Assert.Null(await cluster["c"].Register<string>("late").ReadAsync());

        // The write that the recovery has lost is still in the data that c has set aside.
        await using var trial = Simulated.Create();
        await trial.RecoverAsync(Path.Combine(cluster.DirectoryOf("c"), $"replaced-{old}"), "a");
        await trial.Start("a").ReadyAsync();
        Assert.Equal("only on a and c", (await trial["a"].Register<string>("late").ReadAsync())?.Value);
    });

    [Fact]
    public Task A_node_whose_damaged_marker_is_deleted_joins_again_and_keeps_its_old_data() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        var old = cluster["c"].Status.Incarnation;
        await UnmountAsync(cluster);
        await ReplaceAndMountAsync(cluster);
        await cluster["c"].WhenQuarantined;
        await cluster.CrashAsync("c");
        var marker = Path.Combine(cluster.DirectoryOf("c"), "set-aside");
        Assert.True(File.Exists(marker));
        File.WriteAllText(marker, "damaged");
        Assert.Contains($"{marker} is damaged. Delete it.", Assert.ThrowsAny<Exception>(() => cluster.Start("c")).Message);

        File.Delete(marker);
        await cluster.Start("c").WhenQuarantined;
        await cluster.RestartAsync("c");

        await cluster.HasAsync("abc/");
        Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())?.Value);
        await using var trial = Simulated.Create();
        await trial.RecoverAsync(Path.Combine(cluster.DirectoryOf("c"), $"replaced-{old}"), "a");
        await trial.Start("a").ReadyAsync();
        Assert.Equal("on", (await trial["a"].Register<string>("lamp").ReadAsync())?.Value);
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
