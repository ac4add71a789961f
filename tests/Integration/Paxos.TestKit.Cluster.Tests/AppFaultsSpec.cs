using Akka.Actor;
using Akka.Cluster.Sharding;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>A spec can aim faults at an app's own writes and messages.</summary>
public sealed class AppFaultsSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_node_crashes_during_a_write(bool isStored) => RunAsync(nodes: 1, async (app, cluster) =>
    {
        var crash = cluster.Store.CrashDuringWriteAsync(isStored, "shelf-1");
        await app.StockAsync("a", parcel: 1, shelf: 0);
        var answer = app.StockAsync("a", parcel: 2, shelf: 1);

        cluster.Start(await crash);

        await cluster.ReadyAsync();
        Assert.False(answer.IsCompletedSuccessfully);
        Assert.Equal(isStored ? [1, 2] : [1], await app.StoredAsync());
    });

    [Fact]
    public Task The_store_is_slow_or_unavailable_until_it_heals() => RunAsync(nodes: 1, async (app, cluster) =>
    {
        await app.StockAsync("a", parcel: 1);
        cluster.Store.Slow(4 * Second);
        Assert.InRange(await DurationAsync(app.StockAsync("a", parcel: 2)), Second, 4.1 * Second);

        cluster.Store.Fail("a");
        for (var attempt = 0; attempt < 12; attempt++)
            await Assert.ThrowsAsync<AskTimeoutException>(() => app.StockAsync("a", parcel: 3));
        await Assert.ThrowsAsync<TimeoutException>(() => app.StoredAsync());
        cluster.Store.Heal();

        await app.StockAsync("a", parcel: 4);
        Assert.Equal([1, 2, 4], await app.StoredAsync());
        Assert.InRange(cluster.Store.Failures, 13, int.MaxValue);
        Assert.Throws<ArgumentException>(() => cluster.Store.Fail("z"));
    });

    [Fact]
    public Task Each_fault_of_the_network_reaches_into_the_envelopes() => RunAsync(nodes: 2, async (app, cluster) =>
    {
        var (network, fromA) = (cluster.Network, cluster.Network.Watch<Stock>(from: "a", to: "b"));
        await app.StockAsync("a", parcel: 1);
        var (far, all) = (fromA.Fired == 1 ? "a" : "b", network.Watch<object>());

        network.Lose<Stock>(times: 1);
        await Assert.ThrowsAsync<AskTimeoutException>(() => app.StockAsync(far, parcel: 2));
        network.Lose<Stocked>(to: far, times: 1);
        await Assert.ThrowsAsync<AskTimeoutException>(() => app.StockAsync(far, parcel: 3));
        Assert.Equal(3, all.Fired);
        network.Delay<ShardingEnvelope>(Second, times: 1);
        Assert.InRange(await DurationAsync(app.StockAsync(far, parcel: 4)), Second, 1.1 * Second);
        var (held, late) = (network.Hold<Stock>(times: 1), app.StockAsync(far, parcel: 5));
        await app.StockAsync(far, parcel: 6);
        network.Release(held);
        await late;
        network.Duplicate<Stock>(times: 1);
        var answers = network.Watch<Stocked>();
        await app.StockAsync(far, parcel: 7);

        await answers.FiredAsync(count: 2);
        await network.AllExhaustedAsync();
        Assert.Equal([1, 3, 4, 6, 5, 7], await app.StoredAsync());
        Assert.Throws<ArgumentException>(() => network.Lose<Stock>(group: "default"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_new_process_does_not_reuse_the_paths_of_asks() => RunAsync(nodes: 1, async (_, cluster) =>
    {
        var before = Paths();

        await cluster.RestartAsync("a");

        Assert.Empty(before.Intersect(Paths()));

        List<string> Paths() =>
            [.. Enumerable.Range(0, 100).Select(_ => ((ExtendedActorSystem)cluster.System("a")).Provider.TempPath().Name)];
    });

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(FaultKinds.All, null, true)]
    [InlineData(FaultKinds.All, AppFaults.None, false)]
    [InlineData(FaultKinds.SlowDisk | FaultKinds.MessageLoss, null, false)]
    [InlineData(FaultKinds.None, AppFaults.SlowStore, true)]
    public Task They_are_drawn_with_all_kinds_or_on_request(FaultKinds kinds, AppFaults? ofApp, bool areDrawn) =>
        RunAsync(nodes: 3, async (app, cluster) =>
        {
            await app.StockAsync("a", parcel: 0);
            cluster.AppFaults = ofApp;

            var load = await cluster.ExploreAsync(kinds, 30 * Second, (node, parcel) => app.StockAsync(node, parcel));

            Assert.Equal(areDrawn, load.Faults.Any(line => Enum.GetNames<AppFaults>().Any(line.Contains)));
        });

    internal static Task RunAsync(int nodes, Func<Warehouse, SimulatedCluster, Task> spec, Action<string>? output = null) =>
        VirtualTime.RunAsync(new VirtualTimeOptions { Output = output }, async () =>
        {
            var app = new Warehouse();
            await using var cluster = await app.StartAsync(nodes);
            await spec(app, cluster);
        });

    private static async Task<TimeSpan> DurationAsync(Task begun)
    {
        var since = VirtualTime.Elapsed;
        await begun;
        return VirtualTime.Elapsed - since;
    }
}
