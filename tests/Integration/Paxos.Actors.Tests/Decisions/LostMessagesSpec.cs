using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class LostMessagesSpec
{
    [Fact]
    public Task All_goes_well() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        Assert.Null(await cluster["c"].ReadDecisionAsync("color"));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
        Assert.Equal("blue", await cluster["c"].ReadDecisionAsync("color"));
        Assert.Equal(0, RefusingSerializer.Refused);
    });

    [Fact]
    public Task One_lost_promise_leaves_a_quorum() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var lost = cluster.Network.Lose<Promise>(from: "b", times: 1);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await lost.FiredAsync();
    });

    [Fact]
    public Task Two_lost_promises_are_asked_for_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var fromB = cluster.Network.Lose<Promise>(from: "b", times: 1);
        var fromC = cluster.Network.Lose<Promise>(from: "c", times: 1);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await Task.WhenAll(fromB.FiredAsync(), fromC.FiredAsync());
    });

    [Fact]
    public Task One_lost_accepted_leaves_a_quorum() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var lost = cluster.Network.Lose<Accepted>(from: "b", times: 1);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await lost.FiredAsync();
    });

    [Fact]
    public Task Two_lost_accepts_and_two_lost_accepteds_are_asked_for_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var accept = cluster.Network.Lose<Accept>(to: "b", times: 2);
        var accepted = cluster.Network.Lose<Accepted>(from: "c", times: 2);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal((2, 2), (accept.Fired, accepted.Fired));
    });

    [Fact]
    public Task Doubled_messages_count_once() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var promises = cluster.Network.Duplicate<Promise>();
        var accepteds = cluster.Network.Duplicate<Accepted>();
        // a receives its own answers twice. One node is not a quorum.
        cluster.Network.Isolate("a");
        var alone = cluster["a"].DecideAsync("color", "blue");
        await promises.FiredAsync();
        Assert.Equal("red", await cluster["b"].DecideAsync("color", "red"));
        cluster.Network.Heal();
        Assert.Equal("red", await alone);
        Assert.True(accepteds.Fired > 0);
    });

    [Fact]
    public Task Late_messages_change_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var late = cluster.Network.Hold<Accept>(from: "a", to: "c");
        var lateChosen = cluster.Network.Hold<Chosen>(from: "a", to: "c");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await Task.WhenAll(late.FiredAsync(), lateChosen.FiredAsync());
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
        late.Stop();
        lateChosen.Stop();
        cluster.Network.Release(late);
        cluster.Network.Release(lateChosen);
        foreach (var node in (string[])["a", "b", "c"])
            Assert.Equal("blue", await cluster[node].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task Who_was_not_told_finds_out_by_asking_a_quorum() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var untold = cluster.Network.Lose<Chosen>();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await untold.FiredAsync(3);
        untold.Stop();
        Assert.Equal("blue", await cluster["b"].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task Rival_proposers_agree_and_end() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var nacks = cluster.Network.Watch<Nack>();
        var decided = await Task.WhenAll(Enumerable.Range(0, 10).SelectMany(i => cluster.Names
            .Select(async node => (name: i, value: await cluster[node].DecideAsync($"rivals/{i}", node)))));
        Assert.All(decided.GroupBy(one => one.name), name => Assert.Single(name.Select(one => one.value).Distinct()));
        Assert.True(nacks.Fired > 0, "they never met");
    });
}
