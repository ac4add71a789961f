using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerCommandsTests : ProposerRig
{
    [Fact]
    public void A_leader_that_is_open_proposes_a_command_with_the_logs_time()
    {
        Lead(logMs: 100);
        clock += 7;
        Assert.Equal(ToAll("send Accept(1.a, 2: blue, chosen 1-1)"), On(Three.C, Submit(7, Three.Blue)));
        var accept = Assert.Single(last.OfType<Effect.Send>(), send => send.To == Three.B).Message as Accept;
        Assert.Equal((107UL, 5UL, OneA), (Decode(accept!).TimeMs, Decode(accept!).WallMs, Decode(accept!).Ballot));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Equal(ToAll("at once Chosen(1.a, 1-2)"), On(Three.B, new Accepted(OneA, 2)));
        Assert.Equal(0, proposer.QueuedBytes);
        Assert.Empty(On(Three.C, new Accepted(OneA, 2)));
    }

    [Fact]
    public void Slots_are_chosen_in_their_order()
    {
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        On(Three.A, Submit(2, Three.Green));
        On(Three.B, new Accepted(OneA, 3));
        Assert.Empty(On(Three.C, new Accepted(OneA, 3)));
        On(Three.B, new Accepted(OneA, 2));
        Assert.Equal(ToAll("at once Chosen(1.a, 1-3)"), On(Three.C, new Accepted(OneA, 2)));
    }

    [Fact]
    public void Learners_are_told_what_is_chosen_where_the_voters_hear_it_with_the_next_command()
    {
        proposer = new Proposer(Three.A, LogCluster.Of(1, "a b c", "d"), new Rounds(10), LogOptions.Default with { Window = 1 });
        Lead();
        On(Three.C, Submit(1, Three.Blue));
        On(Three.C, Submit(2, Three.Green));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Equal(
            [.. ToAll("send Accept(1.a, 3: green, chosen 1-2)"), "at once Chosen(1.a, 1-2) to d"],
            On(Three.B, new Accepted(OneA, 2)));
    }

    [Fact]
    public void While_the_window_is_full_commands_wait_and_what_is_too_much_is_refused()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { Window = 2, QueueBytes = 8 });
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        On(Three.A, Submit(2, Three.Blue));
        Assert.Empty(On(Three.A, Submit(3, Three.Blue)));
        Assert.Empty(On(Three.A, Submit(4, Three.Blue)));
        Assert.Equal(8, proposer.QueuedBytes);
        Assert.Equal(["at once Refused(5, Overloaded, leader a) to a"], On(Three.A, Submit(5, Three.Blue)));
        On(Three.A, new Accepted(OneA, 2));
        Assert.Equal(ToAll("send Accept(1.a, 4: blue + blue, chosen 1-2)"), On(Three.B, new Accepted(OneA, 2)));
        Assert.Equal(0, proposer.QueuedBytes);
    }

    [Theory]
    [InlineData(8, 100)]
    [InlineData(100, 2)]
    public void While_eager_slots_are_under_way_commands_gather_until_they_fill_one(int batchBytes, int batchCommands)
    {
        proposer = new Proposer(
            Three.A, First, new Rounds(10), LogOptions.Default with { Window = 3, EagerSlots = 1, BatchBytes = batchBytes, BatchCommands = batchCommands });
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        Assert.Empty(On(Three.A, Submit(2, Three.Blue)));
        Assert.Equal(ToAll("send Accept(1.a, 3: blue + blue, chosen 1-1)"), On(Three.A, Submit(3, Three.Blue)));
        Assert.Empty(On(Three.A, Submit(4, Three.Blue)));
        Assert.Equal(ToAll("send Accept(1.a, 4: blue + blue, chosen 1-1)"), On(Three.A, Submit(5, Three.Blue)));
        Assert.Empty(On(Three.A, Submit(6, Three.Blue)));
        Assert.Equal(ToAll("at once Chosen(1.a, 1-2)"), Choose(2));
        Assert.Equal(ToAll("at once Chosen(1.a, 1-3)"), Choose(3));
        Assert.Equal(ToAll("send Accept(1.a, 5: blue, chosen 1-4)"), Choose(4));

        IEnumerable<string> Choose(ulong slot)
        {
            On(Three.A, new Accepted(OneA, slot));
            return On(Three.B, new Accepted(OneA, slot));
        }
    }

    [Fact]
    public void A_slot_holds_so_many_commands_and_bytes_and_what_was_submitted_together_is_not_split()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { Window = 1, BatchBytes = 8, BatchCommands = 3 });
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        foreach (var command in (string[])["1", "2", "3", "4", "1234567", "123", "1", "123456789"])
            On(Three.A, Submit(2, Value.FromUtf8(command)));
        On(Three.A, Submit(3, Three.Blue, Three.Green, Three.Green));
        On(Three.A, Submit(3, Value.FromUtf8("1"), Value.FromUtf8("2")));
        On(Three.A, Submit(3, Value.FromUtf8("1"), Value.FromUtf8("2")));
        var slots = new List<string>();
        for (var slot = 2UL; slot < 9; slot++)
        {
            On(Three.A, new Accepted(OneA, slot));
            On(Three.B, new Accepted(OneA, slot));
            slots.AddRange(last.OfType<Effect.Send>().Where(send => send.To == Three.A).Select(send => send.Message).OfType<Accept>().Select(accept => accept.Entry.ToString()));
        }
        Assert.Equal(["1 + 2 + 3", "4 + 1234567", "123 + 1", "123456789", "blue + green + green", "1 + 2", "1 + 2"], slots);
    }

    [Fact]
    public void Who_does_not_lead_refuses_and_says_who_does()
    {
        Hear(Three.B, Three.C);
        On(Three.A, new Observed(TwoB, IsLeading: true));
        Assert.Equal(["at once Refused(1, NotLeader, leader b) to c"], On(Three.C, Submit(1, Three.Blue)));
        Assert.Equal(["at once Refused(1, NotLeader, leader b) to c"], On(Three.C, new ConfirmRead(1)));
        Assert.Equal(["at once Refused(1, NotLeader, leader b) to c"], On(Three.C, new Reconfigure(1, WithD)));
        Assert.Equal(["at once Refused(1, NotLeader, leader b) to c"], On(Three.C, new Transfer(1, Three.C)));
    }

    [Fact]
    public void A_leader_that_hears_no_quorum_takes_no_command()
    {
        Lead();
        Hear();
        Assert.Equal(["at once Refused(1, NoQuorum) to c"], On(Three.C, Submit(1, Three.Blue)));
    }

    [Fact]
    public void A_higher_ballot_deposes_it_and_what_waits_is_refused()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { Window = 1 });
        Lead();
        On(Three.C, Submit(1, Three.Blue));
        On(Three.C, Submit(2, Three.Green));
        On(Three.C, new ConfirmRead(3));
        On(Three.B, new ConfirmRead(4));
        // One nack is for another ballot, and one names no higher ballot.
        Assert.Empty(On(Three.B, new Nack(TwoB, new Ballot(3, Three.B))));
        Assert.Empty(On(Three.B, new Nack(OneA, OneA)));
        Assert.Equal(
            [
                "at once Refused(2, NotLeader) to c", "at once Refused(4, NotLeader) to b", "at once Refused(3, NotLeader) to c",
                "no retry", "no tick", "stand in 250 to 500 ms", "at once LeaderIs(nobody) to a",
            ],
            On(Three.B, new Nack(OneA, TwoB)));
        Assert.Equal(("Following", TwoB), (proposer.Stage, proposer.Ballot));
        Assert.Empty(On(Three.B, new Accepted(OneA, 2)));
        Assert.Empty(On(Three.C, new Accepted(OneA, 2)));
        Assert.Empty(On(Three.B, new Nack(OneA, TwoB)));
    }

    [Fact]
    public void What_its_acceptor_promised_to_another_deposes_it_too()
    {
        Lead();
        Assert.Empty(On(Three.A, new Observed(OneA, IsLeading: true)));
        Assert.Empty(On(Three.B, new Observed(TwoB, IsLeading: true)));
        Assert.Equal(["no retry", "no tick", "at once LeaderIs(b) to a"], On(Three.A, new Observed(TwoB, IsLeading: true)));
        Assert.Equal(Three.B, proposer.Leader);
    }

    [Fact]
    public void The_logs_time_stands_where_the_clock_goes_back()
    {
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { EagerSlots = 3 });
        Lead(logMs: 100);
        clock -= 500;
        On(Three.A, Submit(1, Three.Blue));
        Assert.Equal(100UL, Time());
        clock += 520;
        On(Three.A, Submit(1, Three.Blue));
        Assert.Equal(120UL, Time());
        clock -= 15;
        On(Three.A, Submit(1, Three.Blue));
        Assert.Equal(120UL, Time());
    }

    [Fact]
    public void What_falls_due_is_done_by_a_tick_at_its_time()
    {
        Lead(logMs: 100);
        Assert.Equal(["tick in 50 to 50 ms"], On(Three.A, new Due(150)));
        Assert.Empty(On(Three.B, new Due(120)));
        clock += 49;
        Assert.Equal(["tick in 1 to 1 ms"], Fire(Protocol.Timer.Tick));
        clock += 1;
        Assert.Equal(ToAll("send Accept(1.a, 2: tick 150, chosen 1-1)"), Fire(Protocol.Timer.Tick));
        // One tick did not do everything.
        Assert.Equal(["tick in 10 to 10 ms"], On(Three.A, new Due(150)));
        Assert.Equal(["tick in 0 to 0 ms"], On(Three.A, new Due(140)));
        Assert.Equal(["no tick"], On(Three.A, new Due(ulong.MaxValue)));
    }

    [Fact]
    public void What_is_due_before_it_is_open_waits_for_that()
    {
        Lead(open: false);
        Assert.Equal(["no tick"], On(Three.A, new Due(150)));
        Assert.Empty(Fire(Protocol.Timer.Tick));
        Assert.Equal(["tick in 50 to 50 ms", "at once LeaderIs(a) to a"], On(Three.A, new Applied(1, 100)));
    }

    [Fact]
    public void A_time_that_is_far_off_is_waited_for_in_steps_that_a_timer_can_take()
    {
        Lead();
        Assert.Equal([$"tick in {int.MaxValue} to {int.MaxValue} ms"], On(Three.A, new Due(ulong.MaxValue - 1)));
    }
}
