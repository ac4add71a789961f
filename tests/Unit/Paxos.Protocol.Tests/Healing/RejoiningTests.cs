using Paxos.Protocol.Healing;

namespace Paxos.Protocol.Tests.Healing;

public sealed class RejoiningTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Configuration First = new(1, [Node('a'), Node('b'), Node('c')], []);
    private static readonly Configuration Replaced = First.Replace(Node('c', 2), "c:1").Promote(new("c"));
    private static readonly Configuration Removed = Replaced.Remove(new("c"));

    [Theory]
    [InlineData("ab", true)]
    [InlineData("abc", false)]
    [InlineData("a", false)]
    public void A_replaced_node_rejoins_only_if_a_quorum_is_connected_without_its_replacement(string heard, bool rejoins) =>
        Assert.Equal(rejoins, Rejoins(Replaced, heard));

    [Fact]
    public void It_rejoins_if_its_replacement_was_evicted_but_not_if_that_was_removed() =>
        Assert.Equal((true, false), (Rejoins(Removed.With(Removed.Healing.WithEvicted(Node('c', 2)))), Rejoins(Removed)));

    [Fact]
    public void It_waits_during_a_pause() => Assert.False(Rejoins(Replaced.PauseHealing(true)));

    [Fact]
    public void It_does_not_join_a_cluster_with_which_it_shares_neither_an_id_nor_a_member() =>
        Assert.False(Rejoins(new Configuration(5, [Node('a', 2), Node('b', 2), Node('c', 2)], [])));

    private static Member Node(char id, uint incarnation = 1) => new(new($"{id}"), new(incarnation));

    private static bool Rejoins(Configuration members, string heard = "ab")
    {
        var rejoining = new Rejoining(Node('c'), First, new HealingPolicy(3, 2, 10 * Second, 120 * Second, 3 * Second, 2 * Second));
        for (var beat = 0; beat < 10; beat++)
        {
            Assert.False(rejoining.IsDue);
            foreach (var voter in members.Voters.Take(2))
                rejoining.Hear(new MemberReport(voter, members, [.. heard.Select(id => Node(id).Id)], SaysRemoved: false));
            rejoining.OnBeat(Second);
        }
        return rejoining.IsDue;
    }
}
