using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>The faults of the network, and the recorded history, in virtual time. With two nodes, a decision needs every message.</summary>
public sealed class SimulatedNetworkSpec
{
    [Fact]
    public Task A_lost_message_does_not_arrive() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var lost = cluster.Network.Lose(envelope => envelope.Message is DecisionAccept);
        var answers = cluster.Network.Watch(envelope => envelope.Message is DecisionAccepted && envelope.From != envelope.To);

        var deciding = cluster["a"].DecideAsync("color", "blue");
        await lost.FiredAsync(count: 2);

        Assert.Equal((0, false), (answers.Fired, deciding.IsCompleted));
        lost.Stop();
        Assert.Equal("blue", await deciding);
        Assert.Equal(1, answers.Fired);
    });

    [Fact]
    public Task A_message_of_the_app_can_be_lost_too() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var (probe, lost) = (cluster.CreateTestProbe("b"), cluster.Network.Lose<string>(from: "a", times: 1));
        var remote = cluster.System("a").ActorSelection($"akka.tcp://paxos@b:1{probe.Ref.Path.ToStringWithoutAddress()}");

        remote.Tell("first", ActorRefs.NoSender);
        remote.Tell("second", ActorRefs.NoSender);

        await probe.ExpectMsgAsync("second");
        Assert.Equal(1, lost.Fired);
        Assert.Throws<NotSupportedException>(() => new FaultyNetwork().Lose<string>());
        Assert.Throws<NotSupportedException>(() => cluster.Store);
    });

    [Fact]
    public Task A_duplicated_message_is_answered_twice() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var doubled = cluster.Network.Duplicate<DecisionAccept>(to: "b", times: 1);
        var answers = cluster.Network.Watch(envelope => envelope.From.Id.ToString() == "b" && envelope.Name == "color");

        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        // One answer is the promise.
        Assert.Equal((1, 3), (doubled.Fired, answers.Fired));
    });

    [Fact]
    public Task A_delayed_message_arrives_after_its_delay() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        cluster.Network.Delay<DecisionPrepare>(TimeSpan.FromMilliseconds(30), to: "b");
        var promises = cluster.Network.Watch<DecisionPromise>(from: "b");
        var start = VirtualTime.Elapsed;

        var deciding = cluster["a"].DecideAsync("color", "blue");
        await promises.FiredAsync();

        // The network adds up to 1 ms, and each access to a journal up to 0.4 ms.
        Assert.InRange(VirtualTime.Elapsed - start, TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(33));
        Assert.Equal("blue", await deciding);
        await cluster.Network.AllFiredAsync();
    });

    [Fact]
    public Task A_held_message_arrives_when_it_is_released() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var held = cluster.Network.Hold<DecisionAccepted>(from: "b");
        var deciding = cluster["a"].DecideAsync("color", "blue");
        await held.FiredAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
        Assert.False(deciding.IsCompleted);

        cluster.Network.Release(held);

        Assert.Equal("blue", await deciding);
        Assert.Equal(1, held.Fired);
    });

    [Fact]
    public Task Cuts_stop_exactly_their_links_until_they_are_healed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var network = cluster.Network;

        network.CutOneWay("a", "b");
        Assert.Equal("a>b", await SilentLinksAsync());
        network.Heal();
        network.Cut("b", "c");
        Assert.Equal("b>c c>b", await SilentLinksAsync());
        network.Isolate("a");
        Assert.Equal("a>b a>c b>a b>c c>a c>b", await SilentLinksAsync());
        network.Heal("a");
        Assert.Equal("b>c c>b", await SilentLinksAsync());
        network.Heal();
        network.Partition(["a", "b"], ["c"]);
        Assert.Equal("a>c b>c c>a c>b", await SilentLinksAsync());
        network.Heal();
        Assert.Equal("", await SilentLinksAsync());

        async Task<string> SilentLinksAsync()
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
            var silent = cluster.Names.SelectMany(node => cluster[node].Status.Peers
                .Where(peer => peer.HeardAgo > TimeSpan.FromSeconds(2))
                .Select(peer => $"{peer.Id}>{node}"));
            return string.Join(' ', silent.Order(StringComparer.Ordinal));
        }
    });

    [Fact]
    public Task A_fault_that_never_happens_is_named_after_a_virtual_minute() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create();
        cluster.Network.Lose<DecisionPromise>(from: "b", times: 2);

        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => cluster.Network.AllExhaustedAsync());

        Assert.Equal("Fired too seldom: Lose 2 SingleDecree.DecisionPromise from b to any node (fired: 0).", failed.Message);
        Assert.Equal(TimeSpan.FromMinutes(1), VirtualTime.Elapsed);
    });

    [Fact]
    public Task The_history_allows_a_write_without_an_answer_and_notices_a_lost_one() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        await cluster.Record("a").Register<int>("n").WriteAsync(1);
        cluster.Network.Cut("a", "b");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Record("a").Register<int>("n").WriteAsync(2));
        cluster.Network.Heal();
        await cluster.Record("b").Register<int>("n").ReadAsync();
        Assert.Equal(3, cluster.History.Count);
        cluster.History.AssertLinearizable();

        // The history does not know of this deletion, so the writes seem to be lost.
        await cluster["b"].Registers.DeleteAsync("n");
        Assert.Null(await cluster.Record("b").Register<int>("n").ReadAsync());

        Assert.StartsWith("Register 'n': ", Assert.Throws<SpecFailedException>(cluster.History.AssertLinearizable).Message, StringComparison.Ordinal);
    });
}
