using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class RolesSpec
{
    private const string Mixed = """
        paxos.members.a.roles = ["proposer", "acceptor"]
        paxos.members.b.roles = ["acceptor", "learner"]
        paxos.members.c.roles = ["acceptor"]
        paxos.members.d.roles = ["learner"]
        """;

    [Fact]
    public Task A_node_without_a_proposer_hands_calls_on() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Mixed, nodes: 4);
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));
        Assert.Equal("blue", await cluster["d"].DecideAsync("color", "red"));
        Assert.Null(await cluster["b"].ReadDecisionAsync("size"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_voters_propose_when_the_only_proposer_is_removed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Mixed, nodes: 4);
        await cluster["b"].Members.RemoveAsync("a");
        await cluster.CrashAsync("a");
        await cluster.AllAppliedAsync(except: "a");
        foreach (var node in cluster.Up)
            Assert.Equal(node, await cluster[node].DecideAsync($"of/{node}", node));
    });

    [Fact]
    public Task A_learner_remembers_what_it_was_told() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Mixed, nodes: 4);
        var told = cluster.Network.Watch<Chosen>(to: "d");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await told.FiredAsync();
        // d cannot reach the only proposer, so its own learner must answer.
        cluster.Network.Cut("a", "d");
        Assert.Equal("blue", await cluster["d"].ReadDecisionAsync("color"));
        cluster.Network.Heal();
        await cluster.RestartTogetherAsync();
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        Assert.Equal("blue", await cluster["d"].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task A_learner_that_was_away_learns_from_one_that_knows() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Mixed, nodes: 4);
        var away = cluster.Network.Lose<Chosen>(to: "d");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await away.FiredAsync();
        away.Stop();
        // Only acceptors are left, and they know the result.
        await cluster.CrashAsync("a");
        Assert.Equal("blue", await cluster["d"].ReadDecisionAsync("color"));
    });

    [Theory]
    [InlineData("paxos.decisions.max-loaded = 3")]
    [InlineData("paxos.decisions.max-loaded-bytes = 100")]
    [Trait("Tier", "ci")]
    public Task Instances_leave_the_memory_at_a_limit_and_keep_their_values(string limit) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{limit}\npaxos.decisions.idle-after = 1h");
        var untold = cluster.Network.Lose<Chosen>(times: 90);
        var names = await cluster.DecideManyAsync(30);
        await untold.FiredAsync(90);
        await cluster.UntilAsync(() => cluster["b"].DecisionBoard is { OpenBytes: <= 300, Known.Marked: >= 27 }, "b has stored them");
        await cluster.AssertDecidedAsync("b", names);
    });

    [Fact]
    public Task Actors_decide_by_message() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var decisions = cluster["b"].Decisions;
        Assert.Equal(new Decision.Undecided("color"), await decisions.Ask<Decision.Undecided>(new Decision.Read("color")));
        Assert.Equal(new Decision.Decided("color", "blue"), await decisions.Ask<Decision.Decided>(new Decision.Decide("color", "blue")));
        Assert.Equal(Decision.Failure.Invalid, (await decisions.Ask<Decision.Failed>(new Decision.Decide("../color", "blue"))).Failure);
    });

    [Fact]
    public Task Bad_names_and_values_are_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(nodes: 1);
        cluster.Start("a");
        foreach (var name in (string[])["", "a//b", "/a", "..", "nul\0", "half\ud83d", new string('n', 513)])
            await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].DecideAsync(name, "blue"));
        foreach (var value in (string[])["", "half\ud83d", new string('v', PaxosExtension.MaxDecisionBytes + 1)])
            await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].DecideAsync("color", value));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_longest_name_and_value_fit() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var name = string.Concat(Enumerable.Repeat("ü", 256));
        var value = new string('v', PaxosExtension.MaxDecisionBytes);
        Assert.Equal(value, await cluster["a"].DecideAsync(name, value));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].DecideAsync(name + "n", value));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].DecideAsync(name, value + "v"));
        await cluster.RestartTogetherAsync();
        Assert.Equal(value, await cluster["b"].ReadDecisionAsync(name));
    });

    [Fact]
    public Task Too_many_calls_at_once_are_refused_and_not_lost() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.max-in-flight = 2");
        var held = cluster.Network.Hold<Promise>(to: "a");
        var first = cluster["a"].DecideAsync("one", "1");
        var second = cluster["a"].DecideAsync("two", "2");
        var third = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("three", "3"));
        Assert.Equal(NotAppliedReason.Overloaded, third.Reason);
        await held.FiredAsync(2);
        held.Stop();
        cluster.Network.Release(held);
        Assert.Equal(("1", "2"), (await first, await second));
    });

    [Fact]
    public Task A_promoted_learner_votes_after_a_restart_of_all_nodes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.members.b.roles = [learner]");
        Assert.Equal(2, cluster["a"].Status.Groups[0].Voters.Count);
        await cluster["a"].Members.PromoteAsync("b");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");

        // Without c, there is no leader until b votes.
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        cluster.Start("a");
        cluster.Start("b");
        await Eventually.HoldsAsync(() => cluster["a"].Status.IsReady && cluster["b"].Status.IsReady, () => $"{cluster["b"].Status.Missing}");
        await cluster["b"].Register<string>("lamp").WriteAsync("off");
        Assert.Equal("off", (await cluster["a"].Register<string>("lamp").ReadAsync())!.Value);
    });
}
