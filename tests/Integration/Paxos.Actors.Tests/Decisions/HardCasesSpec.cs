using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class HardCasesSpec
{
    private const string LearnerD = """
        paxos.members.a.roles = ["proposer", "acceptor"]
        paxos.members.b.roles = ["acceptor"]
        paxos.members.c.roles = ["acceptor"]
        paxos.members.d.roles = ["learner"]
        """;

    [Fact]
    public Task Who_is_told_not_applied_does_not_find_its_value_chosen_later() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(LearnerD, nodes: 4);
        var lost = cluster.Network.Lose<Promise>(to: "a");
        var first = cluster["a"].DecideAsync("color", "blue");
        // The second caller still waits when the first one gives up.
        await VirtualTime.DelayAsync(cluster["a"].Settings.OperationTimeout / 2);
        var second = cluster["d"].DecideAsync("color", "red");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => first);
        lost.Stop();
        Assert.Equal("blue", await second);
    });

    [Fact]
    public Task An_answer_from_before_a_restart_is_not_taken_for_that_of_another_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(LearnerD, nodes: 4);
        var held = cluster.Network.Hold<Answer>(to: "d");
        _ = cluster["d"].DecideAsync("color", "blue");
        await held.FiredAsync();
        await cluster.CrashAsync("d");
        cluster.Start("d");
        await cluster.ReadyAsync();
        held.Stop();
        var asked = cluster.Network.Lose<Forward>(from: "d", times: 1);
        var size = cluster["d"].DecideAsync("size", "large");
        await asked.FiredAsync();
        cluster.Network.Release(held);
        Assert.Equal("large", await size);
    });

    [Fact]
    public Task A_call_that_was_handed_to_two_proposers_is_not_called_not_applied_by_one() => VirtualTime.RunAsync(async () =>
    {
        const string twoProposers = """
            paxos.members.a.roles = ["proposer", "acceptor"]
            paxos.members.b.roles = ["proposer", "acceptor"]
            paxos.members.c.roles = ["acceptor"]
            paxos.members.d.roles = ["learner"]
            """;
        await using var cluster = await Simulated.StartAsync(twoProposers, nodes: 4);
        cluster.Network.Lose<Promise>(to: "a");
        cluster.Network.Lose<Chosen>(to: "a");
        cluster.Network.Lose<Answer>(from: "b");
        cluster.Network.Lose<Chosen>(to: "d");
        var (askedOfA, askedOfB) = (cluster.Network.Watch<Forward>(to: "a"), cluster.Network.Watch<Forward>(to: "b"));
        var call = cluster["d"].DecideAsync("color", "blue");
        await askedOfA.FiredAsync();
        cluster.Network.Lose<Forward>(to: "a");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => call);
        Assert.True(askedOfB.Fired > 0, "b was not asked");
        Assert.Equal("blue", await cluster["b"].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task Nodes_that_do_not_know_each_other_do_not_answer_each_other_for_ever() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        // The cluster is formed anew on empty disks, and then the old disk of a comes back.
        var old = $"{cluster.DirectoryOf("a")}-old";
        Directory.Move(cluster.DirectoryOf("a"), old);
        cluster.Wipe("b");
        cluster.Wipe("c");
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        cluster.Wipe("a");
        Directory.Move(old, cluster.DirectoryOf("a"));
        var hellos = cluster.Network.Watch<Heartbeat>(from: "a", to: "b");
        cluster.Start("a");
        cluster.Start("b");
        await VirtualTime.DelayAsync(cluster["a"].Settings.HeartbeatInterval * 10);
        // One heartbeat in each interval, and at most one answer to each heartbeat of b.
        Assert.InRange(hellos.Fired, 10, 22);
    });

    [Fact]
    public Task A_call_ends_when_its_actor_system_does() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var lost = cluster.Network.Lose<Promise>(to: "a");
        var call = cluster["a"].DecideAsync("color", "blue");
        await lost.FiredAsync();
        await cluster.CrashAsync("a");
        await Assert.ThrowsAnyAsync<PaxosException>(() => call.WaitAsync(Eventually.Bound, VirtualTime.Clock));
    });

    [Fact]
    public Task A_call_to_an_actor_system_that_has_ended_ends() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var paxos = cluster["a"];
        await cluster.CrashAsync("a");
        await Assert.ThrowsAnyAsync<PaxosException>(() => paxos.DecideAsync("color", "blue").WaitAsync(Eventually.Bound, VirtualTime.Clock));
    });

    [Fact]
    public Task A_node_with_a_journal_of_its_own_choice_starts_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Simulated.OnSqlJournal, nodes: 1);
        var elsewhere = $"paxos.journal.connection-string = \"Data Source={HoconPath.Of(cluster.DirectoryOf("a"))}-elsewhere.db\"";
        cluster.Start("a", elsewhere);
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster.CrashAsync("a");
        cluster.Start("a", elsewhere);
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task A_node_with_a_table_of_its_own_choice_is_not_taken_for_a_restored_copy() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Simulated.OnSqlJournal}\npaxos.journal.default.journal.table-name = events");
        for (var i = 0; i < 5; i++)
            Assert.Equal("blue", await cluster["a"].DecideAsync($"color/{i}", "blue"));
        await cluster.CrashAsync("a");
        cluster.Start("a");
        await cluster.ReadyAsync();
    });

    [Fact]
    public Task A_null_name_does_not_end_the_service_of_the_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("akka.actor.serialize-messages = off");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        cluster["a"].Decisions.Tell(new Decision.Read(null!), ActorRefs.NoSender);
        Assert.Equal("large", await cluster["a"].DecideAsync("size", "large"));
    });
}
