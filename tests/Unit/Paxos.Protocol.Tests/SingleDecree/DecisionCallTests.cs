using Paxos.Protocol.SingleDecree;

namespace Paxos.Protocol.Tests.SingleDecree;

public sealed class DecisionCallTests
{
    [Fact]
    public void The_outcome_at_the_only_proposer_is_the_outcome_of_the_call()
    {
        Assert.Equal(CallOutcome.NotProposed, new DecisionCall(hasProposer: true).ProposerFailed(CallOutcome.NotProposed));
        Assert.Equal(CallOutcome.Unknown, new DecisionCall(hasProposer: true).ProposerFailed(CallOutcome.Unknown));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_call_that_left_the_node_is_never_certainly_not_proposed(bool hasProposer)
    {
        var call = new DecisionCall(hasProposer);
        Assert.Null(call.HandOn([]));
        Assert.Equal(["b", "c", "b"], Enumerable.Range(0, 3).Select(_ => call.HandOn([new NodeId("b"), new NodeId("c")])!.Value.ToString()));
        Assert.Equal(CallOutcome.Pending, call.ProposerFailed(CallOutcome.NotProposed));
        Assert.Equal(CallOutcome.Unknown, call.Expire());
    }

    [Fact]
    public void A_proposer_that_says_nothing_may_have_proposed() =>
        Assert.Equal(CallOutcome.Unknown, new DecisionCall(hasProposer: true).Expire());

    [Fact]
    public void Without_any_proposer_nothing_was_proposed() =>
        Assert.Equal(CallOutcome.NotProposed, new DecisionCall(hasProposer: false).Expire());
}
