using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Log;

public sealed class LeaderHandoverTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");
    private static readonly Configuration Three = new(1, ((NodeId[])[A, B, C]).Select(node => new Member(node, new Incarnation(1))), []);

    private readonly LeaderHandover handover = new(A);

    private static Connectivity All => Heard((B, [A, C]), (C, [A, B]));

    [Fact]
    public void Groups_go_to_the_nodes_that_lead_the_fewest()
    {
        Assert.Equal("g0 to c, g2 to b, g3 to c", Next(All, A, B, A, A));
        Assert.False(handover.IsDone);
    }

    [Fact]
    public void A_group_is_handed_over_once_and_waited_for_until_its_successor_leads()
    {
        Assert.Equal("g0 to b", Next(All, A));
        Assert.Equal("", Next(All, A));
        Assert.Equal("", Next(All, default(NodeId)));
        Assert.False(handover.IsDone);
        Assert.Equal("", Next(All, B));
        Assert.True(handover.IsDone);
    }

    [Fact]
    public void A_group_that_this_node_still_leads_is_handed_over_again()
    {
        Assert.Equal("g0 to b", Next(All, A));
        for (var call = 1; call < LeaderHandover.RepeatAfterCalls; call++)
            Assert.Equal("", Next(All, A));
        Assert.Equal("g0 to b", Next(All, A));
        Assert.Equal("", Next(All, A));
    }

    [Fact]
    public void Another_node_is_asked_if_the_successor_ends_too()
    {
        Assert.Equal("g0 to b", Next(All, A));
        var five = new Configuration(1, "abcde".Select(id => new Member(new NodeId($"{id}"), new Incarnation(1))), []);
        var withoutB = Heard((C, [A, new("d"), new("e")]));
        Assert.Equal("g0 to c", Next(withoutB, five, A));
    }

    [Fact]
    public void A_group_that_no_other_node_could_lead_is_not_waited_for()
    {
        // Without this node, the other one has no quorum.
        Assert.Equal("", Next(Heard((B, [A])), A));
        Assert.True(handover.IsDone);
        Assert.Equal("", Next(Connectivity.Nobody, A));
        Assert.True(handover.IsDone);
        Assert.Equal("", Next(All, B));
        Assert.True(handover.IsDone);
    }

    // Regression: the shutdown of a node that had just started went on before another node led.
    [Fact]
    public void A_node_that_has_just_started_gets_time_to_hear_the_others()
    {
        var early = Heard((B, [A]));
        var starting = early with { Heard = early.Heard.SetItem(B, early.Heard[B] with { IsNew = true }) };
        Assert.Equal("", Next(starting, A));
        Assert.False(handover.IsDone);
        Assert.Equal("g0 to b", Next(Heard((B, [A, C])), A));
        Assert.False(handover.IsDone);
        Assert.Equal("", Next(All, B));
        Assert.True(handover.IsDone);
    }

    [Fact]
    public void A_node_that_lags_far_behind_gets_nothing()
    {
        var lagging = new GroupLead(new GroupId("g0"), A, Three, node => node == B ? LeaderBalancer.MaxLag + 1 : 5);
        Assert.Equal([(lagging.Group, C)], handover.Next(All, [lagging]));
    }

    [Fact]
    public void A_node_that_has_not_reported_its_lag_is_the_last_choice()
    {
        var unknown = new GroupLead(new GroupId("g0"), A, Three, node => node == B ? null : 5);
        Assert.Equal([(unknown.Group, C)], handover.Next(All, [unknown]));
        Assert.Equal([(unknown.Group, B)], new LeaderHandover(A).Next(Heard((B, [A, C])), [unknown]));
    }

    [Fact]
    public void Many_groups_are_handed_over_a_few_at_a_time()
    {
        var leaders = Enumerable.Repeat(A, 100).ToArray();
        Assert.Equal(LeaderBalancer.MaxAtOnce, handover.Next(All, Groups(Three, leaders)).Count);
        leaders[0] = B;
        Assert.Single(handover.Next(All, Groups(Three, leaders)));
    }

    private string Next(Connectivity view, params NodeId[] leaders) => Next(view, Three, leaders);

    private string Next(Connectivity view, Configuration configuration, params NodeId[] leaders) =>
        string.Join(", ", handover.Next(view, Groups(configuration, leaders)).Select(handed => $"{handed.Group} to {handed.To}"));

    private static List<GroupLead> Groups(Configuration configuration, params NodeId[] leaders) =>
        [.. leaders.Select((leader, i) => new GroupLead(new GroupId($"g{i}"), leader, configuration, _ => 0))];

    private static Connectivity Heard(params (NodeId Node, NodeId[] Hears)[] pongs) =>
        new(pongs.ToImmutableSortedDictionary(pong => pong.Node, pong => new Pong(0, 0, 1, pong.Hears.ToImmutableArray(), default)));
}
