using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerRepeatsTests : ProposerRig
{
    [Fact]
    public void What_is_not_answered_is_repeated_to_those_who_have_not_answered()
    {
        Stand();
        Assert.Equal(["send Prepare(1.a, from 0) to a", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.A, Promise(1));
        Assert.Equal(["at once WhenApplied(0) to a", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.A, new Applied(0, 0));
        On(Three.B, Promise(1));
        Assert.Equal(["send Prepare(1.a, from 1) to a", "send Prepare(1.a, from 1) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.C, Promise(1));
        On(Three.C, new Accepted(OneA, 1));
        Learned(0);
        Assert.Equal(["send Accept(1.a, 1: no-op) to a", "send Accept(1.a, 1: no-op) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.B, new Accepted(OneA, 1));
        Learned(1);
        Assert.Equal(["at once WhenApplied(1) to a", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.A, new Applied(1, 0));
        Assert.Empty(Fire(Protocol.Timer.Retry));
        Assert.Equal([.. ToAll("send Accept(1.a, 2: blue, chosen 1-1)"), "retry in 100 to 150 ms"], On(Three.A, Submit(1, Three.Blue)));
    }

    [Fact]
    public void An_entry_is_sent_again_when_its_answer_is_late_and_each_time_after_twice_as_long()
    {
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        var start = clock;
        Assert.Equal([100UL, 300, 700, 1500, 2500, 3500], SentAgainAfter(start, 4000));
    }

    [Fact]
    public void Where_answers_are_slow_an_entry_is_sent_again_later()
    {
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        clock += 300;
        On(Three.A, new Accepted(OneA, 2));
        On(Three.B, new Accepted(OneA, 2));
        On(Three.A, Submit(2, Three.Green));
        Assert.Equal([600UL], SentAgainAfter(clock, 1000));
        On(Three.A, new Accepted(OneA, 3));
        On(Three.B, new Accepted(OneA, 3));
        for (var slot = 4UL; slot < 40; slot++)
        {
            On(Three.A, Submit(slot, Three.Green));
            On(Three.A, new Accepted(OneA, slot));
            On(Three.B, new Accepted(OneA, slot));
        }
        On(Three.A, Submit(40, Three.Green));
        Assert.Equal([100UL], SentAgainAfter(clock, 200));
    }

    [Fact]
    public void A_lost_message_makes_the_next_wait_longer_only_until_an_answer_comes_at_once()
    {
        Lead();
        for (var slot = 2UL; slot < 9; slot++)
        {
            On(Three.A, Submit(slot, Three.Blue));
            // For every second entry, the first Accept is lost.
            if (slot % 2 == 0)
                Assert.Equal([100UL], SentAgainAfter(clock, 100));
            On(Three.A, new Accepted(OneA, slot));
            On(Three.B, new Accepted(OneA, slot));
        }
    }

    [Fact]
    public void What_was_sent_while_a_node_was_away_is_sent_again_as_soon_as_it_is_back()
    {
        Lead();
        On(Three.A, Submit(1, Three.Blue));
        Hear();
        Assert.Equal([100UL, 300, 700, 1500], SentAgainAfter(clock, 2000));
        Hear(Three.B);
        Assert.Equal([100UL], SentAgainAfter(clock, 100));
    }

    [Fact]
    public void No_more_is_repeated_at_once_than_a_page()
    {
        var command = Value.FromUtf8(new string('x', 100));
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { EagerSlots = 16, PageBytes = 150 });
        Lead();
        for (var i = 0; i < 4; i++)
            On(Three.A, Submit(1, command));
        Learned(1);
        Fire(Protocol.Timer.Retry);
        Assert.Equal([2UL, 3UL], Repeated());
        // The last entry may exceed the page.
        var size = last.OfType<Effect.Send>().Select(send => send.Message).OfType<Accept>().First().Entry.Size;
        proposer = new Proposer(Three.A, First, new Rounds(10), LogOptions.Default with { EagerSlots = 16, PageBytes = size * 2 });
        Lead();
        for (var i = 0; i < 4; i++)
            On(Three.A, Submit(1, command));
        Fire(Protocol.Timer.Retry);
        Assert.Equal([2UL, 3UL, 4UL], Repeated());

        IEnumerable<ulong> Repeated() =>
            last.OfType<Effect.Send>().Where(send => send.To == Three.B).Select(send => send.Message).OfType<Accept>().Select(accept => accept.Slot);
    }

    [Fact]
    public void Commands_under_way_are_asked_for_again_though_everybody_has_what_is_chosen()
    {
        Lead();
        Learned(1);
        On(Three.A, Submit(1, Three.Blue));
        Assert.Equal([.. ToAll("send Accept(1.a, 2: blue, chosen 1-1)"), "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
    }

    [Fact]
    public void Who_has_not_said_that_it_has_what_is_chosen_is_told_again_where_it_is_heard()
    {
        Lead();
        Hear(Three.B);
        Assert.Equal(
            ["at once Chosen(1.a, 1-1) to a", "at once Chosen(1.a, 1-1) to b", "retry in 100 to 150 ms"],
            Fire(Protocol.Timer.Retry));
        On(Three.A, new Learned(1));
        On(Three.B, new Learned(0));
        Assert.Equal(["at once Chosen(1.a, 1-1) to b", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        On(Three.B, new Learned(1));
        Assert.Empty(Fire(Protocol.Timer.Retry));
    }

    [Fact]
    public void Who_comes_back_or_hears_it_anew_is_told_who_leads()
    {
        Lead();
        Learned(1);
        Fire(Protocol.Timer.Retry);
        Assert.Equal(["retry in 100 to 150 ms"], Hear(Three.B, Three.C));
        Assert.Empty(Hear(Three.B));
        Assert.Equal(["at once Chosen(1.a, 1-1) to c"], Hear(Three.B, Three.C));
        // What c reported before it was away does not count any more.
        Assert.Equal(["at once Chosen(1.a, 1-1) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        boots[Three.B] = 2;
        Assert.Equal(["at once Chosen(1.a, 1-1) to b"], Hear(Three.B, Three.C));
        hearsMe[Three.C] = 5;
        Assert.Equal(["at once Chosen(1.a, 1-1) to c"], Hear(Three.B, Three.C));
    }

    // In ms. The timer fires every 100 ms.
    private List<ulong> SentAgainAfter(ulong start, ulong withinMs)
    {
        var times = new List<ulong>();
        while (clock < start + withinMs)
        {
            clock += 100;
            if (Do(effects => proposer.OnTimer(Protocol.Timer.Retry, Now, effects)).Any(said => said.StartsWith("send Accept", StringComparison.Ordinal)))
                times.Add(clock - start);
        }
        return times;
    }
}
