using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests;

public sealed class AutoJoinTests
{
    [Fact]
    public void Each_founder_must_have_looked_for_a_cluster()
    {
        var nodes = Founders(10);
        nodes[2].Formation.HasAskedEveryone = false;
        Talk(nodes);
        Assert.All(nodes, node => Assert.Equal(FormationState.Forming, node.Formation.State));

        nodes[2].Formation.HasAskedEveryone = true;
        Talk(nodes);
        Assert.All(nodes, node => Assert.Equal(FormationState.Open, node.Formation.State));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_wiped_majority_writes_no_genesis_and_applies_when_the_survivor_answers(int survivor)
    {
        var nodes = Talk(Founders(10));
        var wiped = Talk([.. Founders(20).Where((_, i) => i != survivor)]);
        Assert.All(wiped, node => Assert.False(node.HelloTo(nodes[survivor])!.IsApplicant));

        Talk([.. wiped, nodes[survivor]]);
        Assert.All(wiped, node => Assert.True(node.HelloTo(nodes[survivor]) is { IsApplicant: true, Genesis: null }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void One_hello_of_a_member_to_any_founder_prevents_a_second_cluster(int founder)
    {
        var (old, wiped) = (Talk(Founders(10)), Founders(20));
        Say(old[1], wiped[founder]);

        Assert.All(Talk(wiped), node => Assert.NotEqual(FormationState.Open, node.Formation.State));
    }

    [Fact]
    public void A_genesis_is_not_shown_if_a_member_answers_while_it_is_written()
    {
        var (old, wiped) = (Talk(Founders(10)), Founders(20));
        Say(wiped[1], wiped[0]);
        wiped[0].Hear(wiped[2].Identity.Member, wiped[2].HelloTo(wiped[0])!);
        Assert.True(wiped[0].IsWriting);

        Say(old[1], wiped[0]);

        Assert.Contains("heard of one that exists", wiped[0].Formation.Reason);
        Assert.Null(wiped[0].HelloTo(wiped[1]));
    }

    [Fact]
    public void Two_clusters_ignore_each_other_and_an_empty_node_applies_to_neither()
    {
        var (one, other, empty) = (Talk(Founders(10)), Talk(Founders(20)), Node("d", 30));
        foreach (var node in other)
            node.Formation.Adopt(node.Formation.Genesis!.PauseHealing(true));

        Talk([.. one, .. other, empty]);

        Assert.All(one, node => Assert.Equal((FormationState.Open, 1u), (node.Formation.State, node.Formation.Newest!.Epoch)));
        Assert.Contains("another cluster", Say(other[1], one[0]));
        Assert.False(empty.HelloTo(one[0])!.IsApplicant);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removed_node_applies_again_only_if_it_was_evicted(bool isEvicted)
    {
        var nodes = Talk(Founders(10));
        var next = nodes[0].Formation.Genesis!.Remove(nodes[2].Id);
        foreach (var node in nodes[..2])
            node.Formation.Adopt(isEvicted ? next.With(next.Healing.WithEvicted(nodes[2].Identity.Member)) : next);

        Talk(nodes);

        Assert.Equal(isEvicted ? FormationState.Open : FormationState.Refused, nodes[2].Formation.State);
        Assert.Equal(isEvicted, nodes[2].HelloTo(nodes[0])?.IsApplicant == true);
    }

    [Fact]
    public void A_copy_of_a_founder_from_before_the_genesis_does_not_join_as_that_founder()
    {
        var nodes = Talk(Founders(10));
        nodes[1].Crash();
        nodes[2].Forget(kept: 1);

        Say(nodes[1], nodes[2]);

        Assert.Equal(FormationState.Refused, nodes[2].Formation.State);
        Assert.Equal(new ForgottenGenesis(nodes[1].Identity.Member), nodes[2].Formation.Forgotten);
    }

    private static FormingNode[] Founders(int first) => [Node("a", first), Node("b", first + 1), Node("c", first + 2)];

    private static FormingNode Node(string id, int incarnation)
    {
        var node = new FormingNode(id, incarnation, rules: LogRules.Newest) { Searches = true };
        node.Crash();
        node.WriteAll();
        return node;
    }

    private static FormingNode[] Talk(FormingNode[] nodes)
    {
        foreach (var from in Enumerable.Repeat(nodes, 4).SelectMany(round => round))
        {
            foreach (var to in nodes.Where(to => to != from))
                Say(from, to);
        }
        return nodes;
    }

    private static string? Say(FormingNode from, FormingNode to)
    {
        var complaint = from.HelloTo(to) is { } hello ? to.Hear(from.Identity.Member, hello) : null;
        to.WriteAll();
        return complaint;
    }
}
