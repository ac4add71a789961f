using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>The replicas give the same results, but each process has a hash of its own.</summary>
public sealed class HashDifferenceSpec
{
    private ulong processes;

    [Fact]
    public Task A_hash_does_not_stop_a_replica_at_its_second_snapshot() => Rollouts_stop_no_replica("paxos", "aa");

    [Theory]
    [InlineData("paxos", "abcabcabc")]
    [InlineData("raft", "abcabc")]
    [Trait("Tier", "ci")]
    public Task Rollouts_stop_no_replica(string protocol, string restarts) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol);
        Dictionary<string, string> first = [];
        foreach (var node in restarts.Select(name => $"{name}"))
        {
            await NoticeHashAsync(cluster, node);
            await DeployBehindAsync(cluster, node, Salted());
            await cluster.ReadyAsync();
            await cluster.AllAppliedAsync();

            var kept = Assert.Single(Files(cluster, node, ".aside"));
            first.TryAdd(node, kept);
            Assert.Equal(first[node], kept);
        }
        Assert.Equal(await cluster.ItemsAsync("b"), await cluster.ItemsAsync("a"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_replica_that_cannot_keep_its_state_goes_on() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await NoticeHashAsync(cluster, "a");

        await DeployBehindAsync(cluster, "a", Salted() with { OnWrite = () => throw new IOException("The disk is full.") });
        await cluster.UntilAsync(() => cluster.Lines("a", "without keeping its own aside") is [_], "a fails to keep its state");

        Assert.Equal(await cluster.ItemsAsync("b"), await cluster.ItemsAsync("a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task An_outvoted_state_is_never_lost_and_the_majority_goes_on(bool hasKeptOne) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await KeepFirstAsync(cluster, "b");
        var first = hasKeptOne ? await KeepFirstAsync(cluster, "a") : null;
        await NoticeHashAsync(cluster, "a");
        await OutvoteAsync(cluster);

        await DeployBehindAsync(cluster, "a", Salted());
        if (first is not null)
        {
            Assert.Contains($"{first} is still there", await cluster.StoppedAsync("a"));
            File.Delete(first);
            await cluster.RestartAsync("a");
        }
        await cluster.ReadyAsync();
        Assert.Contains("refund", await File.ReadAllTextAsync(Assert.Single(Files(cluster, "a", ".aside"))));

        // Node b has seen the difference too, but a majority has its results.
        await NoticeHashAsync(cluster, "b");
        await cluster.UntilAsync(() => Files(cluster, "b", ".differs") is [], "a majority has the results of b");
        await DeployBehindAsync(cluster, "b", Salted());
        await cluster.ReadyAsync();
        Assert.Single(Files(cluster, "b", ".aside"));
    });

    // Release 0.3.0 wrote an empty .differs for a hash. It filled the file before it stopped at the second snapshot.
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [Trait("Tier", "ci")]
    public Task The_mark_of_an_earlier_release_stops_no_replica(bool hasKeptOne, bool hasStopped) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        string[] before = hasKeptOne ? [await KeepFirstAsync(cluster, "a")] : [];
        await NoticeHashAsync(cluster, "a");
        await cluster.CrashAsync("a");
        var mark = Assert.Single(Files(cluster, "a", ".hash-differs"));
        if (hasStopped)
            File.Copy(cluster.SnapshotsOfShop("a")[0], cluster.SnapshotsOfShop("a")[0] + ".differs");
        else
            File.Copy(mark, Path.ChangeExtension(mark, ".differs"));
        File.Delete(mark);

        for (var rollout = 0; rollout < 2; rollout++)
        {
            await DeployBehindAsync(cluster, "a", Salted());
            await cluster.ReadyAsync();
            await NoticeHashAsync(cluster, "a");
        }

        var kept = Files(cluster, "a", ".aside");
        Assert.Equal(before.Length + 1, kept.Length);
        Assert.All(kept.Union(before), file => Assert.Contains(cluster["a"].Status.Notices, notice => notice.Contains(file)));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task No_state_is_kept_after_the_hashes_agree_again() => VirtualTime.RunAsync(async () =>
    {
        var mended = new Release { Hash = items => (ulong)items.Count };
        await using var cluster = await StartAsync();
        await NoticeHashAsync(cluster, "a");
        await cluster.RollAsync(mended);
        await cluster.FillAsync("a", 1);
        await cluster.UntilAsync(() => Files(cluster, "a", ".hash-differs") is [], "a majority confirms the hash");

        await DeployBehindAsync(cluster, "a", mended);
        await cluster.ReadyAsync();

        Assert.Empty(Files(cluster, "a", ".aside"));
    });

    private Release Salted()
    {
        var salt = ++processes;
        return new Release { Hash = _ => salt };
    }

    private async Task<SimulatedCluster> StartAsync(string protocol = "paxos")
    {
        // The test kit runs a failed seed twice.
        processes = 0;
        var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{ShopCalls.Compacting}", setup: Salted().Setup);
        cluster.ComparesReplicas = false;
        foreach (var node in cluster.Others("a"))
            await cluster.RollAsync(Salted(), nodes: node);
        // Without a snapshot of its own, a restarted replica may have no state to keep yet.
        await cluster.FillAsync("a", 12);
        return cluster;
    }

    private async Task<string> KeepFirstAsync(SimulatedCluster cluster, string node)
    {
        await NoticeHashAsync(cluster, node);
        await DeployBehindAsync(cluster, node, Salted());
        await cluster.ReadyAsync();
        return Assert.Single(Files(cluster, node, ".aside"));
    }

    private async Task OutvoteAsync(SimulatedCluster cluster)
    {
        foreach (var node in cluster.Others("a"))
        {
            var faulty = Salted() with { OnApply = item => item is "refund" ? throw new InvalidOperationException() : "" };
            await cluster.RollAsync(faulty, nodes: node);
        }
        Assert.Equal("refund", await Eventually.SucceedsAsync(() => cluster.ShopAt("a").ApplyAsync("refund")));
        await cluster.StoppedAsync("a");
    }

    private static async Task NoticeHashAsync(SimulatedCluster cluster, string node)
    {
        await Eventually.SucceedsAsync(() => cluster.ShopAt(node).ApplyAsync("-"));
        await cluster.UntilAsync(() => Files(cluster, node, ".hash-differs") is [_], $"{node} notices the other hashes");
    }

    // The others compact their logs while the node is down.
    private static async Task DeployBehindAsync(SimulatedCluster cluster, string node, Release release)
    {
        if (cluster.Up.Contains(node))
            await cluster.CrashAsync(node);
        var applied = cluster.Up.Max(other => cluster.ShopStatus(other).Applied);
        while (cluster.Up.Any(other => cluster.ShopStatus(other).Trimmed <= applied + 10))
            await Eventually.SucceedsAsync(() => cluster.ShopAt(cluster.Up[0]).ApplyAsync("-"));
        await cluster.DeployAsync(node, release.Setup);
    }

    private static string[] Files(SimulatedCluster cluster, string node, string suffix) =>
        Directory.GetFiles(Path.Combine(cluster.DirectoryOf(node), "snapshots"), $"{Shop.Name}-*{suffix}");
}
