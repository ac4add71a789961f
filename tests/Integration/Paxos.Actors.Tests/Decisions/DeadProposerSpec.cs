using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A proposer dies between its messages. A value that may be chosen must stay chosen.</summary>
public sealed class DeadProposerSpec
{
    [Fact]
    public Task One_that_dies_after_Prepare_leaves_the_second_free_to_choose() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var promised = cluster.Network.Lose<Promise>(to: "a");
        var accept = cluster.Network.Watch<Accept>(from: "a");
        var abandoned = cluster["a"].DecideAsync("color", "blue");
        await promised.FiredAsync(3);
        await cluster.CrashAsync("a");
        Assert.Equal("red", await cluster["b"].DecideAsync("color", "red"));
        Assert.Equal(0, accept.Fired);
        Assert.False(abandoned.IsCompletedSuccessfully);
    });

    [Fact]
    public Task One_that_dies_during_Accept_has_its_value_adopted_by_the_second() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var accepted = await AcceptOnlyAtC(cluster);
        await cluster.CrashAsync("a");
        accepted.Stop();
        var told = cluster.Network.Watch<Promise>(from: "c", to: "b");
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
        Assert.True(told.Fired > 0, "c did not tell b");
    });

    [Fact]
    public Task A_read_finishes_what_a_dead_proposer_began() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var accepted = await AcceptOnlyAtC(cluster);
        await cluster.CrashAsync("a");
        accepted.Stop();
        var finished = cluster.Network.Watch<Accept>(from: "b");
        Assert.Equal("blue", await cluster["b"].ReadDecisionAsync("color"));
        Assert.True(finished.Fired > 0, "b answered without finishing");
    });

    [Fact]
    public Task What_was_accepted_is_adopted_after_a_restart_of_all_too() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var accepted = await AcceptOnlyAtC(cluster);
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        accepted.Stop();
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task Who_did_not_hear_may_ask_again_and_gets_the_answer() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var unheard = cluster.Network.Lose<Accepted>(to: "a");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.True(unheard.Fired > 0, "a proposed nothing");
        unheard.Stop();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    private static async Task<TestKit.Network.Fault> AcceptOnlyAtC(SimulatedCluster cluster)
    {
        var toA = cluster.Network.Lose<Accept>(from: "a", to: "a");
        var toB = cluster.Network.Lose<Accept>(from: "a", to: "b");
        var accepted = cluster.Network.Lose<Accepted>(from: "c", to: "a");
        _ = cluster["a"].DecideAsync("color", "blue");
        await Task.WhenAll(toA.FiredAsync(), toB.FiredAsync(), accepted.FiredAsync());
        return accepted;
    }
}
