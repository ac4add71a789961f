using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Log;

public sealed class LeaderSpreadTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");
    private static readonly Configuration Three = new(1, ((NodeId[])[A, B, C]).Select(node => new Member(node, new Incarnation(1))), []);

    [Fact]
    public void Who_leads_two_more_than_another_hands_it_one()
    {
        var balancer = Listening(A);
        var (groups, to) = balancer.OnRound(All, Groups(A, A, B))!.Value;
        Assert.Equal([new GroupId("g0")], groups);
        Assert.Equal(C, to);
    }

    [Theory]
    [InlineData(2, 0, "g1")]
    [InlineData(2, 1, "g0")]
    [InlineData(12, 0, "g1 g2")]
    [InlineData(12, 1, "g0 g2")]
    public void The_group_default_counts_for_the_balance_but_only_other_groups_move(int count, int placeOfDefault, string handed)
    {
        var groups = Groups([.. Enumerable.Repeat(A, count)]);
        groups[placeOfDefault] = groups[placeOfDefault] with { Group = GroupId.Default };
        Assert.Equal(handed, string.Join(' ', Listening(A).OnRound(All, groups)!.Value.Groups));
    }

    [Fact]
    public void The_group_default_stays_even_if_no_other_group_can_move()
    {
        var groups = Groups(A, A);
        groups[0] = groups[0] with { Group = GroupId.Default };
        groups[1] = groups[1] with { Lag = _ => null };
        Assert.Null(Listening(A).OnRound(All, groups));
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(12, 2)]
    [InlineData(60, 10)]
    [InlineData(10_000, LeaderBalancer.MaxAtOnce)]
    public void Who_leads_many_more_hands_over_several_at_once(int more, int handed)
    {
        Assert.Equal(handed, Listening(A).OnRound(All, Groups([.. Enumerable.Repeat(A, more)]))!.Value.Groups.Count);
    }

    [Fact]
    public void Who_did_not_take_half_of_many_is_left_alone_and_then_handed_one()
    {
        var view = Heard((B, 1, [A]));
        var groups = Groups([.. Enumerable.Repeat(A, 60)]);
        var balancer = new LeaderBalancer(A);
        Assert.Null(balancer.OnRound(view, groups));
        var many = balancer.OnRound(view, groups)!.Value.Groups;
        Assert.Equal(15, many.Count);
        Take(many.Take(7));
        Assert.Null(balancer.OnRound(view, groups));
        Assert.Null(balancer.OnRound(view, groups));
        var one = balancer.OnRound(view, groups)!.Value.Groups;
        Assert.Single(one);
        Take(one);
        Assert.Equal(11, balancer.OnRound(view, groups)!.Value.Groups.Count);

        void Take(IEnumerable<GroupId> taken) =>
            groups = groups.ConvertAll(group => taken.Contains(group.Group) ? group with { Leader = B } : group);
    }

    [Fact]
    public void A_difference_of_one_is_left_alone_and_so_is_what_another_leads()
    {
        Assert.Null(Listening(A).OnRound(All, Groups(A, A, B, C)));
        Assert.Null(Listening(A).OnRound(All, Groups(A)));
        Assert.Null(Listening(A).OnRound(All, Groups(B, B, B, A)));
        Assert.Null(Listening(A).OnRound(All, []));
    }

    [Fact]
    public void Who_has_just_come_or_started_anew_gets_nothing_yet()
    {
        var balancer = new LeaderBalancer(A);
        Assert.Null(balancer.OnRound(All, Groups(A, A)));
        Assert.NotNull(balancer.OnRound(All, Groups(A, A)));
        var again = Listening(A);
        Assert.Null(again.OnRound(Heard((B, 2, [A, C]), (C, 2, [A, B])), Groups(A, A)));
    }

    [Fact]
    public void Who_hears_no_quorum_gets_nothing()
    {
        var view = Heard((B, 1, []), (C, 1, [B]));
        var balancer = new LeaderBalancer(A);
        balancer.OnRound(view, []);
        Assert.Equal(C, balancer.OnRound(view, Groups(A, A))?.To);
        var alone = Heard((B, 1, []));
        balancer = new LeaderBalancer(A);
        balancer.OnRound(alone, []);
        Assert.Null(balancer.OnRound(alone, Groups(A, A)));
    }

    [Fact]
    public void Who_is_behind_or_has_no_vote_gets_nothing()
    {
        var groups = Groups(A, A).ConvertAll(group => group with { Lag = node => node == B ? LeaderBalancer.MaxLag + 1 : null });
        Assert.Null(Listening(A).OnRound(All, groups));
        groups = groups.ConvertAll(group => group with { Lag = node => node == B ? LeaderBalancer.MaxLag : null });
        Assert.Equal(B, Listening(A).OnRound(All, groups)?.To);
        var two = new Configuration(1, ((NodeId[])[A, B]).Select(node => new Member(node, new Incarnation(1))), [new Member(C, new Incarnation(1))]);
        Assert.Equal(B, Listening(A).OnRound(All, Groups(A, A).ConvertAll(group => group with { Configuration = two }))?.To);
    }

    [Fact]
    public void Who_did_not_take_it_is_asked_ever_more_seldom()
    {
        var groups = Groups(A, A, C);
        var balancer = Listening(A);
        var asked = new List<int>();
        for (var round = 0; round < 100; round++)
        {
            if (balancer.OnRound(All, groups) is not var (_, to))
                continue;
            Assert.Equal(B, to);
            asked.Add(round);
        }
        var waits = asked.Zip(asked.Skip(1), (one, next) => next - one).ToList();
        Assert.True(waits.Count >= 4);
        Assert.Equal(waits.Order(), waits);
        Assert.True(waits[^1] >= 8 * waits[0]);
        // A node that has taken over a group is asked again at once.
        balancer = Listening(A);
        Assert.NotNull(balancer.OnRound(All, groups));
        Assert.Null(balancer.OnRound(All, Groups(B, A, C)));
        Assert.NotNull(balancer.OnRound(All, Groups(A, A, C)));
        // If it does not take the next group, the wait begins anew.
        balancer = Listening(A);
        for (var time = 0; time < 2; time++)
        {
            Assert.NotNull(balancer.OnRound(All, groups));
            Assert.Null(balancer.OnRound(All, groups));
            Assert.Null(balancer.OnRound(All, groups));
            Assert.NotNull(balancer.OnRound(All, groups));
            Assert.Null(balancer.OnRound(All, Groups(B, A, C)));
        }
    }

    [Theory]
    [InlineData(3, 50)]
    [InlineData(5, 17)]
    [InlineData(7, 1_000)]
    public void However_it_begins_it_comes_to_rest_with_about_as_many_each(int count, int groupCount)
    {
        var random = new Random(groupCount);
        var nodes = Enumerable.Range(0, count).Select(i => new NodeId($"n{i}")).ToList();
        var configuration = new Configuration(1, nodes.Select(node => new Member(node, new Incarnation(1))), []);
        var view = Heard([.. nodes.Select(node => (node, 1UL, nodes.Where(other => other != node).ToArray()))]);
        var groups = Enumerable.Range(0, groupCount)
            .Select(i => new GroupLead(new GroupId($"g{i}"), nodes[random.Next(2)], configuration, _ => 0)).ToList();
        var spreads = nodes.ConvertAll(node => new LeaderBalancer(node));
        for (var quiet = 0; quiet < 3;)
        {
            var most = nodes.Max(node => groups.Count(group => group.Leader == node));
            var handed = spreads.ConvertAll(balancer => balancer.OnRound(view, groups));
            foreach (var one in handed)
            {
                if (one is var (moved, to))
                    groups = groups.ConvertAll(lead => moved.Contains(lead.Group) ? lead with { Leader = to } : lead);
            }
            Assert.True(nodes.Max(node => groups.Count(group => group.Leader == node)) <= most, "one was given too many");
            quiet = handed.TrueForAll(one => one is null) ? quiet + 1 : 0;
        }
        var leads = nodes.ConvertAll(node => groups.Count(group => group.Leader == node));
        Assert.True(leads.Max() - leads.Min() <= 1, string.Join(", ", leads));
    }

    private static Connectivity All => Heard((B, 1, [A, C]), (C, 1, [A, B]));

    private static LeaderBalancer Listening(NodeId self)
    {
        var balancer = new LeaderBalancer(self);
        balancer.OnRound(All, []);
        return balancer;
    }

    private static Connectivity Heard(params (NodeId Node, ulong Boot, NodeId[] Hears)[] pongs) =>
        new(pongs.ToImmutableSortedDictionary(pong => pong.Node, pong => new Pong(0, 0, pong.Boot, pong.Hears.ToImmutableArray(), default)));

    private static List<GroupLead> Groups(params NodeId[] leaders) =>
        [.. leaders.Select((leader, i) => new GroupLead(new GroupId($"g{i}"), leader, Three, _ => 0))];
}
