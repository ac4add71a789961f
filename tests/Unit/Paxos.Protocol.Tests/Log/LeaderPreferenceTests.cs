using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Log;

/// <summary>Three nodes and four groups. Each letter of a text is a node, and a transfer succeeds at once.</summary>
public sealed class LeaderPreferenceTests
{
    private const string Nodes = "abc";
    private const int Stable = 5;

    private static readonly Configuration Voters = new(1, Nodes.Select(node => new Member(Id(node), new Incarnation(1))), []);
    private static readonly string[] Lists = ["", "a", "b", "c", "ab", "ac", "bc", "abc"];

    private char[] leaders = [.. "cccc"];
    private LeaderBalancer[] balancers = Balancers("a", "a", "a");
    private ulong bootOfA = 1;
    private ulong lagOfA;

    [Fact]
    public void Groups_return_when_the_preferred_node_is_stable_and_has_caught_up()
    {
        for (var restart = 0; restart < 5; restart++, bootOfA++)
            Run(Stable);
        lagOfA = LeaderBalancer.MaxLag + 1;
        Run(10 * Stable);
        Assert.DoesNotContain('a', leaders);
        lagOfA = 0;
        Run(1);
        Assert.Equal("aaaa", new string(leaders));
    }

    [Fact]
    public void A_break_between_two_rounds_begins_the_wait_again()
    {
        for (var round = 0; round < 3 * Stable; round++)
        {
            Run(1);
            foreach (var balancer in balancers)
                balancer.On(Connectivity.Nobody);
        }
        Assert.DoesNotContain('a', leaders);
    }

    [Fact]
    public void Several_preferred_nodes_share_the_groups()
    {
        balancers = Balancers("ab", "ab", "ab");
        Run(10 * Stable);
        Assert.Equal("aabb", new string([.. leaders.Order()]));
    }

    [Fact]
    public void A_node_that_keeps_losing_its_groups_waits_longer_until_it_has_kept_them()
    {
        Run(2 * Stable);
        Assert.Equal([1, 2, 4, 8, 16, 16], Enumerable.Range(0, 6).Select(_ => WaitAfterLoss()));
        Run(4 * LeaderPreference.MaxFactor * Stable);
        Assert.Equal(1, WaitAfterLoss());

        int WaitAfterLoss()
        {
            Run(1);
            leaders = [.. "cccc"];
            var rounds = 0;
            for (; !leaders.All(leader => leader == 'a'); rounds++)
                Run(1);
            return rounds / Stable;
        }
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void The_groups_come_to_rest_whatever_list_each_node_has()
    {
        foreach (var lists in from a in Lists from b in Lists from c in Lists select (string[])[a, b, c])
        {
            (balancers, leaders) = (Balancers(lists), [.. "aacc"]);
            Run(20 * Stable);
            Assert.True(Run(40 * Stable) == 0, string.Join('|', lists));
        }
    }

    private static NodeId Id(char node) => new($"{node}");

    private static LeaderBalancer[] Balancers(params string[] lists) =>
    [
        .. Nodes.Zip(lists, (self, list) => new LeaderBalancer(
            Id(self),
            list is "" ? null : new LeaderPreference(node => Names(list, node) && Names(lists[$"{node}"[0] - 'a'], node), Stable))),
    ];

    private static bool Names(string list, NodeId node) => list.Contains($"{node}", StringComparison.Ordinal);

    // Returns the number of transfers.
    private int Run(int rounds)
    {
        var transfers = 0;
        foreach (var (self, balancer) in Enumerable.Range(0, rounds).SelectMany(_ => Nodes.Zip(balancers)))
        {
            var view = new Connectivity(Nodes.Where(node => node != self).ToImmutableSortedDictionary(
                Id, node => new Pong(0, 0, node == 'a' ? bootOfA : 1, Nodes.Select(Id).ToImmutableArray(), default)));
            List<GroupLead> groups =
                [.. leaders.Select((leader, i) => new GroupLead(new($"{i}"), Id(leader), Voters, node => node == Id('a') ? lagOfA : 0))];
            if (balancer.OnRound(view, groups) is not var (handed, to))
                continue;
            transfers++;
            foreach (var group in handed)
                leaders[$"{group}"[0] - '0'] = $"{to}"[0];
        }
        return transfers;
    }
}
