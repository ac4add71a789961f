using System.Collections.Immutable;
using Akka.Event;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>Replicas differ, and an operator follows their advice to its end.</summary>
public sealed class DifferenceAdviceSpec
{
    private static readonly Release Fixed = new();

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task If_all_replicas_differ_a_restart_with_the_fix_heals_them(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await AllDifferAsync(protocol);
        var advice = cluster.Names.Select(node => cluster.ShopStatus(node).Reason).OfType<string>().ToList();
        Assert.NotEmpty(advice);
        Assert.All(advice, text => Assert.Contains("restart the node with its snapshots in place", text, StringComparison.Ordinal));
        Assert.All(advice, text => Assert.DoesNotMatch("remove|delete", text));

        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Fixed.Setup);
        await AcceptAsync(cluster, "a");
        Assert.Matches("^tea, (-, )+ticket$", await cluster.ItemsAsync("b"));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task Nodes_without_any_snapshot_say_so_and_one_node_with_its_snapshots_heals_them(string protocol) =>
        VirtualTime.RunAsync(async () =>
    {
        using var moved = new TemporaryDirectory();
        await using var cluster = await AllDifferAsync(protocol);
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        var files = cluster.Names.SelectMany(node => cluster.SnapshotsOfShop(node).Select(file => (Node: node, File: file))).ToList();
        foreach (var (node, file) in files)
            File.Move(file, moved[node + Path.GetFileName(file)]);
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Fixed.Setup);
        await cluster.UntilAsync(() => cluster.Names.All(HasNoSnapshot), "all nodes say that they find no snapshot");

        await cluster.CrashAsync("b");
        foreach (var name in files.Where(each => each.Node == "b").Select(each => Path.GetFileName(each.File)))
            File.Move(moved["b" + name], Path.Combine(cluster.DirectoryOf("b"), "snapshots", name));
        cluster.Start("b");
        await AcceptAsync(cluster, "b");
        Assert.Matches("^tea, (-, )+ticket$", await cluster.ItemsAsync("a"));
        Assert.DoesNotContain(cluster.Names, HasNoSnapshot);

        bool HasNoSnapshot(string node) =>
            cluster[node].Status.Notices.Any(notice => notice.Contains("no other node sends one", StringComparison.Ordinal));
    });

    [Theory]
    [InlineData("paxos", true)]
    [InlineData("raft", true)]
    [InlineData("paxos", false)]
    [Trait("Tier", "ci")]
    public Task If_all_snapshots_differ_the_state_of_the_chosen_node_survives(string protocol, bool doResultsDiffer) =>
        VirtualTime.RunAsync(async () =>
    {
        using var moved = new TemporaryDirectory();
        var mended = new Release { Hash = Length };
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{ShopCalls.Compacting}", setup: mended.Setup);
        cluster.ComparesReplicas = false;
        foreach (var (index, node) in cluster.Names.Index())
        {
            var faulty = mended with { Stamp = new string('!', index), OnApply = _ => doResultsDiffer ? node : "" };
            await cluster.RollAsync(faulty, nodes: node);
        }
        await cluster.FillAsync("a");
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster.ShopStatus(node).Trimmed > 10), "the logs are compacted");
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, mended.Setup);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(cluster.Names, IsWell);

        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        foreach (var node in cluster.Others("c"))
        {
            foreach (var file in cluster.SnapshotsOfShop(node))
                File.Move(file, moved[node + Path.GetFileName(file)]);
        }
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        foreach (var node in cluster.Names)
        {
            foreach (var file in Directory.GetFiles(Path.Combine(cluster.DirectoryOf(node), "snapshots"), "*.aside"))
                File.Move(file, moved[node + Path.GetFileName(file)]);
        }
        Assert.All(cluster.Names, node => Assert.True(IsWell(node)));
        foreach (var node in cluster.Names)
            Assert.Matches("^-!!(, -(!!)?){24}$", await cluster.ItemsAsync(node));

        bool IsWell(string node) => cluster[node].Status is { IsReady: true, Notices: [] };
    });

    [Fact]
    public Task A_replica_that_differs_logs_its_last_eight_exceptions_with_their_slots() => VirtualTime.RunAsync(async () =>
    {
        var failing = new Release { OnApply = item => item == "tea" ? "" : throw new IOException($"{item}\nis locked.") };
        await using var cluster = await Simulated.StartAsync(setup: Fixed.Setup);
        cluster.ComparesReplicas = false;
        await cluster.RollAsync(failing, nodes: "c");
        var digests = cluster.Network.Lose<Protocol.Log.StateDigest>();
        for (var i = 1; i <= 10; i++)
            await cluster.ShopAt("a").ApplyAsync($"file {i}");
        await cluster.AllAppliedAsync();
        var last = cluster.ShopStatus("c").Applied;
        digests.Stop();
        await cluster.ShopAt("a").ApplyAsync("tea");

        await cluster.StoppedAsync("c");
        var line = Assert.Single(cluster.Lines("c", "last exceptions"));
        Assert.Equal(8, line.Split("System.IO.IOException").Length - 1);
        Assert.EndsWith($"Slot {last}: System.IO.IOException: file 10?is locked.", line, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_hash_reveals_a_state_that_differs_and_stops_no_node(bool isBusy) => VirtualTime.RunAsync(async () =>
    {
        var hashed = new Release { Hash = Length };
        await using var cluster = await Simulated.StartAsync("paxos.log.digest-interval = 10", setup: hashed.Setup);
        cluster.ComparesReplicas = false;
        await cluster.FillAsync("a");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.All(cluster.Names, node => Assert.Empty(cluster[node].Status.Notices));
        await cluster.RollAsync(hashed with { Stamp = " at noon" }, nodes: "c");

        // A busy group never answers a question about its last slot, so only the marks show the difference.
        cluster.Network.Lose(envelope => isBusy && envelope.Message is Protocol.Log.StateDigest { WantsAnswer: true });
        await cluster.FillAsync("a", isBusy ? 25 : 1);
        await cluster.UntilAsync(() => Says("a", "c (") && Says("c", "a ("), "they notice");
        await cluster.FillAsync("c");
        await cluster.ReadyAsync();
        Assert.Contains(
            cluster.LogOf("a"), entry => entry is Warning && $"{entry.Message}".Contains("another hash", StringComparison.Ordinal));
        Assert.False(Says("a", "b ("));

        await cluster.RollAsync(hashed, nodes: "c");
        await cluster.FillAsync("a");
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster[node].Status.Notices.Count == 0), "they agree again");

        bool Says(string node, string other) => cluster[node].Status.Notices
            .Any(notice => notice.Contains($"has another hash than that of {other}", StringComparison.Ordinal));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_hash_that_is_missing_or_throws_is_not_compared() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.digest-interval = 10", setup: Fixed.Setup);
        cluster.ComparesReplicas = false;
        await cluster.RollAsync(new Release { Hash = Length }, nodes: "a");
        await cluster.RollAsync(new Release { Hash = _ => throw new OverflowException() }, nodes: "b");
        await cluster.FillAsync("b");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.All(cluster.Names, node => Assert.True(cluster[node].Status is { IsReady: true, Notices: [] }));
        Assert.Single(cluster.Lines("b", "StateHash has thrown an exception"));
    });

    // The node has served a wrong result, so it withholds the replay of the fixed release.
    private static async Task AcceptAsync(SimulatedCluster cluster, string node)
    {
        Assert.Contains("'paxos accept-results shop'", await cluster.StoppedAsync(node), StringComparison.Ordinal);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster[node].AcceptResultsAsync(Shop.Name);
        await cluster.ReadyAsync();
    }

    private static ulong Length(ImmutableList<string> items) => (ulong)items.Sum(item => item.Length);

    // Each node has compacted its log, and then gives a result of its own.
    private static async Task<SimulatedCluster> AllDifferAsync(string protocol)
    {
        var tickets = 0;
        var faulty = new Release { OnApply = item => item == "ticket" ? $"{++tickets}" : "" };
        var cluster = await Simulated.StartAsync($"{protocol}\n{ShopCalls.Compacting}", setup: faulty.Setup);
        cluster.ComparesReplicas = false;
        await cluster.ShopAt("a").ApplyAsync("tea");
        await cluster.FillAsync("a", 21);
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster.ShopStatus(node).Trimmed > 10), "the logs are compacted");
        await cluster.ShopAt("a").ApplyAsync("ticket");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        return cluster;
    }
}
