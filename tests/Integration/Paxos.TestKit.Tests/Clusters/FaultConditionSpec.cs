using Akka.Actor;
using Paxos.Actors.Wire;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>Faults with a condition. With two nodes, a slot needs every message.</summary>
public sealed class FaultConditionSpec
{
    private const string MultiPaxos = "paxos.protocol = paxos";

    [Theory]
    [InlineData("color", null)]
    [InlineData("grün & blau", null)]
    [InlineData("color", "an idempotency key")]
    public Task A_fault_hits_the_first_write_and_no_other_slot(string text, string? idempotencyKey) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2, MultiPaxos);
        var leader = await cluster.LeaderAsync();
        var lost = cluster.Network.Lose<LogAccept>(accept => accept.IsFor(text), from: leader, times: 2);
        var votes = cluster.Network.Watch<LogAccepted>(accepted => accepted.IsFor(text));

        Task write = idempotencyKey is null
            ? cluster[leader].Register<string>("color").WriteAsync("grün & blau")
            : cluster[leader].Registers.WriteAsync("color", "blue"u8.ToArray(), idempotencyKey: idempotencyKey);
        await lost.FiredAsync();
        var slot = cluster[leader].Status.Groups[0].Chosen + 1;
        var accepts = cluster.Network.Watch<LogAccept>(accept => accept.Slot == slot && accept.IsFor(text));
        await write;

        Assert.Equal((2, 1, 1), (lost.Fired, accepts.Fired, votes.Fired));
    });

    [Theory]
    [InlineData("color", 1)]
    [InlineData("grün", 0)]
    public Task A_fault_hits_one_decision_by_its_name_or_by_its_value(string text, int inPhase1) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var prepares = cluster.Network.Watch<DecisionPrepare>(prepare => prepare.IsFor(text), to: "b");
        var promises = cluster.Network.Watch<DecisionPromise>(promise => promise.IsFor(text), from: "b");
        var accepts = cluster.Network.Watch<DecisionAccept>(accept => accept.IsFor(text), to: "b");
        var held = cluster.Network.Hold<DecisionAccepted>(accepted => accepted.IsFor(text), from: "b");

        var color = cluster["a"].DecideAsync("color", "grün & blau");
        var size = cluster["a"].DecideAsync("size", "large");
        await held.FiredAsync();
        Assert.Equal("large", await size);
        Assert.False(color.IsCompleted);
        cluster.Network.Release(held);

        Assert.Equal("grün & blau", await color);
        Assert.Equal((inPhase1, inPhase1, 1, 1), (prepares.Fired, promises.Fired, accepts.Fired, held.Fired));
    });

    [Fact]
    public Task A_promise_is_for_the_value_that_its_acceptor_has_accepted() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var lost = cluster.Network.Lose<DecisionAccepted>(accepted => accepted.IsFor("blue"), to: "a");
        var promises = cluster.Network.Watch<DecisionPromise>(promise => promise.IsFor("blue"), to: "b");
        var first = cluster["a"].DecideAsync("color", "blue");
        await lost.FiredAsync();

        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
        Assert.Equal("blue", await first);
        Assert.NotEqual(0, promises.Fired);
    });

    [Fact]
    public Task Each_kind_of_fault_affects_only_the_messages_that_meet_its_condition() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var probe = cluster.CreateTestProbe("b");
        var remote = cluster.System("a").ActorSelection($"akka.tcp://paxos@b:1{probe.Ref.Path.ToStringWithoutAddress()}");
        var held = cluster.Network.Hold<string>(text => text == "held", to: "b");
        Fault[] faults =
        [
            held,
            cluster.Network.Lose<string>(text => text == "lost", from: "a", times: 1),
            cluster.Network.Duplicate<string>(text => text == "twice"),
            cluster.Network.Delay<string>(TimeSpan.FromSeconds(1), text => text == "late"),
            cluster.Network.Watch<string>(text => text == "plain"),
        ];
        var otherWay = cluster.Network.Lose<string>(_ => true, from: "b");

        foreach (var text in (string[])["plain", "held", "late", "lost", "twice", "lost"])
            remote.Tell(text, ActorRefs.NoSender);
        foreach (var text in (string[])["plain", "twice", "twice", "lost", "late"])
            await probe.ExpectMsgAsync(text);
        cluster.Network.Release(held);
        await probe.ExpectMsgAsync("held");

        Assert.All(faults, fault => Assert.Equal(1, fault.Fired));
        Assert.Equal(0, otherWay.Fired);
    });

    [Fact]
    public void A_null_in_the_first_place_is_a_node_and_not_a_condition()
    {
        var network = new FaultyNetwork();
        Assert.Contains("LogAccept from any node to b", $"{network.Lose<LogAccept>(null, "b")}");
        Assert.Contains("ms from any node to b", $"{network.Delay<LogAccept>(TimeSpan.FromSeconds(1), null, "b")}");
        Assert.Contains("Lose what matches", $"{network.Lose((NodeEnvelope _) => true)}");
        Assert.Throws<ArgumentNullException>("matches", () => network.Lose<LogAccept>(matches: null!));
    }
}
