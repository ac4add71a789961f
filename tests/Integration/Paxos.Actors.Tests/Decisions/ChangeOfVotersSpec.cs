using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;

namespace Paxos.Actors.Tests;

/// <summary>
/// New voters copy the decisions when the voters change, here from a, b, c to b, c, d. The specs send the new configuration in a message,
/// as the log does.
/// </summary>
[Trait("Tier", "ci")]
public sealed class ChangeOfVotersSpec
{
    private const string DDoesNotVote = """
        paxos.members.d.roles = ["proposer", "learner"]
        paxos.decisions.page-names = 3
        """;

    [Fact]
    public Task What_one_voter_alone_remembers_is_known_to_the_new_ones() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var names = await DecideWithoutBAsync(cluster);
        // d copies from a and b. Only a knows the decisions.
        await cluster.CrashAsync("c");
        Change(cluster, "a", "b", "d");
        Assert.Equal("new", await cluster["d"].DecideAsync("fresh", "new"));
        await cluster.CrashAsync("a");
        foreach (var name in names)
        {
            Assert.Equal(name, await cluster["d"].ReadDecisionAsync(name));
            Assert.Equal(name, await cluster["b"].DecideAsync(name, "other"));
        }
        Assert.Null(await cluster["d"].ReadDecisionAsync("never"));
    });

    [Fact]
    public Task Who_proposes_while_the_voters_change_gets_one_answer() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var doubled = cluster.Network.Duplicate<Copies>();
        var calls = new List<(string Name, Task<string> Decided)>();
        for (var i = 0; i < 40; i++)
        {
            var name = $"name/{i % 10}";
            foreach (var node in (string[])["a", "b", "d"])
                calls.Add((name, cluster[node].DecideAsync(name, $"{node}{i}")));
            if (i == 15)
                Change(cluster, "b", "c");
            if (i == 25)
                Change(cluster, "a", "d");
        }
        await doubled.FiredAsync();
        foreach (var group in calls.GroupBy(call => call.Name, call => call.Decided))
            Assert.Single((await Task.WhenAll(group)).Distinct());
        await cluster.CrashAsync("a");
        foreach (var (name, decided) in calls.DistinctBy(call => call.Name))
            Assert.Equal(await decided, await cluster["d"].ReadDecisionAsync(name));
    });

    [Fact]
    public Task Who_crashes_in_the_middle_begins_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var names = await DecideWithoutBAsync(cluster);
        await cluster.CrashAsync("c");
        var rest = cluster.Network.Lose<Copy>(from: "d", to: "a");
        Change(cluster, "a", "d");
        await rest.FiredAsync();
        await cluster.CrashAsync("d");
        rest.Stop();
        cluster.Start("d");
        await cluster.ReadyAsync();
        Change(cluster, "b", "d");
        Assert.Equal("new", await cluster["d"].DecideAsync("fresh", "new"));
        await cluster.CrashAsync("a");
        foreach (var name in names)
            Assert.Equal(name, await cluster["d"].ReadDecisionAsync(name));
    });

    [Fact]
    public Task A_new_voter_votes_only_when_all_that_it_takes_over_is_written_down() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync(FailingWrites.OnTestJournal);
        var unwritten = await FailingWrites.BeginAsync(cluster, "d", "store-marked");
        var names = await DecideWithoutBAsync(cluster);
        await cluster.StoresHaveAsync(names.Count, "a", "b");
        await cluster.CrashAsync("c");
        var opened = Opened(cluster, "d");
        var heartbeats = cluster.Network.Watch<Heartbeat>(from: "d");
        Change(cluster, "a", "b", "d");
        // After each failure, all unconfirmed copies of a page are written again.
        await Eventually.HoldsAsync(() => unwritten.Fired >= 3 || opened.Fired > 0, () => $"{unwritten.Fired} writes failed");
        await heartbeats.FiredAsync(heartbeats.Fired + 5);
        Assert.Equal(0, opened.Fired);
        await unwritten.StopAsync();
        await opened.FiredAsync();
        await cluster.CrashAsync("a");
        Assert.Equal(names[7], await cluster["d"].ReadDecisionAsync(names[7]));
    });

    [Fact]
    public Task A_new_voter_votes_only_when_its_store_has_the_chosen_values() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var lost = cluster.Network.Lose<Rows>(to: "d");
        var unheard = cluster.Network.Lose<Chosen>(to: "d");
        var names = await DecideWithoutBAsync(cluster);
        await cluster.StoresHaveAsync(names.Count, "a", "b");
        await cluster.CrashAsync("c");
        var opened = Opened(cluster, "d");
        var copies = cluster.Network.Watch<Copies>(to: "d");
        var heartbeats = cluster.Network.Watch<Heartbeat>(from: "d");
        Change(cluster, "a", "b", "d");
        await copies.FiredAsync(2);
        await lost.FiredAsync();
        await heartbeats.FiredAsync(heartbeats.Fired + 10);
        Assert.Equal(0, opened.Fired);
        lost.Stop();
        unheard.Stop();
        await opened.FiredAsync();
        await cluster.CrashAsync("a");
        Assert.Equal(names[7], await cluster["d"].ReadDecisionAsync(names[7]));
    });

    [Fact]
    public Task A_node_that_sealed_does_not_vote_again_after_a_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var lost = cluster.Network.Lose<Copies>();
        Change(cluster, "b", "c", "d");
        await lost.FiredAsync(2);
        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster["a"].DecideAsync("color", "blue"));
        await cluster.RestartTogetherAsync();
        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster["a"].DecideAsync("color", "red"));
        lost.Stop();
        Change(cluster, "a", "b", "c", "d");
        Assert.Equal("green", await cluster["d"].DecideAsync("color", "green"));
    });

    [Fact]
    public Task Decisions_with_long_names_and_restarts_move_too() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await FourAsync();
        var name = string.Concat(Enumerable.Repeat("ü", 256));
        Assert.Equal("blue", await cluster["a"].DecideAsync(name, "blue"));
        await cluster.RestartTogetherAsync();
        Change(cluster, "a", "b", "c", "d");
        Assert.Equal("blue", await cluster["d"].DecideAsync(name, "red"));
        await cluster.RestartTogetherAsync();
        Change(cluster, "a", "b", "c", "d");
        await OpensAsync(cluster, "b");
        await OpensAsync(cluster, "d");
        await cluster.CrashAsync("a");
        await cluster.CrashAsync("c");
        Assert.Equal("blue", await cluster["d"].DecideAsync(name, "red"));
    });

    private static Task<SimulatedCluster> FourAsync(string more = "") => Simulated.StartAsync($"{DDoesNotVote}\n{more}", nodes: 4);

    // b learns none of these twenty decisions.
    private static async Task<List<string>> DecideWithoutBAsync(SimulatedCluster cluster)
    {
        var prepares = cluster.Network.Lose<Prepare>(to: "b");
        var accepts = cluster.Network.Lose<Accept>(to: "b");
        var chosen = cluster.Network.Lose<Chosen>(to: "b");
        var names = Enumerable.Range(0, 20).Select(i => $"name/{i}").ToList();
        foreach (var name in names)
            Assert.Equal(name, await cluster["a"].DecideAsync(name, name));
        await chosen.FiredAsync(names.Count);
        prepares.Stop();
        accepts.Stop();
        chosen.Stop();
        return names;
    }

    private static Fault Opened(SimulatedCluster cluster, string node) =>
        cluster.Network.Watch(envelope => envelope.Message is Heartbeat { OpenEpoch: 2 } && envelope.From.Id == new NodeId(node));

    private static Task OpensAsync(SimulatedCluster cluster, string node) => Opened(cluster, node).FiredAsync();

    private static void Change(SimulatedCluster cluster, params string[] told)
    {
        var voters = ((string[])["b", "c", "d"]).Select(id => new Member(new NodeId(id), IncarnationOf(id)));
        var next = new Configuration(2, voters, []) { HasStore = true };
        foreach (var node in told)
            cluster.System(node).ActorSelection("/user/paxos").Tell(new ConfigurationInForce(next), ActorRefs.NoSender);

        Incarnation IncarnationOf(string id) =>
            IdentityFile.Decode(File.ReadAllBytes(Path.Combine(cluster.DirectoryOf(id), "identity")))!.Value.Identity.Incarnation;
    }
}
