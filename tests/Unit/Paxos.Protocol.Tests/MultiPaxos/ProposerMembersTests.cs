using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerMembersTests : ProposerRig
{
    [Fact]
    public void A_change_of_members_is_refused_where_it_cannot_be_made()
    {
        Lead();
        Learned(1);
        Assert.Equal(["at once Refused(1, Conflict, leader a) to c"], On(Three.C, new Reconfigure(1, LogCluster.Of(1, "a b c", "d"))));
        Assert.Equal(["at once Refused(2, NoQuorum, leader a) to c"], On(Three.C, new Reconfigure(2, LogCluster.Of(2, "a d e"))));
        Assert.Equal(ToAll($"send Accept(1.a, 2: {WithD}, chosen 1-1)"), On(Three.C, new Reconfigure(3, WithD)));
        Assert.Empty(On(Three.C, Submit(1, Three.Blue)));
        Assert.Equal(["at once Refused(4, Conflict, leader a) to c"], On(Three.C, new Reconfigure(4, LogCluster.Of(3, "a b c"))));
        Assert.Equal(["at once Refused(5, Conflict, leader a) to c"], On(Three.C, new Transfer(5, Three.B)));
    }

    [Fact]
    public void Behind_a_fence_it_asks_the_new_voters_at_the_same_ballot_and_goes_on()
    {
        Lead();
        Learned(1);
        On(Three.C, new Reconfigure(3, WithD));
        On(Three.C, Submit(1, Three.Blue));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Equal(
            [
                .. ToAll("at once Chosen(1.a, 1-2)"), .. ToAll("at once Chosen(1.a, 1-2)"), "at once Chosen(1.a, 1-2) to d",
                .. ToAll("send Prepare(1.a, from 3)"), "at once LeaderIs(nobody) to a",
            ],
            On(Three.B, new Accepted(OneA, 2)));
        Assert.Equal(WithD, proposer.Configuration);
        Assert.Empty(On(Three.A, new InForce(WithD, 2)));
        On(Three.A, Promise(3));
        Assert.Equal(ToAll("send Accept(1.a, 3: no-op, chosen 1-2)"), On(Three.B, Promise(3)));
        On(Three.A, new Accepted(OneA, 3));
        Assert.Equal(["at once WhenApplied(3) to a", .. ToAll("at once Chosen(1.a, 1-3)"), "at once Chosen(1.a, 1-3) to d"], On(Three.C, new Accepted(OneA, 3)));
        Assert.Equal(
            ["no tick", .. ToAll("send Accept(1.a, 4: blue, chosen 1-3)"), "at once LeaderIs(a) to a"],
            On(Three.A, new Applied(3, 0)));
        // Learners get no Accepts, so the leader tells them with a message of its own.
        On(Three.A, new Accepted(OneA, 4));
        Assert.Equal([.. ToAll("at once Chosen(1.a, 1-4)"), "at once Chosen(1.a, 1-4) to d"], On(Three.C, new Accepted(OneA, 4)));
    }

    // An acceptor treats everything that it accepted at the leader's ballot as chosen, from the leader's first slot on. So the leader must
    // not include slots that it did not propose.
    [Fact]
    public void What_others_had_chosen_behind_the_fence_is_not_said_to_be_its_own()
    {
        Lead();
        Learned(1);
        On(Three.C, new Reconfigure(3, WithD));
        On(Three.A, new Accepted(OneA, 2));
        On(Three.B, new Accepted(OneA, 2));
        On(Three.A, Promise(3));
        On(Three.B, new Promise(OneA, 3, default, 0, 0, 4));
        Assert.Equal("CatchingUp", proposer.Stage);
        On(Three.A, new Applied(4, 0));
        On(Three.A, Promise(5));
        On(Three.A, new Applied(4, 0));
        On(Three.A, Promise(5));
        Assert.Equal(ToAll("send Accept(1.a, 5: no-op)"), On(Three.B, Promise(5)));
    }

    [Fact]
    public void A_change_that_waited_for_room_is_forgotten_with_the_ballot()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { Window = 1 });
        Lead();
        Learned(1);
        On(Three.C, Submit(1, Three.Blue));
        Assert.Empty(On(Three.C, new Reconfigure(2, WithD)));
        Assert.Equal(["at once Refused(3, Conflict, leader a) to c"], On(Three.C, new Transfer(3, Three.B)));
        Assert.Contains("at once Refused(2, NotLeader) to c", On(Three.B, new Nack(OneA, TwoB)));
        Fire(Protocol.Timer.Stand);
        var threeA = new Ballot(3, Three.A);
        On(Three.A, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.A, new Applied(1, 0));
        On(Three.A, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.B, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.A, new Accepted(threeA, 2));
        On(Three.B, new Accepted(threeA, 2));
        Assert.Equal(["no tick", "at once LeaderIs(a) to a"], On(Three.A, new Applied(2, 0)));
        Learned(2);
        Assert.Equal(ToAll($"send Accept(3.a, 3: {WithD}, chosen 2-2)"), On(Three.C, new Reconfigure(4, WithD)));
    }

    [Fact]
    public void A_learner_that_is_to_vote_is_promoted_when_it_is_so_near_and_heard()
    {
        var joining = LogCluster.Of(1, "a b c", "d").WithJoining([D]);
        foreach (var (promotes, near, heard) in new[] { (true, 1UL, true), (true, 0UL, true), (true, 1UL, false), (false, 1UL, true) })
        {
            proposer = new Proposer(Three.A, joining, new Rounds(10), LogOptions.Default with { PromoteWithin = 1, Promotes = promotes });
            Lead();
            On(Three.A, Submit(1, Three.Blue));
            On(Three.A, new Accepted(OneA, 2));
            On(Three.B, new Accepted(OneA, 2));
            Learned(2);
            if (heard)
                Hear(Three.B, Three.C, D);
            var proposed = On(D, new Learned(near)).Contains($"send Accept(1.a, 3: {joining.Promote(D)}, chosen 1-2) to b");
            Assert.Equal(promotes && near == 1 && heard, proposed);
            // A requested promotion needs the same, except for the setting.
            if (!proposed)
            {
                var refused = On(Three.C, new Reconfigure(1, joining.Promote(D))).Contains("at once Refused(1, Behind: d, leader a) to c");
                Assert.Equal(near != 1 || !heard, refused);
            }
        }
    }

    [Fact]
    public void A_learner_is_promoted_when_it_has_copied_the_decisions()
    {
        var joining = new Configuration(1, WithD.Voters, WithD.Learners) { HasStore = true }.WithJoining([D]);
        var promotion = $"send Accept(1.a, 2: {joining.Promote(D)}, chosen 1-1) to b";
        (proposer, lacksDecisions) = (new Proposer(Three.A, joining, new Rounds(10), LogOptions.Default), D);
        Lead();
        Hear(Three.B, Three.C, D);
        Learned(1);
        Assert.DoesNotContain(promotion, On(D, new Learned(1)));
        lacksDecisions = default;
        Assert.Contains(promotion, Hear(Three.B, Three.C, D));
    }

    [Fact]
    public void Of_two_that_have_caught_up_one_is_promoted_after_the_other()
    {
        var joining = LogCluster.Of(1, "a b c", "d e").WithJoining([D, new NodeId("e")]);
        proposer = new Proposer(Three.A, joining, new Rounds(10), LogOptions.Default);
        Lead(open: false);
        Hear(Three.B, Three.C, D, new NodeId("e"));
        On(D, new Learned(1));
        On(new NodeId("e"), new Learned(1));
        Learned(1);
        On(Three.A, new Applied(1, 0));
        Assert.Equal(ToAll($"send Accept(1.a, 2: {joining.Promote(D)}, chosen 1-1)"), On(D, new Learned(1)));
        On(Three.A, new Accepted(OneA, 2));
        On(Three.B, new Accepted(OneA, 2));
        foreach (var node in (NodeId[])[Three.A, Three.B, Three.C])
            On(node, Promise(3));
        foreach (var node in (NodeId[])[Three.A, Three.B, Three.C])
            On(node, new Accepted(OneA, 3));
        Assert.DoesNotContain(On(Three.A, new Applied(3, 0)), effect => effect.StartsWith("send Accept", StringComparison.Ordinal));
        Learned(3);
        Assert.Contains($"send Accept(1.a, 4: {joining.Promote(D).Promote(new NodeId("e"))}, chosen 1-3) to b", On(new NodeId("e"), new Learned(3)));
    }

    [Fact]
    public void Nobody_is_promoted_before_it_is_open_nor_while_leadership_is_handed_over()
    {
        var joining = LogCluster.Of(1, "a b c", "d").WithJoining([D]);
        proposer = new Proposer(Three.A, joining, new Rounds(10), LogOptions.Default);
        Lead(open: false);
        Hear(Three.B, Three.C, D);
        Learned(1);
        Assert.Empty(On(D, new Learned(1)));
        Assert.DoesNotContain(On(Three.A, new Applied(1, 0)), effect => effect.StartsWith("send Accept", StringComparison.Ordinal));
        On(Three.C, new Transfer(1, Three.B));
        Assert.Empty(On(D, new Learned(1)));
        for (var i = 0; i < 11; i++)
            Fire(Protocol.Timer.Retry);
        Assert.Contains($"send Accept(1.a, 2: {joining.Promote(D)}, chosen 1-1) to b", On(D, new Learned(1)));
    }

    [Fact]
    public void A_learner_that_is_to_be_the_first_of_the_voters_has_to_have_caught_up_too()
    {
        var capital = new NodeId("A");
        proposer = new Proposer(Three.A, LogCluster.Of(1, "a b c", "A"), new Rounds(10), LogOptions.Default);
        Lead();
        Hear(Three.B, Three.C, capital);
        Assert.Equal(["at once Refused(1, Behind: A, leader a) to c"], On(Three.C, new Reconfigure(1, LogCluster.Of(2, "A a b c"))));
    }

    [Fact]
    public void A_newer_configuration_that_another_leader_made_deposes_it()
    {
        Lead();
        Assert.Empty(On(Three.B, new InForce(WithD, 5)));
        Assert.Empty(On(Three.A, new InForce(WithD, 0)));
        Assert.Equal(["no retry", "no tick", "stand in 250 to 500 ms", "retry in 100 to 150 ms", "at once LeaderIs(nobody) to a"], On(Three.A, new InForce(WithD, 5)));
        Assert.Equal(WithD, proposer.Configuration);
        Assert.Equal("Following", proposer.Stage);
    }

    [Fact]
    public void A_newer_configuration_ends_phase_1_and_makes_one_that_catches_up_look_again()
    {
        void Ask()
        {
            Stand();
            On(Three.A, Promise(1));
            On(Three.A, new Applied(0, 0));
            On(Three.A, Promise(1));
        }
        Ask();
        On(Three.A, new InForce(WithD, 5));
        Assert.Equal("Following", proposer.Stage);
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default);
        Ask();
        On(Three.B, new Promise(OneA, 1, default, 0, 0, 9));
        Assert.Equal(["send Prepare(1.a, from 0) to a"], On(Three.A, new InForce(WithD, 5)));
        Assert.Equal("Looking", proposer.Stage);
        Assert.Empty(On(Three.A, new InForce(LogCluster.Of(3, "a b c d"), 7)));
        // Phase 1 begins after the slot of the configuration.
        Assert.Equal(["at once WhenApplied(7) to a"], On(Three.A, Promise(1)));
        Assert.Empty(On(Three.A, new Applied(6, 0)));
        Assert.Equal(
            [.. ToAll("send Prepare(1.a, from 8)"), "send Prepare(1.a, from 8) to d"],
            On(Three.A, new Applied(7, 0)));
    }

    [Fact]
    public void One_that_lost_its_vote_while_it_looked_asks_nobody()
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new InForce(LogCluster.Of(2, "b c"), 3));
        Assert.Equal(["no retry", "no tick", "retry in 100 to 150 ms"], On(Three.A, new Applied(3, 0)));
        Assert.Equal("Following", proposer.Stage);
    }

    [Fact]
    public void A_leader_that_a_change_leaves_without_a_vote_asks_another_to_lead_at_once()
    {
        Lead();
        Learned(1);
        On(Three.C, new Reconfigure(1, LogCluster.Of(2, "b c")));
        On(Three.A, new Accepted(OneA, 2));
        var told = On(Three.B, new Accepted(OneA, 2));
        Assert.Contains("at once Chosen(none, 3-2) to b", told);
        Assert.Contains("at once TakeOver(1.a) to b", told);
        Assert.Equal("Following", proposer.Stage);
    }
}
