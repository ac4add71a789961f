using Paxos.Actors.Exceptions;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;

namespace Paxos.Coordination.Tests;

public sealed class LateAnswersSpec
{
    private const string Leases = "paxos-leases";

    [Fact]
    public Task A_lock_whose_answer_comes_after_its_timeout_is_not_returned() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (leader, slow) = await RolesAsync(cluster);
        var deaf = Deafen(cluster, slow);
        await using var holders = LeaseKeeper.Of(cluster[leader]).WatchAsync("lock/job", default).GetAsyncEnumerator();
        Assert.True(await holders.MoveNextAsync());
        var trying = cluster[slow].Lock("job").TryAcquireAsync();
        Assert.True(await holders.MoveNextAsync());
        Assert.NotEqual(0UL, holders.Current.Token);
        await using var rival = await cluster[leader].Lock("job").AcquireAsync();
        deaf.Stop();
        Assert.Null(await trying);
        Assert.True(rival.IsHeld);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task An_observer_never_goes_back_to_an_earlier_leader(bool endsWithoutLeader) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (leader, slow) = await RolesAsync(cluster);
        var election = cluster[leader].Election("boss");
        var first = await election.CampaignAsync("first");
        var late = cluster.Network.Hold<ReadConfirmed>(to: slow, group: Leases);
        await using var seen = cluster[slow].Election("boss").ObserveAsync().GetAsyncEnumerator();
        var reading = seen.MoveNextAsync();
        await late.FiredAsync();
        await first.ResignAsync();
        await (await election.CampaignAsync("second")).ResignAsync();
        var third = endsWithoutLeader ? null : await election.CampaignAsync("third");
        await cluster.AllAppliedAsync();
        late.Stop();
        cluster.Network.Release(late);
        Assert.True(await reading);
        Assert.Equal(endsWithoutLeader ? null : "third", seen.Current?.Value);

        await (third?.ResignAsync() ?? Task.CompletedTask);
        await using var fourth = await election.CampaignAsync("fourth");
        List<string?> next = [];
        while (next.LastOrDefault() != "fourth" && await seen.MoveNextAsync())
            next.Add(seen.Current?.Value);
        Assert.Equal(endsWithoutLeader ? ["fourth"] : [null, "fourth"], next);
    });

    [Fact]
    public Task A_call_that_was_cancelled_before_it_began_has_no_effect() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var cancelled = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster["a"].Register<int>("n").WriteAsync(1, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster["a"].DecideAsync("color", "red", cancelled));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.NotNull(await cluster["a"].Register<int>("n").TryReplaceAsync(0, 2));
    });

    [Fact]
    public Task At_the_quota_a_new_lock_is_refused_and_a_held_one_is_renewed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, settings: "paxos.quota-bytes = 20000");
        var keeper = LeaseKeeper.Of(cluster["a"]);
        var held = await keeper.AcquireAsync("held", "me", new LockOptions().Times, waits: false, "", onWithdrawal: null, default);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(async () =>
        {
            for (var i = 0; i < 100; i++)
                await cluster["a"].Lock($"{i}").AcquireAsync();
        });
        Assert.Equal(NotAppliedReason.QuotaExceeded, refused.Reason);
        Assert.True(await keeper.RenewAsync(held!, default));
    });

    private static async Task<(string Leader, string Follower)> RolesAsync(SimulatedCluster cluster)
    {
        var leader = await cluster.LeaderAsync(group: Leases);
        await cluster.AllAppliedAsync();
        return (leader, cluster.Names.First(node => node != leader));
    }

    private static Fault Deafen(SimulatedCluster cluster, string node) =>
        cluster.Network.Lose(envelope => envelope.To.Id.ToString() == node && envelope.Group.ToString() == Leases);
}
