using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class ClientOutcomesTests
{
    private readonly ClientRig rig = ClientRig.Open();

    [Fact]
    public void A_command_that_was_never_sent_was_certainly_not_applied()
    {
        var fresh = new ClientRig();
        fresh.Submit(1, "x");
        Assert.Equal(["1 not applied: NoLeader"], fresh.GiveUp(1));
        fresh.Leads(Three.A);
        fresh.Submit(2, "y");
        Assert.Equal(["2 not applied: NoLeader"], fresh.GiveUp(2));
        Assert.Empty(fresh.Opened(1, 7));
    }

    [Fact]
    public void A_command_whose_only_try_is_unanswered_is_unknown()
    {
        rig.Submit(2, "x");
        Assert.Equal(["2 unknown"], rig.GiveUp(2));
        Assert.Empty(rig.Done(7, 2, "ok"));
    }

    [Fact]
    public void A_command_whose_every_try_was_refused_was_certainly_not_applied()
    {
        rig.Submit(2, "x");
        Assert.Equal(["b #4: 7/2 ack 1 x"], rig.Refused(3, leader: Three.B));
        Assert.Empty(rig.Refused(4, from: Three.B));
        Assert.Equal(["2 not applied: NoLeader"], rig.GiveUp(2));
    }

    [Fact]
    public void One_try_that_nobody_refused_is_enough_to_be_unknown()
    {
        rig.Submit(2, "x");
        Assert.Equal(["b #4: 7/2 ack 1 x"], rig.Leads(Three.B));
        rig.Refused(4, from: Three.B);
        Assert.Equal(["2 unknown"], rig.GiveUp(2));
    }

    [Fact]
    public void A_refusal_of_an_older_try_says_nothing_of_the_younger_one()
    {
        rig.Submit(2, "x");
        rig.Leads(Three.B);
        Assert.Empty(rig.Refused(3, leader: Three.C));
        Assert.Equal(["2 unknown"], rig.GiveUp(2));
    }

    [Fact]
    public void A_refusal_that_comes_twice_counts_once()
    {
        rig.Submit(2, "x");
        rig.Leads(Three.B);
        rig.Refused(3);
        rig.Refused(3);
        Assert.Equal(["2 unknown"], rig.GiveUp(2));
    }

    [Fact]
    public void Overload_of_the_leader_is_told_at_once_where_it_is_certain()
    {
        rig.Submit(2, "x");
        Assert.Equal(["2 not applied: Overloaded"], rig.Refused(3, Refusal.Overloaded, Three.A));
        rig.Submit(3, "y");
        rig.Leads(Three.B);
        Assert.Empty(rig.Refused(5, Refusal.Overloaded, Three.B, from: Three.B));
        Assert.Equal(["3 unknown"], rig.GiveUp(3));
    }

    [Fact]
    public void A_result_too_far_ahead_is_asked_for_again()
    {
        rig.Submit(2, "x");
        Assert.Empty(rig.Completed(new CommandId(0, 7, 2, null), ResultKind.TooFarAhead));
        Assert.Equal(["a #4: 7/2 ack 1 x"], rig.After(1000));
        Assert.Equal(["2 unknown"], rig.Completed(new CommandId(0, 7, 2, null), ResultKind.Forgotten));
    }

    [Fact]
    public void Each_call_with_a_key_has_a_copy_of_its_own_and_is_told_what_came_of_that_one()
    {
        Assert.Equal(["a #3: k x"], rig.Keyed(2, "k", "x"));
        Assert.Equal(["a #4: k x"], rig.Keyed(3, "k", "x"));
        Assert.Equal(["a #5: k other"], rig.Keyed(4, "k", "other"));
        Assert.Equal(["2 unknown"], rig.GiveUp(2));
        Assert.Empty(rig.Told(2, "k", ResultKind.Done, "ok"));
        Assert.Equal(["3 Done ok"], rig.Told(3, "k", ResultKind.Done, "ok"));
        Assert.Equal(["4 KeyConflict"], rig.Told(4, "k", ResultKind.KeyConflict));
    }

    // A learner that restarts reports old results again. The log may have forgotten the key since.
    [Fact]
    public void A_result_of_an_earlier_call_with_the_same_key_and_payload_ends_no_later_one()
    {
        var old = CommandId.Of(new Command.Keyed("daily", Value.FromUtf8("x=1"), Nonce: 77));
        rig.Leads(default);
        rig.Keyed(2, "daily", "x=1");
        Assert.Empty(rig.Completed(old, ResultKind.Done, Value.FromUtf8("version 801")));
        rig.Leads(Three.A);
        Assert.Empty(rig.Completed(old, ResultKind.Done, Value.FromUtf8("version 801")));
        Assert.Equal(["2 Done version 905"], rig.Told(2, "daily", ResultKind.Done, "version 905"));
    }

    [Fact]
    public void A_command_whose_copy_came_too_late_is_sent_again()
    {
        rig.Keyed(2, "k", "x");
        Assert.Empty(rig.Told(2, "k", ResultKind.TooLate));
        Assert.Equal(["a #4: k x"], rig.After(1000));
        Assert.Equal(["2 Done ok"], rig.Told(2, "k", ResultKind.Done, "ok"));
    }

    [Fact]
    public void A_full_client_refuses_calls_as_certainly_not_applied()
    {
        var full = ClientRig.Open(new LogClientOptions { MaxPending = 1 });
        full.Submit(2, "x");
        Assert.Equal(["3 not applied: Overloaded"], full.Submit(3, "y"));
        full.Done(7, 2, "ok");
        Assert.Equal(["a #4: 7/3 ack 2 z"], full.Submit(4, "z"));
    }

    [Fact]
    public void Bytes_that_wait_are_counted_until_their_outcome_is_known()
    {
        var full = ClientRig.Open(new LogClientOptions { MaxPendingBytes = 5 });
        Assert.Equal(["a #3: 7/2 ack 1 abc"], full.Submit(2, "abc"));
        Assert.Equal(["a #4: 7/3 ack 1 de"], full.Submit(3, "de"));
        Assert.Equal(["4 not applied: Overloaded"], full.Submit(4, "f"));
        full.GiveUp(3);
        Assert.Equal(["a #5: 7/4 ack 1 gh"], full.Submit(5, "gh"));
        full.Done(7, 2, "ok");
        Assert.Equal(["a #6: 7/5 ack 3 ijk"], full.Submit(6, "ijk"));
        Assert.Equal(["7 not applied: Overloaded"], full.Submit(7, "l"));
        Assert.Equal(["8 not applied: Overloaded"], full.Keyed(8, "k", "m"));
    }

    [Fact]
    public void Reads_have_a_limit_of_their_own()
    {
        var full = ClientRig.Open(new LogClientOptions { MaxPending = 1 });
        Assert.Equal(["a ConfirmRead(3)"], full.Read(2));
        Assert.Equal(["3 failed: Overloaded"], full.Read(3));
        Assert.NotEmpty(full.Submit(4, "x"));
        Assert.Equal(2, full.Client.Pending);
        Assert.Equal(["2 failed: NoLeader"], full.GiveUp(2));
        Assert.Equal(1, full.Client.Pending);
        Assert.Empty(full.GiveUp(99));
    }

    [Fact]
    public void It_goes_no_further_above_its_oldest_call_than_the_log_keeps_results()
    {
        var narrow = ClientRig.Open(log: new LogSettings { SessionMaxInFlight = 2 });
        narrow.Submit(2, "x");
        narrow.Submit(3, "y");
        narrow.Done(7, 3, "ok");
        Assert.Equal(["4 not applied: Overloaded"], narrow.Submit(4, "z"));
        narrow.Done(7, 2, "ok");
        Assert.Equal(["a #5: 7/4 ack 3 w"], narrow.Submit(5, "w"));
    }

    [Fact]
    public void Commands_that_wait_for_a_leader_count_among_those_in_flight_and_those_under_keys_do_not()
    {
        var narrow = ClientRig.Open(log: new LogSettings { SessionMaxInFlight = 2 });
        narrow.Leads(default);
        Assert.Empty(narrow.Submit(2, "x"));
        Assert.Empty(narrow.Submit(3, "y"));
        Assert.Equal(["4 not applied: Overloaded"], narrow.Submit(4, "z"));
        Assert.Empty(narrow.Keyed(5, "k", "x"));
        Assert.Equal(["a #3: 7/2 ack 1 x + 7/3 ack 1 y + k x"], narrow.Leads(Three.A));
    }
}
