using Paxos.Actors;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>While leases are switched on node by node, an app can fail over to a member that does not have them yet.</summary>
public sealed class MemberWithoutLeasesSpec
{
    private static readonly LockOptions Lasting = new() { Timeout = TimeSpan.FromHours(1) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_lock_is_given_back_although_that_member_refuses_it(bool isCancelled) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var app = await StartAsync(cluster);
        var held = await app.Lock("job", Lasting).AcquireAsync();
        if (isCancelled)
            await held.DisposeAsync();

        ForceFailoverToC(cluster);
        if (isCancelled)
        {
            using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), VirtualTime.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => app.Lock("job", Lasting).AcquireAsync(impatient.Token));
        }
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));
        await AssertRefusedAsync(app, "other");
        if (!isCancelled)
            await held.DisposeAsync();
        Assert.Null(await cluster["a"].Lock("job").TryAcquireAsync());

        await cluster.RestartAsync("c");

        await cluster.UntilAsync(async () => await cluster["a"].Lock("job").TryAcquireAsync() is not null, "the lock is free");
    });

    [Fact]
    public Task A_request_that_one_member_has_applied_and_that_member_refuses_is_withdrawn() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var app = await StartAsync(cluster);
        await (await app.Lock("job", Lasting).AcquireAsync()).DisposeAsync();
        ForceFailoverToC(cluster);

        await AssertRefusedAsync(app, "job");
        Assert.Null(await cluster["a"].Lock("job").TryAcquireAsync());
        await cluster.RestartAsync("c");

        await cluster.UntilAsync(async () => await cluster["a"].Lock("job").TryAcquireAsync() is not null, "the lock is free");
    });

    private static async Task AssertRefusedAsync(PaxosClient app, string name)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(15), VirtualTime.Clock);
        var refused = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => app.Lock(name, Lasting).AcquireAsync(limit.Token));
        Assert.Contains("hosts no state machine", refused.Message, StringComparison.Ordinal);
    }

    // Node c has no leases, and the app cannot reach it yet.
    private static async Task<PaxosClient> StartAsync(SimulatedCluster cluster)
    {
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c", "paxos.leases = off");
        await cluster.ReadyAsync();
        var app = cluster.StartApp();
        cluster.Network.Cut("app", "c");
        return app;
    }

    // Nodes a and b still get the calls of the app, but their replies are lost.
    private static void ForceFailoverToC(SimulatedCluster cluster)
    {
        cluster.Network.Heal();
        cluster.Network.CutOneWay("a", "app");
        cluster.Network.CutOneWay("b", "app");
    }
}
