using Akka.Actor;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;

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
    public async Task Who_is_told_not_applied_does_not_find_its_value_chosen_later()
    {
        await using var cluster = new Cluster(LearnerD, "a", "b", "c", "d");
        cluster.Start("a", "paxos.operation-timeout = 1s");
        cluster.Start("b");
        cluster.Start("c");
        cluster.Start("d");
        await cluster.RunningAsync();
        // On a busy machine, the first call may end before the second one arrives.
        var names = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                var name = $"color/{names++}";
                var lost = cluster.Network.Lose<Promise>(to: "a");
                var first = cluster["a"].DecideAsync(name, "blue");
                await lost.FiredAsync();
                var second = cluster["d"].DecideAsync(name, "red");
                var gaveUp = await Assert.ThrowsAnyAsync<PaxosException>(() => first);
                lost.Stop();
                if (await second == "red")
                    return false;
                Assert.IsType<OutcomeUnknownException>(gaveUp);
                return true;
            },
            () => "no value was chosen after its caller had given up");
    }

    [Fact]
    public async Task An_answer_from_before_a_restart_is_not_taken_for_that_of_another_name()
    {
        await using var cluster = await Cluster.StartedAsync(LearnerD, "a", "b", "c", "d");
        var held = cluster.Network.Hold<Answer>(to: "d");
        _ = cluster["d"].DecideAsync("color", "blue");
        await held.FiredAsync();
        await cluster.StopAsync("d");
        cluster.Start("d");
        await cluster.RunningAsync();
        held.Stop();
        var asked = cluster.Network.Lose<Forward>(from: "d", times: 1);
        var size = cluster["d"].DecideAsync("size", "large");
        await asked.FiredAsync();
        cluster.Network.Release(held);
        Assert.Equal("large", await size);
    }

    [Fact]
    public async Task A_call_that_was_handed_to_two_proposers_is_not_called_not_applied_by_one()
    {
        const string twoProposers = """
            paxos.members.a.roles = ["proposer", "acceptor"]
            paxos.members.b.roles = ["proposer", "acceptor"]
            paxos.members.c.roles = ["acceptor"]
            paxos.members.d.roles = ["learner"]
            """;
        await using var cluster = new Cluster(twoProposers, "a", "b", "c", "d");
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c");
        cluster.Start("d", "paxos.operation-timeout = 1s");
        await cluster.RunningAsync();
        cluster.Network.Lose<Promise>(to: "a");
        cluster.Network.Lose<Chosen>(to: "a");
        cluster.Network.Lose<Answer>(from: "b");
        cluster.Network.Lose<Chosen>(to: "d");
        // On a busy machine, a call can time out before d has asked both nodes.
        var names = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                var name = $"color/{names++}";
                var (askedOfA, askedOfB) = (cluster.Network.Watch<Forward>(to: "a"), cluster.Network.Watch<Forward>(to: "b"));
                var call = cluster["d"].DecideAsync(name, "blue");
                await Task.WhenAny(askedOfA.FiredAsync(), call);
                var noMore = cluster.Network.Lose<Forward>(to: "a");
                var failed = await Assert.ThrowsAnyAsync<PaxosException>(() => call);
                noMore.Stop();
                if (askedOfA.Fired == 0 || askedOfB.Fired == 0)
                    return false;
                Assert.IsType<OutcomeUnknownException>(failed);
                return await cluster["b"].ReadDecisionAsync(name) == "blue";
            },
            () => "b decided nothing");
    }

    [Fact]
    [Trait("Journal", "file")]
    public async Task Nodes_that_do_not_know_each_other_do_not_answer_each_other_for_ever()
    {
        await using var cluster = await Cluster.StartedAsync();
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"), cluster.StopAsync("c"));
        SqliteConnection.ClearAllPools();
        // The cluster is formed anew on empty disks, and then the old disk of a comes back.
        Directory.Move(cluster.DataOf("a"), cluster.DataOf("a-old"));
        cluster.Wipe("b");
        cluster.Wipe("c");
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c");
        await cluster.RunningAsync();
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"), cluster.StopAsync("c"));
        SqliteConnection.ClearAllPools();
        cluster.Wipe("a");
        Directory.Move(cluster.DataOf("a-old"), cluster.DataOf("a"));
        var hellos = cluster.Network.Watch<Heartbeat>(from: "a", to: "b");
        cluster.Start("a");
        cluster.Start("b");
        // Ten Hellos a second would be 30 in 3 s.
        var storm = hellos.FiredAsync(1000, TimeSpan.FromSeconds(3));
        await Assert.ThrowsAsync<TimeoutException>(() => storm);
    }

    [Fact]
    public async Task A_call_ends_when_its_actor_system_does()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.operation-timeout = 500ms");
        var lost = cluster.Network.Lose<Promise>(to: "a");
        var paxos = cluster["a"];
        var call = paxos.DecideAsync("color", "blue");
        await Eventually.HoldsAsync(
            () =>
            {
                // On a busy machine, the call may end before a has asked another node.
                if (call.IsCompleted)
                    call = paxos.DecideAsync("color", "blue");
                return lost.Fired > 0;
            },
            () => "a asked nobody");
        await cluster.StopAsync("a");
        await Assert.ThrowsAnyAsync<PaxosException>(() => call.WaitAsync(Eventually.Bound));
    }

    [Fact]
    public async Task A_call_to_an_actor_system_that_has_ended_ends()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.operation-timeout = 500ms");
        var paxos = cluster["a"];
        await cluster.StopAsync("a");
        await Assert.ThrowsAnyAsync<PaxosException>(() => paxos.DecideAsync("color", "blue").WaitAsync(Eventually.Bound));
    }

    [Fact]
    public async Task A_node_with_a_journal_of_its_own_choice_starts_again()
    {
        await using var cluster = new Cluster("", "a");
        var elsewhere = $"paxos.journal.connection-string = \"Data Source={cluster.DataOf("elsewhere.db")}\"";
        cluster.Start("a", elsewhere);
        await cluster.RunningAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster.StopAsync("a");
        cluster.Start("a", elsewhere);
        await cluster.RunningAsync();
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
    }

    [Fact]
    [Trait("Journal", "file")]
    public async Task A_node_with_a_table_of_its_own_choice_is_not_taken_for_a_restored_copy()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.journal.default.journal.table-name = events");
        for (var i = 0; i < 5; i++)
            Assert.Equal("blue", await cluster["a"].DecideAsync($"color/{i}", "blue"));
        await cluster.StopAsync("a");
        cluster.Start("a");
        await cluster.RunningAsync();
    }

    [Fact]
    public async Task A_null_name_does_not_end_the_service_of_the_node()
    {
        await using var cluster = await Cluster.StartedAsync("akka.actor.serialize-messages = off");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        cluster["a"].Decisions.Tell(new Decision.Read(null!), ActorRefs.NoSender);
        Assert.Equal("large", await cluster["a"].DecideAsync("size", "large"));
    }
}
