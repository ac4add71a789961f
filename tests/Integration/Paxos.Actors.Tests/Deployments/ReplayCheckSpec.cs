using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>After a crash, a release that treats an acknowledged command differently does not serve its replay.</summary>
public sealed class ReplayCheckSpec
{
    private const string Acknowledged = "tea, piano, cake";

    private static readonly Release Earlier = new();

    private static readonly Release Limited = new()
    {
        OnApply = item => item == "piano" ? throw new InvalidOperationException("That is too large.") : "",
    };

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task No_node_serves_a_replay_that_differs_and_the_earlier_release_brings_the_results_back(string protocol) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol);

        await cluster.CrashIntoAsync(Limited);

        var served = cluster.Names.Select(node => ServedWithinAsync(cluster, node, TimeSpan.FromSeconds(5))).ToList();
        Assert.All(await Task.WhenAll(served), Assert.Empty);
        var advice = await cluster.StoppedAsync("a");
        Assert.Contains("gives other results or another state than this node had before", advice, StringComparison.Ordinal);
        Assert.Contains("'paxos accept-results shop'", advice, StringComparison.Ordinal);
        Assert.All(cluster.Names, node => Assert.Empty(cluster.SnapshotsOfShop(node, "*")));
        await cluster["a"].Register<string>("other groups").WriteAsync("serve");

        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Earlier.Setup);
        await AllHaveAsync(cluster, Acknowledged);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task One_call_accepts_the_new_results_although_no_replica_serves(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol);
        await cluster.CrashIntoAsync(Limited);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        var lost = cluster.Network.Lose<AcceptResults>(times: 2);

        Assert.Equal(["a", "b", "c"], await cluster["b"].AcceptResultsAsync(Shop.Name));

        Assert.Equal(2, lost.Fired);
        await AllHaveAsync(cluster, "tea, cake");
        await cluster.ShopAt("c").ApplyAsync("jam");
        Assert.Empty(await cluster["b"].AcceptResultsAsync(Shop.Name));
        await cluster.CrashIntoAsync(Limited);
        await AllHaveAsync(cluster, "tea, cake, jam");
    });

    [Theory]
    [InlineData("paxos", 0)]
    [InlineData("raft", 0)]
    public Task A_withheld_replica_takes_the_state_of_a_good_one_and_can_lead_again(string protocol, int later) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"paxos.protocol = {protocol}\npaxos.log.snapshot-chunk-bytes = 1024");
        await cluster.FillAsync("b", 100);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        await cluster.CrashAsync("a");
        await cluster.LeaderAsync(except: "a", Shop.Name);
        await cluster.FillAsync("b", later);
        var (items, lost) = (await cluster.ItemsAsync("b"), cluster.Network.Lose<SnapshotChunk>(to: "a", times: 1));

        await cluster.DeployAsync("a", Limited.Setup);

        await AllHaveAsync(cluster, items);
        Assert.Equal(1, lost.Fired);
        Assert.Single(cluster.Lines("a", "instead of its own replay"));
        cluster.Network.Lose(sent => $"{sent.From.Id}" != "a" && sent.Message is Protocol.MultiPaxos.Prepare or Protocol.Raft.PreVote);
        var leader = await cluster.LeaderAsync(group: Shop.Name);
        if (leader != "a")
            await cluster.CrashAsync(leader);
        await cluster.UntilAsync(() => $"{cluster.ShopStatus("a").Leader}" == "a", "a leads the machine's group");
        Assert.Equal("jam", await cluster.ShopAt("a").ApplyAsync("jam"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_majority_vouches_for_a_replica_that_has_forgotten_the_recorded_slot() =>
        A_withheld_replica_takes_the_state_of_a_good_one_and_can_lead_again("paxos", later: 1100);

    [Fact]
    public Task A_withheld_replica_does_not_take_the_state_of_nodes_that_have_skipped_their_check() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        File.Delete(cluster.DigestOfShop("b"));
        File.WriteAllBytes(cluster.DigestOfShop("c"), File.ReadAllBytes(cluster.DigestOfShop("c"))[..^5]);
        var asked = cluster.Network.Watch<StateWanted>(group: Shop.Name);

        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Limited.Setup);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(["tea, cake", "tea, cake"], [await cluster.ItemsAsync("b"), await cluster.ItemsAsync("c")]);
        Assert.True(asked.Fired > 2);
        Assert.True(cluster.ShopStatus("a").IsStopped);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_node_that_was_down_does_not_serve_the_results_that_the_others_withhold(bool rollsBack) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, setup: Earlier.Setup);
        cluster.ComparesReplicas = false;
        await cluster.CrashAsync("a");
        await cluster.LeaderAsync(except: "a", Shop.Name);
        foreach (var item in Acknowledged.Split(", "))
            await Eventually.SucceedsAsync(() => cluster.ShopAt("b").ApplyAsync(item, idempotencyKey: item));

        await cluster.CrashIntoAsync(Limited, "b", "c");
        await cluster.DeployAsync("a", Limited.Setup);
        await cluster.StoppedAsync("b");

        Assert.Empty(await ServedWithinAsync(cluster, "a", TimeSpan.FromSeconds(5)));
        Assert.True(cluster.ShopStatus("a") is { Applied: > 3, IsStopped: false });
        Assert.Contains("when a majority has checked its replay", cluster["a"].Status.Missing, StringComparison.Ordinal);
        if (rollsBack)
        {
            await Task.WhenAll(cluster.Names.Select(cluster.StopAsync));
            foreach (var node in cluster.Names)
                await cluster.DeployAsync(node, Earlier.Setup);
        }
        else
        {
            await cluster["a"].AcceptResultsAsync(Shop.Name);
        }
        await AllHaveAsync(cluster, rollsBack ? Acknowledged : "tea, cake");
    });

    [Fact]
    public Task A_node_that_a_rollout_has_outvoted_serves_no_other_results_and_takes_a_copied_snapshot() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await cluster.RollAsync(Limited, nodes: ["a", "b"]);
        await Assert.ThrowsAsync<CommandFailedException>(() => cluster.ShopAt("a").ApplyAsync("piano"));
        await cluster.StoppedAsync("c");

        await cluster.DeployAsync("c", Limited.Setup);
        Assert.Empty(await ServedWithinAsync(cluster, "c", TimeSpan.FromSeconds(3)));

        await cluster.RollAsync(Limited, nodes: "a");
        await cluster.StopAsync("c");
        var newest = cluster.SnapshotsOfShop("a").OrderBy(file => file.Length).ThenBy(file => file, StringComparer.Ordinal).Last();
        File.Copy(newest, Path.Combine(cluster.DirectoryOf("c"), "snapshots", Path.GetFileName(newest)));
        cluster.Start("c");
        await AllHaveAsync(cluster, Acknowledged);
        await cluster.UntilAsync(() => cluster.SnapshotsOfShop("c", ".aside") is [_], "c keeps its former state aside");
    });

    [Fact]
    public Task A_hash_reveals_a_replay_that_changes_only_the_state() => VirtualTime.RunAsync(async () =>
    {
        var hashed = new Release { Hash = (ImmutableList<string> items) => (ulong)items.Sum(item => item.Length) };
        await using var cluster = await StartAsync(release: hashed);

        await cluster.CrashIntoAsync(hashed with { Stamp = "!" });

        Assert.Contains("another state", await cluster.StoppedAsync("a"), StringComparison.Ordinal);
    });

    [Fact]
    public Task No_version_comes_into_force_while_a_replica_is_withheld() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await cluster.RollAsync(Earlier with { NewestVersion = 1 }, nodes: ["a", "b"]);
        var offers = cluster.Network.Lose<StateOffered>();

        await cluster.CrashIntoAsync(Limited with { NewestVersion = 1 }, "c");
        await cluster.StoppedAsync("c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.True(offers.Fired > 0);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => cluster.ShopAt("a").ApplyAsync("1:jam"));
        Assert.Contains("the replay of node c has not passed its check", refused.Message, StringComparison.Ordinal);
        await cluster.DeployAsync("c", Earlier.Setup);
        await AllHaveAsync(cluster, Acknowledged);
    });

    [Fact]
    public Task A_replay_that_has_not_reached_the_record_serves_and_saves_nothing() => VirtualTime.RunAsync(async () =>
    {
        // With Raft, a node applies no entry at all without a quorum.
        await using var cluster = await StartAsync("paxos.protocol = paxos");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        var record = File.ReadAllBytes(cluster.DigestOfShop("a"));

        // Without a quorum, the node does not learn that its last entry is chosen.
        await cluster.DeployAsync("a", Limited.Setup, "paxos.log.snapshot-every-slots = 1");

        Assert.Empty(await ServedWithinAsync(cluster, "a", TimeSpan.FromSeconds(3)));
        Assert.True(cluster.ShopStatus("a") is { Applied: > 1, IsStopped: false });
        await cluster.StopAsync("a");
        Assert.Empty(cluster.SnapshotsOfShop("a", "*"));
        Assert.Equal(record, File.ReadAllBytes(cluster.DigestOfShop("a")));
    });

    [Theory]
    [InlineData("Build", "The likely cause is another release of the app, which")]
    [InlineData("Runtime", "another .NET, because the node ran on 10.0.3 before")]
    [InlineData("", "The machine's assembly and .NET are the same")]
    public Task The_status_names_the_likely_cause(string changed, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(nodes: 1);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        await cluster.CrashAsync("a");
        var file = new Actors.Storage.DigestFile(cluster.DigestOfShop("a"));
        var record = file.Read()!;
        file.TryWrite(record with
        {
            Build = changed == "Build" ? Guid.Empty : record.Build,
            Runtime = changed == "Runtime" ? new Version(10, 0, 3) : record.Runtime,
        });

        await cluster.DeployAsync("a", Limited.Setup);

        Assert.Contains(cause, await cluster.StoppedAsync("a"), StringComparison.Ordinal);
    });

    [Fact]
    public Task Only_the_machine_of_an_app_has_results_to_accept() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(nodes: 1);

        foreach (var name in (string[])["default", "shoq"])
        {
            var refused = await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].AcceptResultsAsync(name));
            Assert.Contains($"'{name}'", refused.Message, StringComparison.Ordinal);
        }
    });

    private static async Task<SimulatedCluster> StartAsync(string settings = "", Release? release = null, int nodes = 3)
    {
        var cluster = await SimulatedCluster.StartAsync(nodes, settings, (release ?? Earlier).Setup);
        cluster.ComparesReplicas = false;
        foreach (var item in Acknowledged.Split(", "))
            await cluster.ShopAt("a").ApplyAsync(item);
        return cluster;
    }

    private static async Task AllHaveAsync(SimulatedCluster cluster, string items)
    {
        await cluster.ReadyAsync();
        foreach (var node in cluster.Names)
            Assert.Equal(items, await cluster.ItemsAsync(node));
    }

    // Local reads and a watch need no quorum, so they would show any state of the replay.
    private static async Task<List<string>> ServedWithinAsync(SimulatedCluster cluster, string node, TimeSpan time)
    {
        List<string> served = [];
        using var end = new CancellationTokenSource();
        var watching = WatchAsync();
        for (var waited = TimeSpan.Zero; waited < time; waited += TimeSpan.FromMilliseconds(20))
        {
            try
            {
                served.Add(await cluster.ShopAt(node).QueryAsync((Shop shop) => string.Join(", ", shop.Items), Consistency.Local));
            }
            catch (NotAppliedException)
            {
                await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(20));
            }
        }
        await end.CancelAsync();
        await watching;
        return served;

        async Task WatchAsync()
        {
            try
            {
                var options = new WatchOptions { Consistency = Consistency.Local };
                await foreach (var change in cluster.ShopAt(node).WatchAsync("", isPrefix: true, options: options, ct: end.Token))
                    served.Add($"{change}");
            }
            catch (Exception e) when (e is NotAppliedException or OperationCanceledException)
            {
                // The watch ends when the node withholds its replica.
            }
        }
    }
}
