using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Network;
using Accepted = Paxos.Protocol.SingleDecree.Accepted;

namespace Paxos.Actors.Tests;

/// <summary>Calls about decisions at nodes that must ask others to propose. "Not applied" must then be true for all nodes.</summary>
[Trait("Tier", "ci")]
public sealed class HandedOnCallsSpec
{
    private static readonly NodeId D = new("d");

    [Fact]
    [Trait("Protocol", "paxos")]
    public async Task A_joining_node_does_not_say_not_applied_of_a_value_that_another_node_gets_chosen()
    {
        await using var cluster = await Cluster.LedAsync("paxos.operation-timeout = 2s");
        // The leader never hears that d has caught up, so d goes on joining.
        cluster.Network.Lose<Learned>(from: "d");
        cluster.Start("d", "paxos.bootstrap = off\npaxos.join = on\npaxos.address = \"d:4\"\n");
        await Eventually.HoldsAsync(() => IsAddedAsync(cluster), () => "d was not added");
        await cluster.RunningAsync();
        Assert.Equal("large", await Eventually.SucceedsAsync(() => cluster["d"].DecideAsync("size", "large")));

        List<Fault> unheard = [.. "abc".Select(node => cluster.Network.Lose<Accepted>(from: node.ToString()))];
        await Eventually.HoldsAsync(
            async () =>
            {
                // On a busy machine, d may give up before two acceptors have accepted the value.
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["d"].DecideAsync("color", "blue"));
                return unheard.Count(fault => fault.Fired > 0) >= 2;
            },
            () => "no majority accepted the value");
        unheard.ForEach(fault => fault.Stop());
        Assert.Equal("blue", await Eventually.SucceedsAsync(() => cluster["a"].ReadDecisionAsync("color")));
    }

    [Theory]
    [InlineData("\"proposer\", \"learner\"")]
    [InlineData("\"learner\"")]
    public async Task A_learner_that_is_down_does_not_end_a_call_that_a_proposer_has(string roles)
    {
        await using var cluster = await Cluster.StartedAsync($"paxos.members.d.roles = [{roles}]\npaxos.backoff.min = 20s\npaxos.backoff.max = 20s", "a", "b", "c", "d");
        Assert.Null(await cluster["d"].ReadDecisionAsync("color"));
        // The learner stops, as after a journal failure, and restarts after the backoff.
        cluster.System("d").ActorSelection("/user/paxos/roles/learner-*").Tell(PoisonPill.Instance);
        await Eventually.HoldsAsync(() => !HasLearner(cluster), () => "the learner of d did not stop");
        Assert.Equal("blue", await cluster["d"].DecideAsync("color", "blue"));
    }

    [Fact]
    public async Task A_node_that_has_nobody_to_ask_says_that_nothing_was_proposed()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.members.d.roles = [\"learner\"]", "a", "b", "c", "d");
        cluster.Network.Isolate("d");
        await Eventually.HoldsAsync(() => !cluster["d"].Status.Groups[0].QuorumConnected, () => "d still hears a quorum");
        await Eventually.HoldsAsync(() => cluster["d"].Status.Peers.All(peer => peer.HeardAgo > TimeSpan.FromSeconds(2)), () => "d still hears another node");
        var handedOn = cluster.Network.Watch<Forward>();
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["d"].DecideAsync("color", "blue"));
        Assert.Equal(NotAppliedReason.NoQuorum, failed.Reason);
        Assert.Equal(0, handedOn.Fired);
        cluster.Network.Heal();
        Assert.Equal("red", await Eventually.SucceedsAsync(() => cluster["d"].DecideAsync("color", "red")));
    }

    private static async Task<bool> IsAddedAsync(Cluster cluster)
    {
        try
        {
            await cluster["a"].Members.AddAsync(D);
            return true;
        }
        catch (PaxosException e)
        {
            return e.Message.Contains("is a member already", StringComparison.Ordinal);
        }
    }

    private static bool HasLearner(Cluster cluster) =>
        ((ActorRefWithCell)cluster.System("d").ActorSelection("/user/paxos/roles").ResolveOne(Eventually.Bound).Result)
            .Children.Any(child => child.Path.Name.StartsWith("learner-", StringComparison.Ordinal));
}
