using Paxos.Actors.Monitoring;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class RestoredClusterSpec : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public Task Nodes_of_the_old_cluster_stop_and_disturb_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await BackUpAsync(cluster["a"]);
        await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
        await RestoreAsync(cluster);
        cluster.Start("b");
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster.Others("a").All(node => cluster[node].Status.State == NodeState.Refused), () => cluster["b"].Status.ToString());
        Assert.Contains("paxos restore", cluster["b"].Status.Reason, StringComparison.Ordinal);
        await cluster["a"].Register<string>("color").WriteAsync("green");
        await Assert.ThrowsAsync<Exceptions.MembershipRefusedException>(() => cluster["a"].Members.AddAsync("b"));
    });

    [Theory]
    [InlineData(true, true, NodeState.Refused)]
    [InlineData(false, true, NodeState.Running)]
    [InlineData(false, false, NodeState.Refused)]
    [Trait("Tier", "ci")]
    public Task A_cluster_that_was_restored_twice_stops_only_its_ancestors_if_its_backup_can_tell(
        bool isAncestor, bool canTell, NodeState expected) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await BackUpAsync(cluster["a"]);
        if (!canTell)
            DeleteLineage();
        if (!isAncestor)
        {
            await Healing.HealingCluster.WipeAsync(cluster, "a", "b", "c");
            await cluster.ReadyAsync();
        }
        await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
        await RestoreAsync(cluster);
        await BackUpAsync(cluster["a"]);
        await cluster.CrashAsync("a");
        await RestoreAsync(cluster);
        cluster.Start("b", "paxos.discovery { method = config, service-name = a }\nakka.discovery.config.services.a.endpoints = [\"a:1\"]");
        await cluster.UntilAsync(() => cluster["b"].Status is { State: NodeState.Refused } or { Notices.Count: > 0 }, "b has met a");
        Assert.Equal((NodeState.Running, expected), (cluster["a"].Status.State, cluster["b"].Status.State));
    });

    [Fact]
    public Task Versions_rise_from_one_restore_to_the_next_whichever_copy_is_restored() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await BackUpAsync(cluster["a"]);
        var last = 0UL;
        for (var i = 0; i < 3; i++)
        {
            await cluster.CrashAsync("a");
            await RestoreAsync(cluster, new RestoreOptions { Floor = i == 2 ? RestoreOptions.MaxFloor : 0 });
            var version = (await cluster["a"].Register<int>("n").WriteAsync(i)).Version;
            Assert.True(version > last);
            last = version;
        }
        Assert.True(last > RestoreOptions.MaxFloor);
    });

    [Fact]
    public Task A_backup_has_the_decisions_that_came_before_its_writes_and_names_the_groups_that_it_lacks() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.Start("a");
        cluster.Start("b", "paxos.leases = on");
        cluster.Start("c");
        await cluster.ReadyAsync();
        await cluster["a"].Members.TransferLeadershipAsync("b");
        var slow = cluster.Network.Hold<ReadConfirmed>(to: "a");
        var backup = BackUpAsync(cluster["a"]);
        await slow.FiredAsync();
        await cluster["b"].DecideAsync("order", "paid");
        slow.Stop();
        cluster.Network.Release(slow);
        await backup;
        var summary = PaxosBackup.Check(file);
        Assert.Equal(1, summary.Decisions);
        Assert.Equal(["paxos-leases"], summary.OmittedGroups.ToArray());
    });

    // As in a backup of an earlier version.
    private void DeleteLineage()
    {
        using var backup = System.IO.Compression.ZipFile.Open(file, System.IO.Compression.ZipArchiveMode.Update);
        backup.GetEntry("lineage.txt")!.Delete();
    }

    private async Task BackUpAsync(PaxosExtension node)
    {
        await using var stream = File.Create(file);
        await node.BackupAsync(stream);
    }

    private async Task RestoreAsync(SimulatedCluster cluster, RestoreOptions? options = null)
    {
        cluster.Wipe("a");
        await cluster.RestoreAsync(file, "a", options);
        await cluster.Start("a").ReadyAsync();
    }
}
