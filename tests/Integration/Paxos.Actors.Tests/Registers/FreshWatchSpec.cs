using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A watch on a node that is behind. The node has the value "old", and the others have acknowledged "new".</summary>
public sealed class FreshWatchSpec
{
    private static readonly WatchOptions Local = new() { Consistency = Consistency.Local };

    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("paxos", false)]
    [InlineData("paxos", true)]
    [InlineData("raft", true)]
    [Trait("Tier", "ci")]
    public Task The_first_value_waits_for_a_quorum(string protocol, bool restarts) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBehindAsync($"paxos.protocol = {protocol}");
        if (restarts)
            await cluster.RestartAsync("a");
        var fresh = Follow(cluster["a"].Register<string>("key").WatchAsync());
        var view = cluster["a"].Registers.OpenViewAsync<string>("key");
        await VirtualTime.DelayAsync(Long);
        Assert.Equal((0, false), (fresh.Count, view.IsCompleted));

        cluster.Network.Heal();
        await cluster.UntilAsync(() => fresh.Count > 0 && view.IsCompleted, "the watches have begun");
        Assert.Equal(["reset new"], fresh);
        Assert.Equal("new", (await view).Current.Items["key"].Value);
    });

    [Fact]
    public Task The_own_copy_and_the_history_need_no_quorum() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBehindAsync();
        var version = (await cluster["a"].Registers.ReadAsync("key", Consistency.Local))!.Version;
        var local = Follow(cluster["a"].Register<string>("key").WatchAsync(options: Local));
        var resumed = Follow(cluster["a"].Register<string>("key").WatchAsync(after: WatchPosition.EndOf(version - 1)));
        var probe = cluster.CreateTestProbe("a");
        var gateway = cluster.System("a").ActorOf(PaxosGateway.Props(cluster["a"]));
        gateway.Tell(new Subscribe<string>("key", probe.Ref) { Consistency = Consistency.Local }, Akka.Actor.ActorRefs.Nobody);
        await VirtualTime.DelayAsync(Long);
        Assert.Equal(["reset old"], local);
        Assert.Equal(["old"], resumed);
        Assert.Equal("old", (await probe.ExpectMsgAsync<Changed<string>>()).Changes[0].Value!.Value);
    });

    [Fact]
    public Task A_watch_that_resumes_before_the_history_gets_a_fresh_reset() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBehindAsync("paxos.log.watch-history-events = 1");
        var resumed = Follow(cluster["a"].Register<string>("key").WatchAsync(after: WatchPosition.EndOf(0)));
        await VirtualTime.DelayAsync(Long);
        cluster.Network.Heal();
        await cluster.UntilAsync(() => resumed.Count > 0, "the watch has begun");
        Assert.Equal(["reset new"], resumed);
    });

    [Fact]
    public Task A_client_gets_no_old_value_from_its_member() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBehindAsync();
        var app = cluster.StartApp();
        cluster.Network.Partition(["app"], ["b", "c"]);
        var fresh = Follow(app.Register<string>("key").WatchAsync());
        var local = Follow(app.Register<string>("key").WatchAsync(options: Local));
        await VirtualTime.DelayAsync(Long);
        Assert.Empty(fresh);
        Assert.Equal(["reset old"], local);

        cluster.Network.Heal("app");
        await cluster.UntilAsync(() => fresh.Count > 0, "the watch has begun");
        Assert.Equal(["reset new"], fresh);
    });

    [Fact]
    public Task A_local_watch_ahead_of_a_snapshot_goes_on_without_a_reset() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBehindAsync(
            "paxos.protocol = paxos\npaxos.log { snapshot-every-slots = 10, snapshot-soonest-slots = 10, retain-slots = 1 }");
        for (var i = 0; i < 33; i++)
            await cluster["b"].Register<string>("key").WriteAsync("newer");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var newest = await cluster["b"].Register<string>("key").WriteAsync("newest");
        var seen = Follow(cluster["a"].Register<string>("key").WatchAsync(WatchPosition.EndOf(newest.Version), Local));
        // Node a gets a snapshot, but not the entries after it.
        var entries = cluster.Network.Lose<Entries>(to: "a");
        cluster.Network.Heal();
        await cluster.UntilAsync(async () => await LocalAsync() is "newer", "a has restored a snapshot");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.Empty(seen);

        entries.Stop();
        await cluster["b"].Register<string>("key").WriteAsync("next");
        await cluster.UntilAsync(() => seen.Count > 0, "the watch has begun");
        Assert.Equal(["next"], seen);

        async Task<string> LocalAsync() =>
            System.Text.Encoding.UTF8.GetString((await cluster["a"].Registers.ReadAsync("key", Consistency.Local))!.Value.Span);
    });

    private static async Task<SimulatedCluster> StartBehindAsync(string settings = "")
    {
        var cluster = await Simulated.StartAsync(settings);
        await cluster["a"].Register<string>("key").WriteAsync("first");
        await cluster["a"].Register<string>("key").WriteAsync("old");
        await cluster.AllAppliedAsync();
        cluster.Network.Partition(["a"], ["b", "c"]);
        await cluster.LeaderAsync(except: "a");
        await cluster["b"].Register<string>("key").WriteAsync("new");
        return cluster;
    }

    private static List<string> Follow(IAsyncEnumerable<Change<string>> changes)
    {
        List<string> seen = [];
        _ = CollectAsync();
        return seen;

        async Task CollectAsync()
        {
            await foreach (var change in changes)
                seen.Add($"{(change.IsReset ? "reset " : "")}{change.Value?.Value}");
        }
    }
}
