using Paxos.Protocol.Membership;
using static Paxos.Protocol.Tests.Healing.HealerRig;

namespace Paxos.Protocol.Tests.Membership;

/// <summary>Node b of a, b and c. The real node x runs at x:1, and its copy at x:2. A process has its port as its number.</summary>
public sealed class IncumbentsTests
{
    private const int SilentAfter = 4;

    private static readonly Configuration Members = new(1, "abc".Select(id => Node(id)), []);

    private readonly Incumbents incumbents = new(Node('b'), "b:1", SilentAfter);

    [Fact]
    public void A_copy_is_ignored_while_the_member_is_heard()
    {
        for (var beat = 0; beat < 3 * SilentAfter; beat++)
        {
            Assert.Equal((true, false), (Hear("a:1"), Hear("a:2")));
            incumbents.OnBeat();
        }
        Assert.Equal([2UL], incumbents.Rivals);
        var notice = Assert.Single(incumbents.Notices);
        Assert.Contains("a:2 is ignored, because it has a copy of the data of node a", notice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_silent_member_moves_and_its_old_process_stays_out()
    {
        Hear("a:1");
        Assert.False(Hear("a:2"));
        Outwait();
        Assert.True(Hear("a:2"));
        Assert.Equal([1UL], incumbents.Rivals);
        Assert.False(Hear("a:1"));
        Assert.Empty(incumbents.Notices);
    }

    [Fact]
    public void A_restart_at_the_same_address_does_not_wait() => Assert.Equal((true, true), (Hear("a:1"), Hear("a:1", process: 7)));

    [Fact]
    public void A_node_that_has_just_started_waits_for_the_stored_address()
    {
        Assert.False(Hear("a:2"));
        Outwait();
        Assert.True(Hear("a:2"));
    }

    [Fact]
    public void A_member_that_only_a_peer_hears_keeps_its_place()
    {
        Outwait();
        Hear("c:1", hears: "a:1");
        Assert.False(Hear("a:2"));
    }

    [Theory]
    [InlineData("c:2", "a:2")]
    [InlineData("c:2", "b:2")]
    [InlineData("d:2", "a:2")]
    [InlineData("b:2", null)]
    public void A_node_of_the_copied_cluster_is_ignored(string sender, string? hears)
    {
        Outwait();
        Hear("a:1");
        Assert.False(Hear(sender, hears));
    }

    [Fact]
    public void What_an_old_copy_remembers_stops_no_node()
    {
        var witness = new JournalWitness(new Identity("shop", Node('b').Id, Node('b').Incarnation), process: 1, began: 10);
        witness.Hear(Node('a'), new Hello(Members, true, Journal: 50, null, Process: 1, Began: 10), journal: 50);
        var ofCopy = new Heard(Node('b').Incarnation, Journal: 99, Process: 2);

        Assert.Null(witness.Hear(Node('a'), new Hello(Members, true, 99, ofCopy, Process: 2, Began: 20), journal: 50));
        Assert.NotNull(witness.Hear(Node('a'), new Hello(Members, true, 99, ofCopy, Process: 3, Began: 50), journal: 50));
    }

    private void Outwait()
    {
        for (var beat = 0; beat <= SilentAfter; beat++)
            incumbents.OnBeat();
    }

    private bool Hear(string address, string? hears = null, ulong? process = null)
    {
        var (sender, heard) = (Node(address[0]), new Dictionary<NodeId, string>());
        if (hears is not null)
            heard[Node(hears[0]).Id] = hears;
        var hello = new Hello(Members, IsOpen: true, Journal: 0, Heard: null, Process: process ?? (ulong)(address[^1] - '0'));
        return incumbents.Admits(new Sighting(sender, hello, address, heard), isMember: address[0] is 'a' or 'c', $"{address[0]}:1");
    }
}
