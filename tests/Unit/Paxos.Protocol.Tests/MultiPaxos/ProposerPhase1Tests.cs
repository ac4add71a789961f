using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerPhase1Tests : ProposerRig
{
    [Fact]
    public void It_asks_at_its_start_what_was_promised_and_how_far_the_log_is_applied()
    {
        Assert.Equal(
            ["at once Observe to a", "at once WhenApplied(0) to a"],
            Three.Effects(effects => proposer.Start(Now, effects)));
    }

    [Fact]
    public void It_comes_to_lead_step_by_step()
    {
        Assert.Equal(["stand in 0 to 150 ms"], Hear(Three.B, Three.C));
        Assert.Equal("Following", proposer.Stage);
        Assert.Equal(
            ["persist RoundsReserved(10)", "send Prepare(1.a, from 0) to a", "retry in 100 to 150 ms"],
            Fire(Protocol.Timer.Stand));
        Assert.Equal("Looking", proposer.Stage);
        Assert.Empty(On(Three.B, Promise(3)));
        Assert.Equal(["at once WhenApplied(2) to a"], On(Three.A, Promise(3)));
        Assert.Empty(On(Three.A, Promise(3)));
        Assert.Empty(On(Three.A, new Applied(1, 50)));
        Assert.Equal(ToAll("send Prepare(1.a, from 3)"), On(Three.A, new Applied(2, 60)));
        Assert.Equal("Preparing", proposer.Stage);
        Assert.Empty(On(Three.B, Promise(3)));
        Assert.Empty(On(Three.B, Promise(3)));
        Assert.Empty(On(D, Promise(3)));
        Assert.Equal(ToAll("send Accept(1.a, 3: no-op)"), On(Three.C, Promise(3)));
        Assert.Equal(("Leading", default), (proposer.Stage, proposer.Leader));
        Assert.Empty(On(Three.C, new Accepted(OneA, 3)));
        Assert.Empty(On(Three.C, new Accepted(OneA, 3)));
        Assert.Empty(On(Three.A, new Accepted(TwoB, 3)));
        Assert.Equal(["at once WhenApplied(3) to a", .. ToAll("at once Chosen(1.a, 3-3)")], On(Three.A, new Accepted(OneA, 3)));
        Assert.Empty(On(Three.A, new Applied(2, 70)));
        Assert.Equal(["no tick", "at once LeaderIs(a) to a"], On(Three.A, new Applied(3, 80)));
        Assert.Equal((Three.A, OneA), (proposer.Leader, proposer.Ballot));
    }

    [Fact]
    public void It_begins_behind_what_is_applied_where_that_is_more_than_its_acceptor_knows()
    {
        Stand();
        On(Three.A, Promise(3));
        Assert.Equal(ToAll("send Prepare(1.a, from 6)"), On(Three.A, new Applied(5, 0)));
    }

    [Fact]
    public void Whatever_rounds_the_journal_holds_are_not_used_again()
    {
        proposer.Recover(new RoundsReserved(10));
        Hear(Three.B, Three.C);
        Assert.Contains("send Prepare(11.a, from 0) to a", Fire(Protocol.Timer.Stand));
    }

    [Fact]
    public void A_node_without_a_vote_stands_nowhere()
    {
        proposer = new Proposer(D, LogCluster.Of(1, "a b c", "d"), new Rounds(10), LogOptions.Default);
        Assert.Empty(Hear(Three.A, Three.B, Three.C));
        Assert.Null(proposer.Find(new NodeId("e")));
        Assert.Equal(D, proposer.Find(D)?.Id);
    }

    [Fact]
    public void The_next_page_of_a_promise_is_asked_for_before_it_counts()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        Assert.Equal(["send Prepare(1.a, from 2) to b"], On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(new Proposal(1, new Ballot(1, default), Entry.NoOp)), 2, 0, 0)));
        // The first page arrives again.
        Assert.Empty(On(Three.B, Promise(1)));
        Assert.Equal(
            ["send Prepare(1.a, from 2) to b", "send Prepare(1.a, from 1) to c", "retry in 100 to 150 ms"],
            Fire(Protocol.Timer.Retry));
        Assert.NotEmpty(On(Three.B, Promise(2)));
        Assert.Equal("Leading", proposer.Stage);
    }

    [Fact]
    public void What_was_accepted_is_proposed_again_the_gaps_filled_and_then_the_barrier()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        var accepts = On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(new Proposal(2, new Ballot(1, default), Entry.NoOp), new Proposal(3, new Ballot(1, default), Entry.Of(WithD))), 0, 0, 0));
        // A configuration is a fence: the leader proposes nothing after it until it is chosen.
        Assert.Equal(
            [.. ToAll("send Accept(1.a, 1: no-op)"), .. ToAll("send Accept(1.a, 2: no-op)"), .. ToAll($"send Accept(1.a, 3: {WithD})")],
            accepts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_what_was_accepted_in_a_slot_the_highest_ballot_is_adopted_in_whatever_order_it_comes(bool highestFirst)
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        Proposal[] reports =
        [
            new(1, new Ballot(1, default), Entry.Of(new Batch(OneA, 5, 0, default))), new(1, new Ballot(1, new NodeId("B")), Entry.Of(new Batch(OneA, 6, 0, default))),
        ];
        if (highestFirst)
            Array.Reverse(reports);
        On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(reports[0]), 0, 0, 0));
        Assert.Contains("send Accept(1.a, 1: tick 6) to b", On(Three.C, new Promise(OneA, 1, ImmutableArray.Create(reports[1]), 0, 0, 0)));
    }

    [Fact]
    public void A_new_ballot_forgets_what_the_one_before_was_told()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(new Proposal(1, new Ballot(1, default), Entry.Of(new Batch(OneA, 5, 0, default)))), 0, 0, 0));
        On(Three.B, new Nack(OneA, TwoB));
        Fire(Protocol.Timer.Stand);
        var threeA = new Ballot(3, Three.A);
        On(Three.A, new Promise(threeA, 1, default, 0, 0, 0));
        On(Three.A, new Applied(0, 0));
        Assert.Empty(On(Three.A, new Promise(threeA, 1, default, 0, 0, 0)));
        Assert.Contains(
            "send Accept(3.a, 1: no-op) to b",
            On(Three.C, new Promise(threeA, 1, ImmutableArray.Create(new Proposal(2, TwoB, Entry.NoOp)), 0, 0, 0)));
    }

    [Fact]
    public void A_fence_that_a_deposed_leader_left_behind_and_that_is_no_newer_is_passed_over()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        Assert.Equal(
            ToAll($"send Accept(1.a, 1: {First})"),
            On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(new Proposal(1, new Ballot(1, default), Entry.Of(First))), 0, 0, 0)));
        On(Three.A, new Accepted(OneA, 1));
        Assert.Equal(ToAll("send Accept(1.a, 2: no-op, chosen 1-1)"), On(Three.B, new Accepted(OneA, 1)));
    }

    [Fact]
    public void Where_others_know_more_to_be_chosen_it_catches_up_first_and_then_asks_anew()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        Assert.Equal(
            ["at once Missing(1-4, at b) to a", "at once WhenApplied(4) to a"],
            On(Three.B, new Promise(OneA, 1, default, 0, 0, 4)));
        Assert.Equal("CatchingUp", proposer.Stage);
        Assert.Equal(["at once WhenApplied(4) to a", "send Prepare(1.a, from 1) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        // a must still catch up, because b has already promised and knows more.
        Assert.Empty(On(Three.C, new Promise(OneA, 1, default, 0, 0, 2)));
        Assert.Equal(["send Prepare(1.a, from 0) to a"], On(Three.A, new Applied(4, 0)));
        Assert.Equal("Looking", proposer.Stage);
    }

    [Fact]
    public void Where_the_very_next_slot_is_known_to_be_chosen_it_goes_on_catching_up()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        On(Three.B, new Promise(OneA, 1, default, 0, 0, 1));
        Assert.Empty(On(Three.C, Promise(1)));
        Assert.Equal("CatchingUp", proposer.Stage);
    }

    [Fact]
    public void It_need_not_catch_up_with_one_that_has_let_go_where_a_quorum_of_others_has_promised()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        On(Three.B, new Promise(OneA, 1, default, 0, 4, 4));
        Assert.Equal("CatchingUp", proposer.Stage);
        Assert.Equal(ToAll("send Accept(1.a, 1: no-op)"), On(Three.C, Promise(1)));
    }

    [Fact]
    public void It_is_not_open_before_its_own_no_op_is_chosen()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        On(Three.B, Promise(1));
        // The answer to a question about another leader's slots.
        Assert.Empty(On(Three.A, new Applied(1, 80)));
        Assert.Equal(default, proposer.Leader);
    }

    [Fact]
    public void A_late_word_of_what_is_applied_opens_nothing()
    {
        // The configuration is not chosen, so the no-op after it is not proposed.
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        On(Three.B, new Promise(OneA, 1, ImmutableArray.Create(new Proposal(1, new Ballot(1, default), Entry.Of(WithD))), 0, 0, 0));
        Assert.Empty(On(Three.A, new Applied(0, 50)));
        Assert.DoesNotContain(Fire(Protocol.Timer.Retry), effect => effect.Contains("WhenApplied", StringComparison.Ordinal));
        Assert.Equal(default, proposer.Leader);
        // A late message does not change the log's time.
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default);
        Lead(logMs: 100);
        Assert.Empty(On(Three.A, new Applied(1, 500)));
        On(Three.A, Submit(1, Three.Blue));
        Assert.Equal(100UL, Time());
        On(Three.B, new Nack(OneA, TwoB));
        Assert.Empty(On(Three.A, new Applied(1, 100)));
        Assert.Equal(default, proposer.Leader);
    }

    [Fact]
    public void One_that_gets_no_quorum_in_time_makes_way_for_another_ballot()
    {
        Stand();
        for (var i = 0; i < 20; i++)
            Assert.Equal(["send Prepare(1.a, from 0) to a", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Equal(["no tick", "stand in 250 to 500 ms", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Equal("Following", proposer.Stage);
        Assert.Contains("send Prepare(2.a, from 0) to a", Fire(Protocol.Timer.Stand));
    }

    [Fact]
    public void Each_ballot_has_the_whole_patience()
    {
        Stand();
        for (var ballot = 0; ballot < 2; ballot++)
        {
            for (var i = 0; i < 20; i++)
                Fire(Protocol.Timer.Retry);
            Assert.Equal("Looking", proposer.Stage);
            Fire(Protocol.Timer.Retry);
            Assert.Equal("Following", proposer.Stage);
            Fire(Protocol.Timer.Stand);
        }
    }

    [Fact]
    public void A_leader_that_does_not_come_to_be_open_makes_way_for_another_ballot()
    {
        Lead(open: false);
        for (var i = 0; i < 20; i++)
            Assert.Contains("at once WhenApplied(1) to a", Fire(Protocol.Timer.Retry));
        Fire(Protocol.Timer.Retry);
        Assert.Equal("Following", proposer.Stage);
    }

    [Fact]
    public void A_leader_that_is_open_has_no_end_of_patience()
    {
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        for (var i = 0; i < 30; i++)
            Fire(Protocol.Timer.Retry);
        Assert.Equal(Three.A, proposer.Leader);
    }
}
