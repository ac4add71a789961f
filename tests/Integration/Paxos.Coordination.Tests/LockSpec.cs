using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

public sealed class LockSpec
{
    [Fact]
    public Task Who_asks_first_gets_the_lock_first() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var held = await Lock(cluster, "a").AcquireAsync();
        Assert.Null(await Lock(cluster, "b").TryAcquireAsync());
        var waiting = new List<Task<IHeldLock>>();
        foreach (var node in (string[])["b", "c", "b", "a"])
        {
            waiting.Add(Lock(cluster, node).AcquireAsync());
            await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("lock/reports", default)).Waiting == waiting.Count, $"{node} waits");
        }
        var token = held.Token;
        foreach (var next in waiting)
        {
            Assert.False(next.IsCompleted);
            await held.DisposeAsync();
            Assert.False(held.IsHeld);
            held = await next;
            Assert.True(held.IsHeld);
            Assert.True(held.Token > token);
            token = held.Token;
        }
    });

    [Fact]
    public Task Who_stops_waiting_loses_its_place() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var held = await Lock(cluster, "a").AcquireAsync();
        using var impatient = new CancellationTokenSource();
        var cancelled = Lock(cluster, "b").AcquireAsync(impatient.Token);
        await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("lock/reports", default)).Waiting == 1, "b waits");
        // Node a may see the place before b has its answer. The next spec cancels a call without an answer.
        await Task.Delay(TimeSpan.FromMilliseconds(100), VirtualTime.Clock);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        // The release runs in the background, and takes one round trip.
        await Task.Delay(TimeSpan.FromMilliseconds(100), VirtualTime.Clock);
        Assert.Equal(0, (await Keeper(cluster).GetAsync("lock/reports", default)).Waiting);
        await held.DisposeAsync();
        Assert.NotNull(await Lock(cluster, "c").TryAcquireAsync());
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_call_that_is_cancelled_before_its_answer_does_not_keep_the_lock(bool waits) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var caller = cluster.Names.First(node => node != leader);
        // The caller's node can send commands, but learns no results.
        var unanswered = cluster.Network.Lose(envelope => envelope.To.Id.ToString() == caller && envelope.Group.ToString() == "paxos-leases");
        using var impatient = new CancellationTokenSource();
        var asked = VirtualTime.Elapsed;
        var cancelled = waits ? (Task)Lock(cluster, caller).AcquireAsync(impatient.Token) : Lock(cluster, caller).TryAcquireAsync(impatient.Token);
        await cluster.UntilAsync(async () => (await Keeper(cluster, leader).GetAsync("lock/reports", default)).Token > 0, "the lock is taken");

        await impatient.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        unanswered.Stop();
        await cluster.UntilAsync(async () => (await Keeper(cluster, leader).GetAsync("lock/reports", default)).Token == 0, "the lock is free");
        // The lock cannot have expired yet, so the caller has released it.
        Assert.InRange(VirtualTime.Elapsed - asked, TimeSpan.Zero, Holders.Interval);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task If_the_holder_dies_the_next_one_gets_the_lock_after_the_timeout(bool holderLeads) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (holder, second, third) = await Holders.ChooseAsync(cluster, holderLeads);
        var asked = VirtualTime.Elapsed;
        await Lock(cluster, holder).AcquireAsync();
        var next = Lock(cluster, second).AcquireAsync();
        await cluster.UntilAsync(async () => (await Keeper(cluster, second).GetAsync("lock/reports", default)).Waiting == 1, $"{second} waits");
        await cluster.CrashAsync(holder);
        Assert.Null(await Lock(cluster, third).TryAcquireAsync());
        Assert.True((await next).IsHeld);
        Holders.AssertJustExpired(asked, holderLeads);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_holder_that_is_cut_off_is_told(bool holderLeads) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (holder, second, _) = await Holders.ChooseAsync(cluster, holderLeads);
        var asked = VirtualTime.Elapsed;
        var held = await Lock(cluster, holder).AcquireAsync();
        var told = TimeSpan.MaxValue;
        held.Lost.Register(() => told = VirtualTime.Elapsed);
        cluster.Network.Isolate(holder);
        var next = await Lock(cluster, second).AcquireAsync();
        Holders.AssertToldInTime(asked, told);
        Holders.AssertJustExpired(asked, holderLeads);
        Assert.False(held.IsHeld);
        Assert.True(next.Token > held.Token);
        await held.DisposeAsync();
    });

    [Fact]
    public Task A_lock_survives_a_change_of_the_leader() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var other = cluster.Names.First(node => node != leader);
        await using var held = await Lock(cluster, other).AcquireAsync();
        await cluster.CrashAsync(leader);
        await cluster.LeaderAsync(group: "paxos-leases");
        await VirtualTime.DelayAsync(2 * Holders.Timeout);
        Assert.Null(await Lock(cluster, other).TryAcquireAsync());
        Assert.True(held.IsHeld);
    });

    [Fact]
    public Task The_leader_is_known_to_all_and_the_next_candidate_follows() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (a, b) = (cluster["a"].Election("boss"), cluster["b"].Election("boss"));
        Assert.Null(await b.GetLeaderAsync());
        await using var seen = b.ObserveAsync().GetAsyncEnumerator();
        Assert.True(await seen.MoveNextAsync());
        Assert.Null(seen.Current);

        var first = await a.CampaignAsync("a:80");
        Assert.True(await seen.MoveNextAsync());
        Assert.Equal(new ElectedLeader("a:80", first.Token), seen.Current);
        Assert.Equal(seen.Current, await b.GetLeaderAsync());

        var second = b.CampaignAsync("b:80");
        await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("election/boss", default)).Waiting == 1, "b waits");
        await first.ResignAsync();
        Assert.Equal((await second).Token, (await a.GetLeaderAsync())!.Token);
        Assert.True(await seen.MoveNextAsync());
        Assert.Equal("b:80", seen.Current!.Value);
        await Assert.ThrowsAsync<ArgumentException>(() => a.CampaignAsync(new string('x', 5000)));
    });

    [Fact]
    public Task An_observer_waits_while_its_node_starts() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        await using var seen = cluster.Start("a").Election("boss").ObserveAsync().GetAsyncEnumerator();
        var first = seen.MoveNextAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));
        Assert.False(first.IsCompleted);

        cluster.Start("b");
        cluster.Start("c");

        Assert.True(await first);
        Assert.Null(seen.Current);
    });

    private static ILock Lock(SimulatedCluster cluster, string node) => cluster[node].Lock("reports");

    private static LeaseKeeper Keeper(SimulatedCluster cluster, string node = "a") => LeaseKeeper.Of(cluster[node]);
}
