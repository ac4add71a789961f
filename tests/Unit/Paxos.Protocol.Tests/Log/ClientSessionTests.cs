using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class ClientSessionTests
{
    private readonly ClientRig rig = ClientRig.Open();

    [Fact]
    public void The_first_command_opens_a_session_and_goes_when_it_is_open()
    {
        var fresh = new ClientRig();
        Assert.Empty(fresh.Submit(1, "x"));
        Assert.Equal(["a #1: open 1"], fresh.Leads(Three.A));
        Assert.Equal(["a #2: 7/1 ack 0 x"], fresh.Opened(1, 7));
        Assert.Equal(["1 Done ok"], fresh.Done(7, 1, "ok"));
        Assert.Empty(fresh.Done(7, 1, "ok"));
        Assert.Equal(0, fresh.Client.Pending);
    }

    [Fact]
    public void An_opening_is_repeated_where_it_was_refused_lost_or_the_leader_is_another()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        Assert.Equal(["a #1: open 1"], fresh.Submit(1, "x"));
        Assert.Empty(fresh.After(999));
        Assert.Equal(["a #2: open 1"], fresh.After(1));
        Assert.Equal(["b #3: open 1"], fresh.Refused(2, leader: Three.B));
        Assert.Equal(["c #4: open 1"], fresh.Leads(Three.C));
        Assert.Empty(fresh.Leads(default));
        fresh.Leads(Three.C);
        Assert.Empty(fresh.Refused(5, Refusal.Overloaded, Three.C, from: Three.C));
        Assert.Equal(["1 not applied: Overloaded"], fresh.GiveUp(1));
    }

    [Fact]
    public void Openings_that_are_sent_round_in_circles_wait_for_the_timer()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        fresh.Submit(1, "x");
        for (var begin = 1UL; begin < 9; begin += 4)
        {
            Assert.Equal([$"b #{begin + 1}: open 1"], fresh.Refused(begin, leader: Three.B));
            Assert.Equal([$"a #{begin + 2}: open 1"], fresh.Refused(begin + 1, leader: Three.A, from: Three.B));
            Assert.Equal([$"b #{begin + 3}: open 1"], fresh.Refused(begin + 2, leader: Three.B));
            Assert.Empty(fresh.Refused(begin + 3, leader: Three.A, from: Three.B));
            Assert.Equal([$"a #{begin + 4}: open 1"], fresh.After(1000));
        }
        Assert.Empty(fresh.Refused(9));
        Assert.Equal(["c #10: open 1"], fresh.Leads(Three.C));
    }

    [Fact]
    public void A_read_that_is_refused_while_a_session_opens_is_not_taken_for_the_opening()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        fresh.Submit(1, "x");
        fresh.Read(2);
        Assert.Equal(["b ConfirmRead(3)"], fresh.Refused(2, leader: Three.B));
        // A late refusal of the request that opened the session changes nothing.
        fresh.Opened(1, 7);
        Assert.Empty(fresh.Refused(1, leader: Three.B));
    }

    [Fact]
    public void The_answer_to_an_opening_that_comes_again_changes_nothing()
    {
        rig.Submit(2, "x");
        Assert.Empty(rig.Opened(1, 7));
        Assert.Equal(["a #4: 7/3 ack 1 y"], rig.Submit(3, "y"));
    }

    [Fact]
    public void An_opening_that_came_to_nothing_opens_nothing()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        fresh.Submit(1, "x");
        Assert.Empty(fresh.Completed(new CommandId(ClientRig.Token + 1, 0, 0, null), ResultKind.Failed));
        Assert.Equal(["a #2: 7/1 ack 0 x"], fresh.Opened(1, 7));
    }

    [Fact]
    public void An_expired_session_fails_the_call_and_the_next_one_opens_another()
    {
        rig.Submit(2, "x");
        Assert.Equal(["2 SessionExpired"], rig.Expired(7, 2));
        Assert.Equal(["a #4: open 2"], rig.Submit(3, "y"));
        Assert.Equal(["a #5: 9/1 ack 0 y"], rig.Opened(2, 9));
    }

    [Fact]
    public void A_late_copy_of_an_older_opening_is_not_taken_for_the_new_session()
    {
        rig.Submit(2, "x");
        rig.Expired(7, 2);
        rig.Submit(3, "y");
        Assert.Empty(rig.Opened(1, 8));
        Assert.Equal(["a #5: 9/1 ack 0 y"], rig.Opened(2, 9));
    }

    [Fact]
    public void What_is_said_of_an_earlier_session_is_not_said_of_this_one()
    {
        rig.Submit(2, "x");
        rig.Expired(7, 2);
        rig.Submit(3, "y");
        rig.Opened(2, 9);
        rig.Completed(new CommandId(0, 7, 0, null), ResultKind.SessionExpired);
        Assert.Equal(["a #6: 9/2 ack 0 z"], rig.Submit(4, "z"));
    }

    [Fact]
    public void A_command_with_a_copy_out_keeps_its_number_when_the_session_ends_and_a_refused_one_takes_another()
    {
        rig.Submit(2, "out");
        rig.Submit(3, "refused");
        rig.Submit(4, "ends it");
        rig.Refused(4, Refusal.NoQuorum);
        rig.Expired(7, 4);
        Assert.Equal(["a #6: open 2", "a #7: 7/2 ack 1 out"], rig.After(1000));
        Assert.Equal(["a #8: 9/1 ack 0 refused"], rig.Opened(2, 9));
        // The command has another number now, so this result is ignored.
        Assert.Empty(rig.Done(7, 3, "late"));
        Assert.Equal(["2 SessionExpired"], rig.Expired(7, 2));
        Assert.Equal(["a #9: 9/2 ack 0 next"], rig.Submit(5, "next"));
    }

    [Fact]
    public void An_expired_session_after_skipped_slots_leaves_the_outcome_unknown()
    {
        rig.Submit(2, "x");
        rig.Submit(3, "y");
        rig.Skipped(50);
        rig.Skipped(60);
        Assert.Equal(["3 Done ok"], rig.Done(7, 3, "ok"));
        Assert.Equal(["2 unknown"], rig.Expired(7, 2));
    }

    [Fact]
    public void A_session_in_use_is_kept_alive_and_one_long_unused_is_not()
    {
        Assert.Empty(rig.After(19_999));
        Assert.Equal(["a #3: keep 7 alive"], rig.After(1));
        Assert.Empty(rig.After(500));
        Assert.Equal(["a #4: keep 7 alive"], rig.After(500));
        // The session is renewed only from the time of the first message.
        rig.KeptAlive(7, 1);
        Assert.Empty(rig.After(18_999));
        Assert.Equal(["a #5: keep 7 alive"], rig.After(1));
        rig.KeptAlive(7, 2);
        Assert.Empty(rig.After(19_999));
        Assert.Empty(rig.After(600_000));
        Assert.Equal(["a #6: open 2"], rig.Submit(2, "x"));
    }

    [Theory]
    [InlineData(29_999, true)]
    [InlineData(30_000, false)]
    public void A_session_is_kept_alive_for_so_long_after_the_last_call(int afterMs, bool isKept)
    {
        var used = ClientRig.Open(new LogClientOptions { KeepAliveFor = TimeSpan.FromSeconds(30) });
        used.After(5000);
        used.Submit(2, "x");
        used.Done(7, 2, "ok");
        Assert.Equal(isKept ? ["a #4: keep 7 alive"] : [], used.After(afterMs));
    }

    [Fact]
    public void A_session_found_expired_by_its_keep_alive_costs_no_call()
    {
        rig.After(20_000);
        Assert.Empty(rig.Completed(new CommandId(0, 7, 0, null), ResultKind.SessionExpired));
        Assert.Equal(["a #4: open 2"], rig.Submit(2, "x"));
    }

    [Fact]
    public void An_opening_forgets_that_an_older_session_was_being_kept_alive()
    {
        Assert.Equal(["a #3: keep 7 alive"], rig.After(20_000));
        rig.Submit(2, "x");
        rig.Expired(7, 2);
        rig.Submit(3, "y");
        rig.Opened(2, 9);
        rig.Done(9, 1, "ok");
        Assert.Equal(["a #7: keep 9 alive"], rig.After(20_000));
        rig.KeptAlive(9, 2);
        Assert.Empty(rig.After(19_999));
    }

    [Fact]
    public void A_session_is_renewed_by_what_was_sent_and_answered()
    {
        rig.After(15_000);
        rig.Submit(2, "x");
        rig.Done(7, 2, "ok");
        Assert.Empty(rig.After(19_999));
        Assert.Equal(["a #4: keep 7 alive"], rig.After(1));
    }

    [Fact]
    public void A_command_renews_its_session_as_of_when_it_was_first_sent()
    {
        rig.After(5000);
        rig.Submit(2, "x");
        rig.After(1000);
        rig.Submit(3, "y");
        Assert.Equal(["2 Done ok"], rig.Done(7, 2, "ok"));
        Assert.DoesNotContain(rig.After(18_999), sent => sent.Contains("keep", StringComparison.Ordinal));
        Assert.Contains("a #7: keep 7 alive", rig.After(1));
    }

    [Fact]
    public void A_session_counts_from_when_its_opening_was_first_sent()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        fresh.Submit(1, "x");
        Assert.Equal(["a #2: open 1"], fresh.After(1000));
        Assert.Empty(fresh.After(999));
        Assert.Equal(["a #3: open 1"], fresh.After(1));
        fresh.GiveUp(1);
        fresh.Opened(1, 7);
        Assert.Empty(fresh.After(17_999));
        Assert.Equal(["a #4: keep 7 alive"], fresh.After(1));
    }

    [Fact]
    public void A_session_is_not_renewed_by_what_came_of_an_older_message()
    {
        rig.After(20_000);
        rig.KeptAlive(7, 1);
        Assert.Equal(["a #4: keep 7 alive"], rig.After(20_000));
        // The learner restarts and reports the first result again.
        rig.KeptAlive(7, 1);
        rig.After(20_000);
        Assert.Contains("open 2", Assert.Single(rig.Submit(2, "x")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_session_that_two_thirds_of_its_time_nothing_was_heard_of_is_not_used()
    {
        rig.Leads(default);
        rig.After(39_999);
        Assert.Empty(rig.Submit(2, "x"));
        Assert.Contains("a #3: 7/2 ack 1 x", rig.Leads(Three.A));
        var late = ClientRig.Open();
        late.Leads(default);
        late.After(40_000);
        Assert.Empty(late.Submit(2, "x"));
        Assert.Equal(["a #3: open 2"], late.Leads(Three.A));
        Assert.Equal(["a #4: open 2"], late.After(1000));
    }

    [Fact]
    public void A_command_of_a_session_that_an_app_keeps_is_passed_on_as_it_is()
    {
        var fresh = new ClientRig();
        fresh.Leads(Three.A);
        Assert.Equal(["a #1: 9/4 ack 2 x"], fresh.Relay(1, new Command.Apply(9, 4, 2, Value.FromUtf8("x"))));
        Assert.Equal(["b #2: 9/4 ack 2 x"], fresh.Refused(1, leader: Three.B));
        Assert.Equal(["1 Done ok"], fresh.Done(9, 4, "ok"));
        // Another copy may be in progress, so this call does not know what happened.
        Assert.Equal(["b #3: close 9"], fresh.Relay(2, new Command.Close(9)));
        Assert.Equal(["2 unknown", "b #4: close 9"], fresh.Relay(3, new Command.Close(9)));
        Assert.Equal(["3 SessionExpired"], fresh.Completed(new CommandId(0, 9, 0, null), ResultKind.SessionExpired));
        Assert.Equal(0, fresh.Client.Pending);
    }

    [Fact]
    public void A_session_of_an_app_does_not_end_because_the_client_is_full()
    {
        var full = ClientRig.Open(new LogClientOptions { MaxPending = 1 });
        full.Submit(2, "x");
        Assert.Equal(["3 not applied: Overloaded"], full.Relay(3, new Command.Apply(9, 1, 0, Value.FromUtf8("x"))));
        Assert.Equal(["a #4: keep 9 alive"], full.Relay(4, new Command.KeepAlive(9, 1)));
        Assert.Equal(["4 Done"], full.KeptAlive(9, 1));
    }
}
