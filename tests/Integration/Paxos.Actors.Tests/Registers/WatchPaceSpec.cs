using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A member's watch gives every event at its consumer's pace, and a reset only if the history lacks one.</summary>
public sealed class WatchPaceSpec
{
    private static readonly byte[] Value = new byte[100];

    [Theory]
    [InlineData("watch-buffer = 3", false)]
    [InlineData("watch-buffer = 3", true)]
    [InlineData("watch-buffer-bytes = 1", false)]
    [InlineData("watch-buffer-bytes = 1", true)]
    public Task A_watch_beyond_its_buffer_gets_every_event(string limit, bool resumes) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.log.{limit}", nodes: 1);
        var store = cluster["a"].Registers;
        await using var watch = Watch(cluster, "k/", after: (await store.WriteAsync("other", Value)).Version);
        var first = resumes ? null : NextAsync(watch);
        List<string> expected = [];
        foreach (var keys in Enumerable.Range(0, 40).Select(round => round % 10 == 9 ? 200 : 1 + (round % 3)))
        {
            await store.WriteAsync("other", Value);
            var steps = Enumerable.Range(0, keys).Select(key => RegisterStep.Put($"k/{key}", Value));
            var revision = (await store.TransactAsync(new() { Then = [.. steps, RegisterStep.Put("other", Value)] })).Revision;
            expected.AddRange(Enumerable.Range(0, keys).Select(key => $"Put k/{key} {revision}"));
        }

        List<string> seen = [await (first ?? NextAsync(watch))];
        while (seen.Count < expected.Count)
            seen.Add(await NextAsync(watch));
        Assert.Equal(expected, seen);
    });

    [Theory]
    [InlineData(3, "Put Put Put")]
    [InlineData(4, "Put Put Put Reset")]
    public Task A_stalled_watch_is_reset_only_if_the_history_lacks_its_own_event(int writes, string expected) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log { watch-buffer = 3, watch-history-events = 5 }", nodes: 1);
        await using var watch = Watch(cluster, "quiet", after: null);
        await NextAsync(watch);
        for (var i = 0; i < writes; i++)
        {
            await cluster["a"].Registers.WriteAsync("quiet", Value);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => cluster["a"].Registers.WriteAsync("busy", Value)));
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(11));
        }
        foreach (var kind in expected.Split(' '))
            Assert.StartsWith(kind, await NextAsync(watch), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("watches")]
    [InlineData("learner-*")]
    public Task A_watch_outlasts_the_restart_of_an_actor(string actor) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await using var watch = Watch(cluster, "k", after: null);
        await NextAsync(watch);
        var before = await cluster["a"].Registers.WriteAsync("k", Value);
        var stopped = await cluster.System("a").ActorSelection($"/user/paxos/log-default/{actor}").ResolveOne(TimeSpan.FromSeconds(1));
        stopped.Tell(PoisonPill.Instance);
        Assert.Equal($"Put k {before.Version}", await NextAsync(watch));
        var next = NextAsync(watch);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var after = await cluster["a"].Registers.WriteAsync("k", Value);
        Assert.Equal($"Put k {after.Version}", await next);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_number_above_the_groups_index_gets_a_reset(bool isLocal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var written = await cluster["a"].Registers.WriteAsync("k", Value);
        await using var watch = Watch(cluster, "k", after: written.Version + 1, isLocal);
        Assert.Equal($"Reset k {written.Version}", await NextAsync(watch));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_node_that_lags_waits_and_gives_no_reset(bool isLocal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Network.Partition(["a"], ["b", "c"]);
        await cluster.LeaderAsync(except: "a");
        await using var watch = Watch(cluster, "k", after: (await cluster["b"].Registers.WriteAsync("k", Value)).Version, isLocal);
        var next = NextAsync(watch);
        var written = await cluster["b"].Registers.WriteAsync("k", Value);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(15));
        Assert.False(next.IsCompleted);
        cluster.Network.Heal();
        Assert.Equal($"Put k {written.Version}", await next);
    });

    [Fact]
    public Task An_open_watch_reads_on_from_the_history_of_a_peers_snapshot() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            "paxos.log { snapshot-every-slots = 10, snapshot-soonest-slots = 10, retain-slots = 1, watch-buffer = 3 }");
        await using var watch = Watch(cluster, "k", after: null);
        await NextAsync(watch);
        var chunks = cluster.Network.Watch<SnapshotChunk>(to: "a");
        cluster.Network.Partition(["a"], ["b", "c"]);
        await cluster.LeaderAsync(except: "a");
        List<string> expected = [];
        while (expected.Count < 35)
            expected.Add($"Put k {(await cluster["b"].Registers.WriteAsync("k", Value)).Version}");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        cluster.Network.Heal();
        foreach (var each in expected)
            Assert.Equal(each, await NextAsync(watch));
        Assert.NotEqual(0, chunks.Fired);
    });

    [Fact]
    public Task Stalled_watches_hold_the_limit_plus_one_event_each_and_lose_nothing() => VirtualTime.RunAsync(async () =>
    {
        const int Limit = 100_000, Stalled = 200, EventBytes = 300;
        await using var cluster = await Simulated.StartAsync($"paxos.log.watch-buffer-bytes = {Limit}", nodes: 1);
        var watches = Enumerable.Range(0, Stalled).Select(_ => Watch(cluster, "k", after: null)).ToList();
        await Task.WhenAll(watches.Select(NextAsync));
        var written = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => cluster["a"].Registers.WriteAsync("k", Value)));
        var memory = cluster["a"].Settings.Buffers.Watches;
        await cluster.UntilAsync(() => memory.Bytes >= Limit, "the buffer is full");
        Assert.InRange(memory.Bytes, Limit, Limit + (Stalled * EventBytes));
        foreach (var version in written.Select(write => write.Version).Order())
            Assert.Equal($"Put k {version}", await NextAsync(watches[0]));
        foreach (var watch in watches)
            await watch.DisposeAsync();
        Assert.Equal(0, memory.Bytes);
    });

    [Fact]
    public Task Canceling_releases_the_memory_of_a_stalled_watch() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var ending = new CancellationTokenSource();
        await using var watch = Watch(cluster, "k", after: null, ct: ending.Token);
        await NextAsync(watch);
        await cluster["a"].Registers.WriteAsync("k", Value);
        var memory = cluster["a"].Settings.Buffers.Watches;
        await cluster.UntilAsync(() => memory.Bytes > 0, "the event waits");
        await ending.CancelAsync();
        Assert.Equal(0, memory.Bytes);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NextAsync(watch));
    });

    private static IAsyncEnumerator<RegisterEvent> Watch(
        SimulatedCluster cluster, string name, ulong? after, bool isLocal = false, CancellationToken ct = default) =>
        ((ReplicatedRegisters)cluster["a"].Registers).Calls
            .WatchAsync(name, isPrefix: name.EndsWith('/'), after, new WatchMode { IsLocal = isLocal }, ct).GetAsyncEnumerator(ct);

    private static async Task<string> NextAsync(IAsyncEnumerator<RegisterEvent> watch)
    {
        do
            Assert.True(await watch.MoveNextAsync());
        while (watch.Current.Kind == RegisterEventKind.Progress);
        return $"{watch.Current.Kind} {watch.Current.Key} {watch.Current.Version}";
    }
}
