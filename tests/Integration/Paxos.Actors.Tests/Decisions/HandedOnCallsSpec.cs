using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;
using Accepted = Paxos.Protocol.SingleDecree.Accepted;

namespace Paxos.Actors.Tests;

/// <summary>Calls about decisions at nodes that must ask others to propose. "Not applied" must then be true for all nodes.</summary>
[Trait("Tier", "ci")]
public sealed class HandedOnCallsSpec
{
    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_joining_node_does_not_say_not_applied_of_a_value_that_another_node_gets_chosen() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Join("d");
        // The leader never hears that d has caught up, so d goes on joining.
        cluster.Network.Lose<Learned>(from: "d");
        await Eventually.HoldsAsync(() => IsAddedAsync(cluster), () => "d was not added");
        await cluster.ReadyAsync();
        Assert.Equal("large", await cluster["d"].DecideAsync("size", "large"));

        List<Fault> unheard = [.. "abc".Select(node => cluster.Network.Lose<Accepted>(from: node.ToString()))];
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["d"].DecideAsync("color", "blue"));
        Assert.All(unheard, fault => Assert.True(fault.Fired > 0));
        unheard.ForEach(fault => fault.Stop());
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
    });

    [Theory]
    [InlineData("\"proposer\", \"learner\"")]
    [InlineData("\"learner\"")]
    public Task A_learner_that_is_down_does_not_end_a_call_that_a_proposer_has(string roles) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.members.d.roles = [{roles}]", nodes: 4);
        Assert.Null(await cluster["d"].ReadDecisionAsync("color"));
        // The learner stops, as after a journal failure, and restarts after the backoff.
        cluster.System("d").ActorSelection("/user/paxos/roles/learner").Tell(PoisonPill.Instance);
        await Eventually.HoldsAsync(() => !HasLearner(cluster), () => "the learner of d did not stop");
        Assert.Equal("blue", await cluster["d"].DecideAsync("color", "blue"));
        Assert.False(HasLearner(cluster));
    });

    [Fact]
    public Task A_node_that_has_nobody_to_ask_says_that_nothing_was_proposed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.members.d.roles = [\"learner\"]", nodes: 4);
        cluster.Network.Isolate("d");
        await Eventually.HoldsAsync(() => !cluster["d"].Status.Groups[0].QuorumConnected, () => "d still hears a quorum");
        await Eventually.HoldsAsync(() => cluster["d"].Status.Peers.All(peer => peer.HeardAgo > TimeSpan.FromSeconds(2)), () => "d still hears another node");
        var handedOn = cluster.Network.Watch<Forward>();
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["d"].DecideAsync("color", "blue"));
        Assert.Equal(NotAppliedReason.NoQuorum, failed.Reason);
        Assert.Equal(0, handedOn.Fired);
        cluster.Network.Heal();
        await cluster.ReadyAsync();
        Assert.Equal("red", await cluster["d"].DecideAsync("color", "red"));
    });

    private static async Task<bool> IsAddedAsync(SimulatedCluster cluster)
    {
        try
        {
            await cluster["a"].Members.AddAsync("d");
            return true;
        }
        catch (MembershipRefusedException)
        {
            return false;
        }
    }

    private static bool HasLearner(SimulatedCluster cluster) =>
        UserActors.Find(cluster.System("d"), "paxos", "roles").Children.Any(child => child.Path.Name == "learner");
}
