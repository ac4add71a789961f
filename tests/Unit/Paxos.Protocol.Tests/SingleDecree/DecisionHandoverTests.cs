using Paxos.Protocol.SingleDecree;
using static Paxos.Protocol.Tests.Healing.HealerRig;

namespace Paxos.Protocol.Tests.SingleDecree;

/// <summary>Each sign is the condition of one voter, from a on: + healthy, f full, h with a hole, - silent.</summary>
public sealed class DecisionHandoverTests
{
    [Theory]
    [InlineData("+++", "remove a", null)]
    [InlineData("++f", "remove c", null)]
    [InlineData("++f", "replace c", null)]
    [InlineData("++f", "add d", null)]
    [InlineData("++f", "remove a", "disks are full: c")]
    [InlineData("++f", "replace a", "disks are full: c")]
    [InlineData("-+f", "replace a", null)]
    [InlineData("fff", "remove a", null)]
    [InlineData("+++ff", "remove a", "disks are full: d, e")]
    [InlineData("h++", "replace a", null)]
    [InlineData("h++", "replace c", "needs the decisions of node a. a hole")]
    [InlineData("h+-", "replace c", "needs the decisions of node a. a hole")]
    [InlineData("h+-", "remove a", "needs the decisions of node a. a hole")]
    [InlineData("h+", "remove a", null)]
    [InlineData("h", "add b", "needs the decisions of node a. a hole")]
    [InlineData("+--", "remove c", null)]
    public void A_change_that_would_stop_the_decisions_does_not_begin(string voters, string change, string? why)
    {
        var (current, node) = (Of(voters), change[^1]);
        var next = change[..^2] switch
        {
            "remove" => current.Remove(Node(node).Id),
            "replace" => current.Replace(Node(node, incarnation: 2), ""),
            _ => current.Add(Node(node), ""),
        };

        var harm = DecisionHandover.WhyHarmful(current, next, member => ConditionOf(member, voters));

        Assert.Equal(why is null, harm is null);
        Assert.Contains(why ?? "", harm ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("+", true)]
    [InlineData("++f", true)]
    [InlineData("++-", true)]
    [InlineData("f", false)]
    [InlineData("++", false)]
    [InlineData("+++", false)]
    public void A_full_node_gets_no_vote_if_the_quorum_would_need_it(string voters, bool isNeeded) =>
        Assert.Equal(isNeeded, DecisionHandover.NeedsRoomOfNextVoter(Of(voters), member => ConditionOf(member, voters)));

    private static Configuration Of(string voters) => new(1, "abcde"[..voters.Length].Select(id => Node(id)), []);

    private static StoreCondition? ConditionOf(Member member, string voters) => voters.ElementAtOrDefault($"{member.Id}"[0] - 'a') switch
    {
        '-' => null,
        var sign => new StoreCondition(HasRoom: sign != 'f', sign == 'h' ? "a hole" : null),
    };
}
