using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>A faulty release on b and c drops a refund, and outvotes a, which has acknowledged it.</summary>
public sealed class KeptStateSpec
{
    private static readonly Release Right = new();
    private static readonly Release Faulty = new() { OnApply = item => item is "refund" ? throw new InvalidOperationException() : "" };

    [Fact]
    public Task The_outvoted_state_is_kept_aside() => The_outvoted_state_can_be_read_after_its_node_has_taken_another("paxos");

    [Theory]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task The_outvoted_state_can_be_read_after_its_node_has_taken_another(string protocol) => VirtualTime.RunAsync(async () =>
    {
        using var copy = new TemporaryDirectory();
        await using var cluster = await StartAsync(protocol);
        await OutvoteAsync(cluster);
        await RestartBehindAsync(cluster);
        await cluster.ReadyAsync();
        Assert.DoesNotContain("refund", await cluster.ItemsAsync("a"));
        await (await cluster.RestartAsync("a")).ReadyAsync();
        var kept = Assert.Single(Files(cluster, "a", ".aside"));
        Assert.Contains(kept, Assert.Single(cluster["a"].Status.Notices));

        await cluster.CrashAsync("a");
        Folders.Copy(cluster.DirectoryOf("a"), copy.Path);
        Array.ForEach(Directory.GetFiles(copy["snapshots"], $"{Shop.Name}-*.snapshot"), File.Delete);
        File.Copy(kept, Path.Combine(copy["snapshots"], Path.GetFileNameWithoutExtension(kept)));
        await using var check = Simulated.Create($"paxos {{ protocol = {protocol}, cluster = check }}", 1, Right.Setup);
        await Offline.ClusterRecovery.RunAsync(
            copy.Path, check.DirectoryOf("a"), cluster: "check", isPartial: true, platform: Platforms.Platform.Of(cluster.System("b")));
        await check.Start("a").ReadyAsync();
        Assert.EndsWith("refund", await check.ItemsAsync("a"));

        await cluster.Start("a").ReadyAsync();
        File.Delete(kept);
        Assert.Empty(cluster["a"].Status.Notices);
    });

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task If_the_outvoted_node_is_right_its_state_and_all_later_commands_survive(string protocol) => VirtualTime.RunAsync(async () =>
    {
        using var moved = new TemporaryDirectory();
        await using var cluster = await StartAsync(protocol);
        Assert.Contains("First find out which side is right", await OutvoteAsync(cluster));
        await cluster.FillAsync("b", 40);
        await Eventually.SucceedsAsync(() => cluster.ShopAt("b").ApplyAsync("tea"));
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Right.Setup);
        await cluster.StoppedAsync("a");

        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        foreach (var node in cluster.Others("a"))
            Array.ForEach(cluster.SnapshotsOfShop(node), file => File.Move(file, moved[node + Path.GetFileName(file)]));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync();

        foreach (var node in cluster.Names)
            Assert.Matches("^(-, ){25}refund, (-, ){40}tea$", await cluster.ItemsAsync(node));
        await cluster.UntilAsync(() => cluster.Names.All(node => Files(cluster, node, ".differs") is []), "a majority confirms each state");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task If_the_majority_is_right_the_node_takes_its_state() => VirtualTime.RunAsync(async () =>
    {
        using var moved = new TemporaryDirectory();
        await using var cluster = await StartAsync("paxos");
        await OutvoteAsync(cluster);
        await cluster.FillAsync("b", 40);
        await cluster.CrashAsync("a");
        Array.ForEach(cluster.SnapshotsOfShop("a"), file => File.Move(file, moved[Path.GetFileName(file)]));

        await cluster.DeployAsync("a", Faulty.Setup);
        await cluster.ReadyAsync();

        Assert.Matches("^-(, -){64}$", await cluster.ItemsAsync("a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task The_state_is_kept_if_the_faulty_release_reaches_the_right_node(bool isBehind) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync("paxos");
        await FillUpToNextSnapshotAsync(cluster);
        await OutvoteAsync(cluster);
        await cluster.FillAsync("b", 3);
        await cluster.CrashAsync("a");
        for (var i = 0; isBehind && i < 40; i++)
            await Eventually.SucceedsAsync(() => cluster.ShopAt("b").ApplyAsync("-"));

        await cluster.DeployAsync("a", Faulty.Setup);
        Assert.Contains("The node withholds its replica", await cluster.StoppedAsync("a"));
        await cluster["a"].AcceptResultsAsync(Shop.Name);
        await cluster.UntilAsync(() => Files(cluster, "a", ".aside") is [_], "a keeps its state");

        Assert.DoesNotContain("refund", await cluster.ItemsAsync("a"));
        Assert.Contains("refund", await File.ReadAllTextAsync(Files(cluster, "a", ".aside")[0]));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_second_state_stays_until_the_operator_has_moved_the_first() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync("paxos");
        await OutvoteAsync(cluster);
        await RestartBehindAsync(cluster);
        await cluster.ReadyAsync();
        var first = Assert.Single(Files(cluster, "a", ".aside"));
        await OutvoteAsync(cluster);

        await RestartBehindAsync(cluster);
        Assert.Contains($"{first} is still there", await cluster.StoppedAsync("a"));
        Assert.Equal([first], Files(cluster, "a", ".aside"));

        File.Delete(first);
        await (await cluster.RestartAsync("a")).ReadyAsync();
        Assert.NotEqual(first, Assert.Single(Files(cluster, "a", ".aside")));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [Trait("Tier", "ci")]
    public Task A_replica_that_has_differed_from_only_one_other_keeps_its_state_too(int later) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync("paxos");
        await cluster.CrashAsync("c");
        await Eventually.SucceedsAsync(() => cluster.ShopAt("a").ApplyAsync("refund"));
        await cluster.FillAsync("a", later);
        await cluster.UntilAsync(() => Files(cluster, "a", ".differs") is [_, ..], "a notices the difference");
        await cluster.FillAsync("a", later);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster.CrashAsync("a");
        cluster.Start("c");

        await RestartBehindAsync(cluster);
        await cluster.ReadyAsync();

        Assert.Contains("refund", await File.ReadAllTextAsync(Assert.Single(Files(cluster, "a", ".aside"))));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_replica_that_cannot_save_its_state_takes_no_other() => VirtualTime.RunAsync(async () =>
    {
        var isFull = false;
        await using var cluster = await StartAsync("paxos");
        await cluster.RollAsync(Right with { OnWrite = () => _ = isFull ? throw new IOException("The disk is full.") : 0 }, nodes: "a");
        isFull = true;
        await OutvoteAsync(cluster);

        await RestartBehindAsync(cluster);
        Assert.Contains("cannot keep its own state aside", await cluster.StoppedAsync("a"));

        isFull = false;
        await (await cluster.RestartAsync("a")).ReadyAsync();
        Assert.Single(Files(cluster, "a", ".aside"));
    });

    [Fact]
    public Task A_release_without_a_machine_warns_of_its_group() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Right.Setup);
        cluster.ComparesReplicas = false;
        await cluster.ShopAt("a").ApplyAsync("tea");

        await cluster.DeployAsync("a", PaxosSetup.Empty);
        Assert.Contains("has the group shop", Assert.Single(cluster["a"].Status.Notices));

        await cluster.RollAsync(Right, nodes: "a");
        Assert.Empty(cluster["a"].Status.Notices);
        Assert.Equal("tea", await cluster.ItemsAsync("a"));
    });

    [Fact]
    public Task Only_a_node_that_was_never_a_member_may_be_emptied_for_another_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create("paxos.cluster = shop");
        foreach (var node in cluster.Names)
            cluster.Start(node, node is "c" ? "paxos.cluster = shpo" : "");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        await cluster.CrashAsync("c");

        Assert.Contains("has never been a member", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c")).Message);
        cluster.Wipe("c");
        cluster.Start("c");
        await cluster.ReadyAsync();

        await cluster.CrashAsync("c");
        var refusal = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c", "paxos.cluster = other")).Message;
        Assert.Contains("Keep the directory", refusal);
        Assert.DoesNotContain("empty", refusal);
    });

    private static string[] Files(SimulatedCluster cluster, string node, string suffix) =>
        Directory.GetFiles(Path.Combine(cluster.DirectoryOf(node), "snapshots"), $"{Shop.Name}-*{suffix}");

    private static async Task<SimulatedCluster> StartAsync(string protocol)
    {
        var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{ShopCalls.Compacting}", setup: Right.Setup);
        cluster.ComparesReplicas = false;
        await cluster.RollAsync(Faulty, "", "b", "c");
        await cluster.FillAsync("a");
        return cluster;
    }

    // Writes until node a has taken a new snapshot. The next command is not in that snapshot, so node a replays it after a restart.
    private static async Task FillUpToNextSnapshotAsync(SimulatedCluster cluster)
    {
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
        var before = cluster.SnapshotsOfShop("a");
        while (!cluster.SnapshotsOfShop("a").Except(before).Any())
        {
            await cluster.FillAsync("a", 1);
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
        }
    }

    private static async Task<string> OutvoteAsync(SimulatedCluster cluster)
    {
        Assert.Equal("refund", await cluster.ShopAt("a").ApplyAsync("refund"));
        return await cluster.StoppedAsync("a");
    }

    // The others compact their logs while a is down.
    private static async Task RestartBehindAsync(SimulatedCluster cluster)
    {
        if (cluster.Up.Contains("a"))
            await cluster.CrashAsync("a");
        for (var i = 0; i < 40; i++)
            await Eventually.SucceedsAsync(() => cluster.ShopAt("b").ApplyAsync("-"));
        cluster.Start("a");
    }
}
