using System.Collections.Immutable;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>An orderly stop saves an app's machine, so that the next release replays none of its commands.</summary>
public sealed class StopSnapshotSpec
{
    private const string AtStop = ".stop";

    private static readonly Release Earlier = new();

    private static readonly Release Hashed = new() { Hash = (ImmutableList<string> items) => (ulong)items.Sum(item => item.Length) };

    [Theory]
    [InlineData("paxos", 0)]
    [InlineData("raft", 0)]
    [InlineData("paxos", 25)]
    [InlineData("raft", 25)]
    public Task A_deployment_after_an_orderly_stop_replays_nothing_and_trims_nothing(string protocol, int before) =>
        VirtualTime.RunAsync(async () =>
    {
        var settings = $"paxos.protocol = {protocol}\npaxos.log {{ snapshot-every-slots = 20, retain-slots = 2, retain-bytes = 1 }}";
        await using var cluster = await Simulated.StartAsync(settings, setup: Earlier.Setup);
        await cluster.FillAsync("a", before);
        await cluster.ShopAt("a").ApplyAsync("piano");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var (items, kept, applied) = (await cluster.ItemsAsync("a"), Ordinary(), new List<string>());
        Assert.Equal(before > 0, kept.Count > 0);

        await Task.WhenAll(cluster.Names.Select(cluster.StopAsync));
        await DeployAllAsync(cluster, new Release { OnApply = Note });
        await cluster.ShopAt("b").ApplyAsync("jam");

        foreach (var node in cluster.Names)
            Assert.Equal($"{items}, jam", await cluster.ItemsAsync(node));
        Assert.Equal(["jam", "jam", "jam"], applied);
        Assert.Equal(kept, Ordinary());
        Assert.All(cluster.Names, node => Assert.Equal(0UL, cluster.ShopStatus(node).Trimmed));

        await cluster.FillAsync("a", 45);
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster.SnapshotsOfShop(node, AtStop) is []), "compaction removes them");

        string Note(string item)
        {
            applied.Add(item);
            return "";
        }

        List<string> Ordinary() => [.. cluster.Names.SelectMany(node => cluster.SnapshotsOfShop(node, "")).Order(StringComparer.Ordinal)];
    });

    [Fact]
    public Task Nodes_that_restart_often_still_compact_their_logs() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, ShopCalls.Compacting, Earlier.Setup);

        for (var round = 0; round < 8; round++)
        {
            await cluster.FillAsync("a", 2);
            await cluster.RollAsync(Earlier);
            Assert.InRange(cluster.SnapshotsOfShop("a", AtStop).Length, 0, 2);
        }

        Assert.Equal(2, cluster.SnapshotsOfShop("a", "").Length);
    });

    [Fact]
    public Task A_faulty_release_is_rolled_back_by_deleting_its_snapshot() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Earlier.Setup);
        cluster.ComparesReplicas = false;
        await cluster.ShopAt("a").ApplyAsync("tea");
        await Task.WhenAll(cluster.Names.Select(cluster.StopAsync));
        await DeployAllAsync(cluster, new Release { Stamp = "!", OnApply = _ => "!" });
        await cluster.ShopAt("a").ApplyAsync("cake");
        await cluster.AllAppliedAsync();
        await Task.WhenAll(cluster.Names.Select(cluster.StopAsync));

        foreach (var node in cluster.Names)
        {
            var files = cluster.SnapshotsOfShop(node, AtStop).OrderBy(file => file.Length).ThenBy(file => file, StringComparer.Ordinal);
            File.Delete(Assert.Single(files.Skip(1)));
            await cluster.DeployAsync(node, Earlier.Setup);
        }
        await cluster.StoppedAsync("a");
        await cluster["a"].AcceptResultsAsync(Shop.Name);

        await cluster.ReadyAsync();
        Assert.Equal("tea, cake", await cluster.ItemsAsync("c"));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_recovery_goes_on_from_the_snapshot_of_the_stop(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await SimulatedCluster.StartAsync(nodes: 1, protocol, Earlier.Setup);
        await old.ShopAt("a").ApplyAsync("tea");
        await old.RollAsync(Earlier with { Stamp = "!" });
        await old.ShopAt("a").ApplyAsync("cake");
        await old.CrashAsync("a");
        await using var next = Simulated.Create(protocol, nodes: 1, (Earlier with { Stamp = "!" }).Setup);

        await next.RecoverAsync(old.DirectoryOf("a"), "a");

        next.Start("a");
        Assert.Equal("tea, cake!", await next.ItemsAsync("a"));
    });

    [Fact]
    public Task A_damaged_snapshot_of_a_stop_costs_only_a_replay() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: Earlier.Setup);
        await cluster.ShopAt("a").ApplyAsync("tea");
        await cluster.StopAsync("a");
        var file = Assert.Single(cluster.SnapshotsOfShop("a", AtStop));
        File.WriteAllBytes(file, File.ReadAllBytes(file)[..^1]);

        await DeployAllAsync(cluster, Earlier);

        Assert.Equal("tea", await cluster.ItemsAsync("a"));
        Assert.Single(cluster.Lines("a", "is damaged, so the node replays the log instead"));
    });

    [Fact]
    public Task A_machine_that_has_not_changed_is_not_saved_again() => VirtualTime.RunAsync(async () =>
    {
        var writes = 0;
        var counting = new Release { OnWrite = () => writes++ };
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: counting.Setup);
        cluster.ComparesReplicas = false;
        writes = 0;
        await cluster.RollAsync(counting);
        Assert.Equal(0, writes);
        await cluster.ShopAt("a").ApplyAsync("tea");

        await cluster.RollAsync(counting);
        await cluster.RollAsync(counting);

        Assert.Equal(1, writes);
    });

    [Theory]
    [InlineData("results")]
    [InlineData("hash")]
    [InlineData("restore")]
    public Task A_replica_whose_state_is_in_doubt_is_not_saved(string doubt) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Hashed.Setup);
        cluster.ComparesReplicas = false;
        await cluster.ShopAt("c").ApplyAsync("tea");
        await cluster.RollAsync(
            doubt switch
            {
                "results" => Hashed with { OnApply = _ => "!" },
                "hash" => Hashed with { Stamp = "!" },
                _ => Hashed with { Hash = _ => 1 },
            },
            nodes: "c");
        var before = cluster.SnapshotsOfShop("c", AtStop);
        // Without a third replica, no majority stops c.
        await cluster.CrashAsync("b");
        await cluster.LeaderAsync(except: "b", Shop.Name);
        await cluster.ShopAt("a").ApplyAsync("cake");
        await cluster.UntilAsync(() => cluster["c"].Status.Notices.Any(notice => notice.Contains("that of a (")), "c notices");

        await cluster.StopAsync("c");

        Assert.Equal(Assert.Single(before), Assert.Single(cluster.SnapshotsOfShop("c", AtStop)));
    });

    [Fact]
    public Task A_snapshot_that_fails_does_not_keep_the_node_from_stopping() => VirtualTime.RunAsync(async () =>
    {
        var failing = new Release { OnWrite = () => throw new IOException("The disk is full.") };
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: failing.Setup);
        await cluster.ShopAt("a").ApplyAsync("tea");

        await cluster.RollAsync(Earlier);

        Assert.Empty(cluster.SnapshotsOfShop("a", "*"));
        Assert.Equal("tea", await cluster.ItemsAsync("a"));
    });

    private static async Task DeployAllAsync(SimulatedCluster cluster, Release release)
    {
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, release.Setup);
        await cluster.ReadyAsync();
    }
}
