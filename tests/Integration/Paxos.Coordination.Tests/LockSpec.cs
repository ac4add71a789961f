using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

public sealed class LockSpec
{
    private static readonly LockOptions Long = new() { Timeout = TimeSpan.FromMinutes(5) };

    [Fact]
    public async Task Who_asks_first_gets_the_lock_first()
    {
        await using var cluster = await PaxosCluster.StartAsync();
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
    }

    [Fact]
    public async Task Who_stops_waiting_loses_its_place()
    {
        await using var cluster = await PaxosCluster.StartAsync();
        var held = await Lock(cluster, "a").AcquireAsync();
        using var impatient = new CancellationTokenSource();
        var cancelled = Lock(cluster, "b").AcquireAsync(impatient.Token);
        await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("lock/reports", default)).Waiting == 1, "b waits");
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        // The lock's timeout is longer than this wait, so only b can have removed its place.
        await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("lock/reports", default)).Waiting == 0, "b waits no more");
        var since = cluster.Clock.GetTimestamp();
        await held.DisposeAsync();
        // A release waits at most 5 s for its answer. On a busy machine, it may take effect later.
        if (cluster.Clock.GetElapsedTime(since) > TimeSpan.FromSeconds(4))
            await cluster.UntilAsync(async () => (await Keeper(cluster).GetAsync("lock/reports", default)).Token == 0, "the lock is free");
        Assert.NotNull(await Lock(cluster, "c").TryAcquireAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_that_is_cancelled_before_its_answer_does_not_keep_the_lock(bool waits)
    {
        await using var cluster = await PaxosCluster.StartAsync();
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var caller = cluster.Names.First(node => node != leader);
        // The caller's node can send commands, but learns no results.
        var unanswered = cluster.Network.Lose(envelope => envelope.To.Id.ToString() == caller && envelope.Group.ToString() == "paxos-leases");
        using var impatient = new CancellationTokenSource();
        var cancelled = waits ? (Task)Lock(cluster, caller).AcquireAsync(impatient.Token) : Lock(cluster, caller).TryAcquireAsync(impatient.Token);
        await cluster.UntilAsync(async () => (await Keeper(cluster, leader).GetAsync("lock/reports", default)).Token > 0, "the lock is taken");

        await impatient.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        unanswered.Stop();
        await cluster.UntilAsync(async () => (await Keeper(cluster, leader).GetAsync("lock/reports", default)).Token == 0, "the lock is free");
    }

    [Fact]
    public async Task If_the_holder_dies_the_next_one_gets_the_lock_after_the_timeout()
    {
        await using var cluster = await PaxosCluster.StartAsync();
        await Lock(cluster, "a").AcquireAsync();
        var next = Lock(cluster, "b").AcquireAsync();
        await cluster.UntilAsync(async () => (await Keeper(cluster, "b").GetAsync("lock/reports", default)).Waiting == 1, "b waits");
        await cluster.CrashAsync("a");
        Assert.Null(await Lock(cluster, "c").TryAcquireAsync());
        // b may lose its place too, because the clock jumps. It asks again.
        cluster.Clock.Advance(Long.Timeout);
        Assert.True((await next).IsHeld);
    }

    [Fact]
    public async Task A_holder_that_is_cut_off_is_told()
    {
        await using var cluster = await PaxosCluster.StartAsync();
        var held = await cluster["a"].Lock("reports", new LockOptions { Timeout = TimeSpan.FromSeconds(2) }).AcquireAsync();
        var isTold = new TaskCompletionSource();
        held.Lost.Register(isTold.SetResult);
        cluster.Network.Isolate("a");
        var next = await Lock(cluster, "b").AcquireAsync();
        Assert.False(held.IsHeld);
        Assert.True(next.Token > held.Token);
        await isTold.Task.WaitAsync(TimeSpan.FromSeconds(60));
        await held.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_survives_a_change_of_the_leader()
    {
        await using var cluster = await PaxosCluster.StartAsync();
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var other = cluster.Names.First(node => node != leader);
        await using var held = await Lock(cluster, other).AcquireAsync();
        await cluster.CrashAsync(leader);
        await cluster.LeaderAsync(group: "paxos-leases");
        Assert.Null(await Lock(cluster, other).TryAcquireAsync());
        Assert.True(held.IsHeld);
    }

    [Fact]
    public async Task The_leader_is_known_to_all_and_the_next_candidate_follows()
    {
        await using var cluster = await PaxosCluster.StartAsync();
        var (a, b) = (cluster["a"].Election("boss", Long), cluster["b"].Election("boss", Long));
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
    }

    private static ILock Lock(PaxosCluster cluster, string node) => cluster[node].Lock("reports", Long);

    private static LeaseKeeper Keeper(PaxosCluster cluster, string node = "a") => LeaseKeeper.Of(cluster[node]);
}
