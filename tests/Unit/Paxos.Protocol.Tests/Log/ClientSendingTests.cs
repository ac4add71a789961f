using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class ClientSendingTests
{
    private readonly ClientRig rig = ClientRig.Open();

    [Fact]
    public void Commands_of_one_step_share_a_submit()
    {
        Assert.Equal(
            ["a #3: 7/2 ack 1 x + 7/3 ack 1 y"],
            rig.Step(effects =>
            {
                rig.Client.Submit(2, Value.FromUtf8("x"), new Now(100_000, 0), effects);
                rig.Client.Submit(3, Value.FromUtf8("y"), new Now(100_000, 0), effects);
            }));
    }

    [Fact]
    public void What_is_more_than_a_submit_holds_goes_in_the_next_one()
    {
        var byNumber = ClientRig.Open(new LogClientOptions { SubmitCommands = 2 });
        Assert.Equal(
            ["a #3: k1 x + k2 x", "a #4: k3 x"],
            byNumber.Step(effects =>
            {
                foreach (var key in (string[])["k1", "k2", "k3"])
                    byNumber.Client.SubmitKeyed(key[1], key, Value.FromUtf8("x"), new Now(100_000, 0), effects);
            }));
        var size = new Command.Keyed("k1", Value.FromUtf8("x"), Nonce: 1, AfterSlot: 0).Encode().Bytes.Length;
        foreach (var (bytes, first) in new[] { (size * 2, "a #3: k1 x + k2 x"), ((size * 2) - 1, "a #3: k1 x"), (1, "a #3: k1 x") })
        {
            var byBytes = ClientRig.Open(new LogClientOptions { SubmitBytes = bytes });
            var sent = byBytes.Step(effects =>
            {
                foreach (var key in (string[])["k1", "k2", "k3"])
                    byBytes.Client.SubmitKeyed(key[1], key, Value.FromUtf8("x"), new Now(100_000, 0), effects);
            });
            Assert.Equal(first, sent[0]);
            Assert.Equal("k3 x", sent[^1][^4..]);
        }
    }

    [Fact]
    public void What_is_waited_for_is_never_acknowledged()
    {
        rig.Submit(2, "x");
        rig.Submit(3, "y");
        rig.Done(7, 3, "ok");
        Assert.Equal(["a #5: 7/4 ack 1 z"], rig.Submit(4, "z"));
        rig.Done(7, 2, "ok");
        Assert.Equal(["a #6: 7/5 ack 3 w"], rig.Submit(5, "w"));
    }

    [Fact]
    public void What_ended_while_a_command_waited_for_a_leader_is_acknowledged_by_it()
    {
        rig.Submit(2, "x");
        rig.Leads(default);
        rig.Submit(3, "y");
        rig.Done(7, 2, "ok");
        Assert.Equal(["b #4: 7/3 ack 2 y"], rig.Leads(Three.B));
    }

    [Fact]
    public void A_refused_command_goes_on_when_a_leader_appears()
    {
        rig.Submit(2, "x");
        Assert.Empty(rig.Refused(3));
        Assert.Equal(["c #4: 7/2 ack 1 x"], rig.Leads(Three.C));
        Assert.Equal(["2 Done ok"], rig.Done(7, 2, "ok"));
    }

    [Fact]
    public void A_refusal_of_several_commands_concerns_those_that_have_no_outcome()
    {
        rig.Step(effects =>
        {
            rig.Client.Submit(2, Value.FromUtf8("x"), new Now(100_000, 0), effects);
            rig.Client.Submit(3, Value.FromUtf8("y"), new Now(100_000, 0), effects);
        });
        rig.Done(7, 2, "ok");
        Assert.Equal(["b #4: 7/3 ack 1 y"], rig.Refused(3, leader: Three.B));
    }

    [Fact]
    public void Nodes_that_send_it_round_in_circles_are_asked_again_by_the_timer_only()
    {
        rig.Submit(2, "x");
        Assert.Equal(["b #4: 7/2 ack 1 x"], rig.Refused(3, leader: Three.B));
        Assert.Equal(["a #5: 7/2 ack 1 x"], rig.Refused(4, leader: Three.A, from: Three.B));
        Assert.Equal(["b #6: 7/2 ack 1 x"], rig.Refused(5, leader: Three.B));
        Assert.Empty(rig.Refused(6, leader: Three.A, from: Three.B));
        Assert.Equal(["a #7: 7/2 ack 1 x"], rig.After(1000));
        Assert.Equal(["b #8: 7/2 ack 1 x"], rig.Refused(7, leader: Three.B));
        rig.Refused(8, leader: Three.A, from: Three.B);
        rig.Refused(9, leader: Three.B);
        Assert.Empty(rig.Refused(10, leader: Three.A, from: Three.B));
        Assert.Equal(["c #11: 7/2 ack 1 x"], rig.Leads(Three.C));
        Assert.Equal(["b #12: 7/2 ack 1 x"], rig.Refused(11, leader: Three.B, from: Three.C));
    }

    [Fact]
    public void A_hint_to_a_dead_node_is_forgotten_at_the_next_tick()
    {
        rig.Submit(2, "x");
        rig.Refused(3, leader: Three.B);
        Assert.Equal(["a #5: 7/2 ack 1 x"], rig.After(1000));
    }

    [Fact]
    public void A_node_that_does_not_lead_says_nothing_against_the_one_that_does()
    {
        rig.Submit(2, "x");
        rig.Leads(Three.B);
        rig.Refused(3);
        Assert.Equal(["b #5: 7/3 ack 1 y"], rig.Submit(3, "y"));
        // A node that refuses and names itself as the leader knows no other leader.
        rig.Refused(5, leader: Three.B, from: Three.B);
        Assert.Empty(rig.Submit(4, "z"));
        Assert.Equal(["b #6: 7/4 ack 1 z"], rig.After(999));
        Assert.Equal(["b #7: 7/2 ack 1 x + 7/3 ack 1 y"], rig.After(1));
    }

    [Fact]
    public void What_is_unanswered_is_sent_again_with_growing_patience()
    {
        rig.Submit(2, "x");
        Assert.Empty(rig.After(999));
        Assert.Equal(["a #4: 7/2 ack 1 x"], rig.After(1));
        Assert.Empty(rig.After(1999));
        Assert.Equal(["a #5: 7/2 ack 1 x"], rig.After(1));
        Assert.Equal(["2 Done ok"], rig.Done(7, 2, "ok"));
        Assert.Empty(rig.After(10_000));
    }

    [Fact]
    public void Patience_grows_to_16_times_what_it_began_with()
    {
        rig.Submit(2, "x");
        foreach (var wait in (int[])[1000, 2000, 4000, 8000, 16_000, 16_000])
        {
            Assert.DoesNotContain(rig.After(wait - 1), sent => sent.EndsWith('x'));
            Assert.Contains(rig.After(1), sent => sent.EndsWith("7/2 ack 1 x", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Where_results_are_slow_a_command_is_sent_again_later()
    {
        rig.Submit(2, "slow");
        rig.After(900);
        rig.Done(7, 2, "done");
        rig.Submit(3, "x");
        Assert.DoesNotContain(rig.After(1799), sent => sent.EndsWith('x'));
        Assert.Contains(rig.After(1), sent => sent.EndsWith('x'));
    }

    [Fact]
    public void What_is_sent_again_keeps_the_order_of_the_calls()
    {
        rig.Submit(2, "x");
        rig.Keyed(3, "k", "y");
        rig.Submit(4, "z");
        Assert.Equal(["a #6: 7/2 ack 1 x + k y + 7/3 ack 1 z"], rig.After(1000));
        Assert.Equal(["b #7: 7/2 ack 1 x + k y + 7/3 ack 1 z"], rig.Leads(Three.B));
        Assert.Empty(rig.Leads(Three.B));
    }

    [Fact]
    public void The_timer_runs_once_while_something_waits()
    {
        var fresh = new ClientRig();
        var start = Assert.Single(fresh.StepEffects(effects => fresh.Client.Submit(1, Value.FromUtf8("x"), default, effects)).OfType<Effect.StartTimer>());
        Assert.Equal((Timer.Retry, 1000.0, 1250.0), (start.Timer, start.Min.TotalMilliseconds, start.Max.TotalMilliseconds));
        Assert.Empty(fresh.StepEffects(effects => fresh.Client.Submit(2, Value.FromUtf8("y"), default, effects)));
        Assert.Empty(fresh.StepEffects(effects => fresh.Client.OnTimer(Timer.Tick, default, effects)));
        Assert.Single(fresh.StepEffects(effects => fresh.Client.OnTimer(Timer.Retry, default, effects)).OfType<Effect.StartTimer>());
    }

    [Fact]
    public void The_timer_rests_when_nothing_waits_and_no_session_is_in_use()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        Assert.Single(fresh.StepEffects(effects => fresh.Client.Read(1, default, effects)).OfType<Effect.StartTimer>());
        fresh.On(Three.A, new ReadConfirmed(1, 0));
        Assert.Empty(fresh.StepEffects(effects => fresh.Client.OnTimer(Timer.Retry, default, effects)));
    }
}
