using Paxos.Actors.Registers;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A stream of writes sends no Chosen to a follower on which nobody waits, and delays nobody who does.</summary>
[Trait("Protocol", "paxos")]
public sealed class IdleFollowerSpec
{
    private const int Writes = 40;

    [Fact]
    public Task An_idle_follower_learns_from_the_next_Accept_and_the_last_entry_soon() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (leader, follower) = await BecomeIdleAsync(cluster);
        var told = cluster.Network.Watch<Chosen>(to: follower);

        await WriteAsync(cluster, leader);

        Assert.InRange(told.Fired, 0, Writes / 4);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(25));
        Assert.Equal(AppliedOn(cluster, leader), AppliedOn(cluster, follower));
    });

    [Theory]
    [InlineData("write")]
    [InlineData("read")]
    [InlineData("local read")]
    public Task A_call_right_after_a_stream_of_writes_waits_for_no_timer(string call) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (leader, follower) = await BecomeIdleAsync(cluster);
        await WriteUntilHeldAsync(cluster, leader, follower);

        await (call switch
        {
            "write" => (Task)cluster[follower].Register<int>("k").WriteAsync(-1),
            "read" => cluster[follower].Registers.ReadAsync("k"),
            _ => cluster[follower].Registers.ReadAsync("k", Consistency.Local),
        });
        await VirtualTime.DelayAsync(Moment);

        // The timer would have told the other follower too.
        var applied = AppliedOn(cluster, leader);
        Assert.Equal((applied, applied - 1), (AppliedOn(cluster, follower), AppliedOn(cluster, cluster.Others(leader)[1])));
    });

    [Theory]
    [InlineData("watch")]
    [InlineData("local reads")]
    [InlineData("pauses")]
    public Task Each_Chosen_is_sent_at_once_unless_a_stream_meets_an_idle_follower(string reason) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Others(leader)[0];
        await using var watch = cluster[follower].Registers.WatchAsync("other", isPrefix: false).GetAsyncEnumerator();
        if (reason is "watch")
            Assert.True(await watch.MoveNextAsync());
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        if (reason is "local reads")
            await cluster[follower].Registers.ReadAsync("k", Consistency.Local);
        var offers = cluster.Network.Watch(envelope => envelope.Message is Accepted { CanWait: true } && $"{envelope.From.Id}" == follower);

        for (var i = 0; i < Writes; i++)
        {
            await cluster[leader].Register<int>("k").WriteAsync(i);
            await VirtualTime.DelayAsync(reason is "pauses" ? TimeSpan.FromMilliseconds(15) : Moment);
            Assert.Equal(AppliedOn(cluster, leader), AppliedOn(cluster, follower));
        }

        Assert.Equal(0, offers.Fired);
    });

    private static TimeSpan Moment => TimeSpan.FromMilliseconds(2);

    private static ulong AppliedOn(SimulatedCluster cluster, string node) => (ulong)cluster[node].Status.Groups[0].Applied;

    private static async Task<(string Leader, string Follower)> BecomeIdleAsync(SimulatedCluster cluster)
    {
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Others(leader)[0];
        await cluster[follower].Register<int>("k").WriteAsync(0);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        await WriteAsync(cluster, leader);
        return (leader, follower);
    }

    private static async Task WriteAsync(SimulatedCluster cluster, string node)
    {
        for (var i = 0; i < Writes; i++)
            await cluster[node].Register<int>("k").WriteAsync(i);
    }

    // Ends with a Chosen that is held back, and with a timer that has just begun.
    private static async Task WriteUntilHeldAsync(SimulatedCluster cluster, string leader, string follower)
    {
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(50));
        var offers = cluster.Network.Watch(envelope => envelope.Message is Accepted { CanWait: true } && $"{envelope.From.Id}" == follower);
        for (var i = 0; i < Writes && offers.Fired < 2; i++)
            await cluster[leader].Register<int>("k").WriteAsync(i);
        await VirtualTime.DelayAsync(Moment);
        Assert.True(AppliedOn(cluster, follower) < AppliedOn(cluster, leader));
    }
}
