using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests;

/// <summary>
/// The classic cases of Multi-Paxos, with three real nodes and their journals in virtual time. Each node has a proposer, an acceptor and a
/// learner. Messages between the roles of one node are never lost, so a leader needs one other acceptor for a majority.
/// </summary>
public sealed class MultiPaxosStorySpec
{
    // The group of the registers. The locks have a log of their own.
    private const string Log = "default";

    [Fact]
    public Task One_Prepare_serves_many_slots() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var prepares = cluster.Network.Watch<LogPrepare>(from: second, to: third, group: Log);
        await cluster[leader].Members.TransferLeadershipAsync(second);
        await prepares.FiredAsync();

        // Each write waits for the one before it, so each has a slot of its own.
        var morePrepares = cluster.Network.Watch<LogPrepare>(group: Log);
        var accepts = cluster.Network.Watch<LogAccept>(accept => accept.IsFor("shade"), from: second, to: third);
        for (var i = 0; i < 10; i++)
            await cluster[second].Register<string>("color").WriteAsync($"shade {i}");

        Assert.Equal((0, 10), (morePrepares.Fired, accepts.Fired));
    });

    [Fact]
    public Task The_majority_elects_a_leader_although_a_Promise_is_lost() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var lost = cluster.Network.Lose<LogPromise>(from: third, group: Log);
        var late = cluster.Network.Lose<LogPromise>(from: leader, group: Log);
        var accepts = cluster.Network.Watch<LogAccept>(from: second, group: Log);
        var election = cluster[leader].Members.TransferLeadershipAsync(second);

        // Its own promise is no majority, so the candidate asks again, and proposes nothing.
        await late.FiredAsync(count: 2);
        Assert.Equal(0, accepts.Fired);

        late.Stop();
        await election;
        Assert.Equal(second, await cluster.LeaderAsync());
        await lost.FiredAsync();
    });

    [Fact]
    public Task The_majority_chooses_a_slot_although_an_Accepted_is_lost() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var lost = cluster.Network.Lose<LogAccepted>(accepted => accepted.IsFor("blue"), from: third);
        var late = cluster.Network.Lose<LogAccepted>(accepted => accepted.IsFor("blue"), from: second);
        var write = cluster[leader].Register<string>("color").WriteAsync("blue");

        // Its own vote is no majority, so the leader asks again, and the write waits.
        await late.FiredAsync(count: 2);
        Assert.False(write.IsCompleted);

        late.Stop();
        Assert.Equal("blue", (await write).Value);
        await lost.FiredAsync();
    });

    [Fact]
    public Task The_next_leader_adopts_a_value_that_one_survivor_has_accepted() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var lostAccept = cluster.Network.Lose<LogAccept>(accept => accept.IsFor("blue"), from: leader, to: third);
        var lostVote = cluster.Network.Lose<LogAccepted>(accepted => accepted.IsFor("blue"), from: second, to: leader);
        _ = cluster[leader].Register<string>("color").WriteAsync("blue");
        await lostAccept.FiredAsync();
        await lostVote.FiredAsync();

        // The caller dies with the leader, so nobody repeats the write. Only phase 1 can find it.
        await cluster.CrashAsync(leader);
        await cluster.LeaderAsync();
        Assert.Equal("blue", (await cluster[third].Register<string>("color").ReadAsync())?.Value);
    });

    [Fact]
    public Task The_next_leader_fills_a_gap_with_a_no_op() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var lost = cluster.Network.Lose<LogAccept>(accept => accept.IsFor("red"));
        _ = cluster[leader].Register<string>("hat").WriteAsync("red");
        await lost.FiredAsync(count: 2);
        var gap = cluster[leader].Status.Groups.Single(status => status.Group == Log).Chosen + 1;

        // The leader does not wait for the gap before it proposes the next slot.
        var votes = cluster.Network.Watch<LogAccepted>(accepted => accepted.Slot == gap + 1 && accepted.IsFor("blue"));
        _ = cluster[leader].Register<string>("coat").WriteAsync("blue");
        await votes.FiredAsync();

        var noOp = cluster.Network.Watch<Accept>(accept => accept.Slot == gap && accept.Entry == Entry.NoOp, group: Log);
        await cluster.CrashAsync(leader);
        await noOp.FiredAsync();
        Assert.Null(await cluster[second].Register<string>("hat").ReadAsync());
        Assert.Equal("blue", (await cluster[third].Register<string>("coat").ReadAsync())?.Value);
    });

    [Fact]
    public Task An_acceptor_keeps_its_promise_and_its_votes_through_restarts() => PlayAsync(async (cluster, leader, second, third) =>
    {
        var oldAccept = cluster.Network.Hold<LogAccept>(accept => accept.IsFor("red"), from: leader, to: third, times: 1);
        await cluster[leader].Register<string>("color").WriteAsync("red");

        // The third acceptor promises the next leader's ballot, but gets no Accept with that ballot.
        var promise = cluster.Network.Watch<LogPromise>(from: third, to: second, group: Log);
        var lost = cluster.Network.Lose<LogAccept>(from: second, to: third, group: Log);
        await cluster[leader].Members.TransferLeadershipAsync(second);
        await Task.WhenAll(oldAccept.FiredAsync(), promise.FiredAsync(), lost.FiredAsync());

        // After a restart, it still refuses the old leader's ballot.
        await cluster.RestartAsync(third);
        await cluster.ReadyAsync();
        var nack = cluster.Network.Watch<LogNack>(from: third, to: leader, group: Log);
        cluster.Network.Release(oldAccept);
        await nack.FiredAsync();

        // Two acceptors vote for blue. One dies and the other restarts, so only its journal has blue.
        lost.Stop();
        cluster.Network.Isolate(leader);
        await cluster[second].Register<string>("color").WriteAsync("blue");
        await cluster.CrashAsync(second);
        await cluster.RestartAsync(third);
        cluster.Network.Heal();
        await cluster.ReadyAsync();
        Assert.Equal("blue", (await cluster[leader].Register<string>("color").ReadAsync())?.Value);
    });

    // The seed decides which node leads first.
    private static Task PlayAsync(Func<SimulatedCluster, string, string, string, Task> story) => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, "paxos.protocol = paxos");
        var leader = await cluster.LeaderAsync();
        var others = cluster.Names.Where(node => node != leader).ToArray();
        await story(cluster, leader, others[0], others[1]);
    });
}
