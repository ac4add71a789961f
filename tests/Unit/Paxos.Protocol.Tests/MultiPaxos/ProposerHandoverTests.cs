using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerHandoverTests : ProposerRig
{
    [Fact]
    public void Leadership_is_handed_to_a_voter_that_is_heard_when_nothing_is_under_way()
    {
        Lead();
        Hear(Three.B);
        Assert.Equal(["at once Refused(1, Conflict, leader a) to c"], On(Three.C, new Transfer(1, D)));
        Assert.Equal(["at once Refused(2, NoQuorum, leader a) to c"], On(Three.C, new Transfer(2, Three.C)));
        Assert.Empty(On(Three.C, new Transfer(3, Three.A)));
        On(Three.C, Submit(1, Three.Blue));
        Assert.Empty(On(Three.C, new Transfer(4, Three.B)));
        Assert.Equal(["at once Refused(2, NotLeader, leader b) to c"], On(Three.C, Submit(2, Three.Blue)));
        Assert.Equal(["at once Refused(5, Conflict, leader a) to c"], On(Three.C, new Reconfigure(5, WithD)));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Equal([.. ToAll("at once Chosen(1.a, 1-2)"), "at once TakeOver(1.a) to b"], On(Three.B, new Accepted(OneA, 2)));
    }

    [Fact]
    public void Nobody_is_asked_to_take_over_while_something_is_under_way_and_what_falls_due_waits()
    {
        Lead(logMs: 100);
        Learned(1);
        On(Three.C, Submit(1, Three.Blue));
        On(Three.C, new Transfer(1, Three.B));
        Assert.DoesNotContain(Fire(Protocol.Timer.Retry), effect => effect.Contains("TakeOver", StringComparison.Ordinal));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Contains("at once TakeOver(1.a) to b", On(Three.B, new Accepted(OneA, 2)));
        On(Three.A, new Due(110));
        clock += 10;
        Assert.Empty(Fire(Protocol.Timer.Tick));
        for (var i = 0; i < 10; i++)
            Assert.Contains("at once TakeOver(1.a) to b", Fire(Protocol.Timer.Retry));
        Assert.Contains(Fire(Protocol.Timer.Retry), effect => effect.StartsWith("send Accept(1.a, 3: tick", StringComparison.Ordinal));
    }

    [Fact]
    public void What_waits_when_leadership_is_handed_over_is_sent_on_to_the_successor()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { Window = 1 });
        Lead();
        On(Three.C, Submit(1, Three.Blue));
        On(Three.C, Submit(2, Three.Green));
        Assert.Equal(["at once Refused(2, NotLeader, leader b) to c"], On(Three.A, new Transfer(3, Three.B)));
    }

    [Fact]
    public void A_transfer_that_comes_to_nothing_is_given_up()
    {
        Lead();
        Learned(1);
        Fire(Protocol.Timer.Retry);
        Assert.Equal(["at once TakeOver(1.a) to b", "retry in 100 to 150 ms"], On(Three.C, new Transfer(4, Three.B)));
        for (var i = 0; i < 10; i++)
            Assert.Equal(["at once TakeOver(1.a) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Empty(Fire(Protocol.Timer.Retry));
        Assert.NotEmpty(On(Three.C, Submit(2, Three.Blue)));
        Assert.Equal(Three.A, proposer.Leader);
    }

    [Fact]
    public void Who_is_asked_to_take_over_stands_at_once_where_it_may_and_nobody_leads_higher()
    {
        Hear(Three.B, Three.C);
        On(Three.A, new Observed(TwoB, IsLeading: true));
        Assert.Empty(On(Three.B, new TakeOver(OneA)));
        Assert.Contains("send Prepare(3.a, from 0) to a", On(Three.B, new TakeOver(TwoB)));
        Assert.Empty(On(Three.B, new TakeOver(new Ballot(9, Three.B))));
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default);
        Assert.Empty(On(Three.B, new TakeOver(TwoB)));
    }

    [Fact]
    public void One_that_resigns_asks_the_others_in_turn_and_stands_no_more()
    {
        Lead();
        Assert.Empty(On(Three.B, new Resign()));
        Assert.Equal(["no retry", "no tick", "retry in 100 to 150 ms", "at once LeaderIs(nobody) to a"], On(Three.A, new Resign()));
        Assert.Equal(["at once Chosen(none, 1-0) to b", "at once TakeOver(1.a) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Equal(["at once Chosen(none, 1-0) to c", "at once TakeOver(1.a) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Equal(["at once Chosen(none, 1-0) to b", "at once TakeOver(1.a) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Hear(Three.C);
        Assert.Equal(["at once Chosen(none, 1-0) to c", "at once TakeOver(1.a) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        // A node that comes back is asked again when its turn comes.
        Hear();
        for (var i = 0; i < 2; i++)
            Assert.Equal(["retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Hear(Three.B, Three.C);
        Assert.Equal(["at once Chosen(none, 1-0) to b", "at once TakeOver(1.a) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Empty(On(Three.B, new TakeOver(new Ballot(9, Three.B))));
        On(Three.A, new Observed(TwoB, IsLeading: true));
        Assert.Empty(Fire(Protocol.Timer.Retry));
    }

    [Fact]
    public void One_that_resigns_without_leading_stands_no_more()
    {
        Hear(Three.B, Three.C);
        Assert.Empty(On(Three.A, new Resign()));
        Assert.DoesNotContain(Fire(Protocol.Timer.Stand), effect => effect.Contains("Prepare", StringComparison.Ordinal));
        Assert.Empty(On(Three.B, new TakeOver(new Ballot(9, Three.B))));
    }
}
