using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Leases;

public sealed class LeaseMachineTests
{
    private const ulong TimeoutMs = 1000;

    private readonly LeaseMachine leases = new();
    private readonly Recorded output = new();
    private ulong index;

    [Fact]
    public void A_free_lease_goes_to_the_owner_that_asks()
    {
        Assert.Equal(new LeaseAnswer(1, new LeaseState(1, 1, "a", "at 10.0.0.1", 0)), Acquire("a", note: "at 10.0.0.1"));
        Assert.Equal(new LeaseState(1, 1, "a", "at 10.0.0.1", 0), Holder());
        Assert.Equal(LeaseState.Free, Holder("another lease"));
        Assert.Equal(["lease/job: a 1"], output.Told);
    }

    [Fact]
    public void An_owner_that_does_not_wait_is_told_the_holder()
    {
        Acquire("a");
        var refused = Acquire("b");
        Assert.Equal((0UL, 0UL, "a"), (refused.Ticket, refused.Token, refused.Holder.Owner));
        Assert.Equal(0, Holder().Waiting);
        Assert.Equal(3UL, Acquire("b", lease: "another lease").Token);
    }

    [Fact]
    public void Owners_that_wait_get_the_lease_in_order()
    {
        Acquire("a");
        Assert.Equal((2UL, 0UL), (Acquire("b", waits: true) is var b ? b.Ticket : 0, b.Token));
        Acquire("c", waits: true);
        Assert.Equal(2, Holder().Waiting);
        Release(1);
        Assert.Equal(new LeaseState(2, 4, "b", "", 1), Holder());
        Release(2);
        Assert.Equal(new LeaseState(3, 5, "c", "", 0), Holder());
        Release(3);
        Assert.Equal(LeaseState.Free, Holder());
        Assert.Equal(
            [
                "lease/job: a 1",
                "lease/job: b 4",
                "process b1: 2 has token 4",
                "lease/job: c 5",
                "process c1: 3 has token 5",
                "lease/job: free",
            ],
            output.Told);
    }

    [Fact]
    public void An_owner_that_gives_up_its_place_changes_nothing_for_the_others()
    {
        Acquire("a");
        Acquire("b", waits: true);
        Acquire("c", waits: true);
        Release(2);
        Release(2);
        Assert.Equal(new LeaseState(1, 1, "a", "", 1), Holder());
        Release(1);
        Assert.Equal("c", Holder().Owner);
    }

    [Fact]
    public void The_same_process_keeps_its_ticket_and_its_longest_timeout()
    {
        Acquire("a");
        Assert.Equal((1UL, 1UL), (Acquire("a", atMs: 100, timeoutMs: 3000) is var again ? again.Ticket : 0, again.Token));
        Assert.Equal(3100UL, leases.DueMs);
        Acquire("a", atMs: 200, timeoutMs: 500);
        Assert.Equal(3200UL, leases.DueMs);
        Assert.Single(output.Told);
    }

    [Fact]
    public void Another_process_of_the_owner_takes_the_lease_over_with_a_higher_token()
    {
        Acquire("a");
        Acquire("b", waits: true);
        var second = Acquire("a", process: 2);
        Assert.Equal(new LeaseAnswer(3, new LeaseState(3, 3, "a", "", 1)), second);
        Assert.Equal(["lease/job: a 1", "process a1: 1 is lost", "lease/job: a 3"], output.Told);
        Assert.Equal([new TicketState(1, false, 0), new TicketState(3, true, 3)], Renew(0, 1, 3));
        Release(1);
        Assert.Equal(3UL, Holder().Token);
        Release(3);
        // The ticket of b is lower than the last token, so its token must be a new number.
        Assert.Equal(new LeaseState(2, 6, "b", "", 0), Holder());
    }

    [Fact]
    public void Another_process_of_an_owner_that_waits_goes_to_the_end_of_the_queue()
    {
        Acquire("a");
        Acquire("b", waits: true);
        Acquire("c", waits: true);
        Assert.Equal(0UL, Acquire("b", process: 2).Ticket);
        Assert.Equal(5UL, Acquire("b", process: 2, waits: true).Ticket);
        Assert.Equal("process b1: 2 is lost", output.Told[^1]);
        Release(1);
        Assert.Equal(("c", 1), (Holder().Owner, Holder().Waiting));
    }

    [Fact]
    public void A_lease_ends_when_it_was_not_renewed_in_time_and_not_earlier()
    {
        Acquire("a");
        Assert.Equal([new TicketState(1, true, 1)], Renew(400, 1));
        Assert.Equal(1400UL, leases.DueMs);
        OnTime(1399);
        Assert.Equal("a", Holder().Owner);
        OnTime(1400);
        Assert.Equal((LeaseState.Free, ulong.MaxValue), (Holder(), leases.DueMs));
        Assert.Equal(["lease/job: a 1", "process a1: 1 is lost", "lease/job: free"], output.Told);
        Assert.Equal([new TicketState(1, false, 0)], Renew(1401, 1));
        Assert.Equal(LeaseState.Free, Holder());
    }

    [Fact]
    public void A_restricted_user_neither_renews_nor_ends_other_leases()
    {
        Acquire("a", lease: "a/job");
        Acquire("b", lease: "b/job");
        Apply(400, new LeaseCommand.Restricted(["x/", "a/"], new LeaseCommand.Renew([1, 2])).Encode());
        Assert.Equal<TicketState>([new(1, true, 1), new(2, false, 0)], [.. TicketState.Decode(output.Last)]);
        Assert.Equal(1000UL, leases.DueMs);
        foreach (var ticket in (ulong[])[1, 2])
            Apply(400, new LeaseCommand.Restricted(["x/", "a/"], new LeaseCommand.Release(ticket)).Encode());
        Assert.Equal(("", "b"), (Holder("a/job").Owner, Holder("b/job").Owner));
    }

    [Theory]
    [InlineData("job", "job job/1")]
    [InlineData("job/", "job/1")]
    [InlineData("job*", "job job/1 job-2 job*")]
    [InlineData("job**", "job*")]
    public void A_restricted_user_renews_the_leases_that_its_permission_covers(string permission, string renewed)
    {
        string[] names = ["job", "job/1", "job-2", "job*"];
        foreach (var name in names)
            Acquire("a", lease: name);
        foreach (var other in (string[])["other", "other/"])
        {
            Apply(400, new LeaseCommand.Restricted([other, permission], new LeaseCommand.Renew([1, 2, 3, 4])).Encode());
            var valid = TicketState.Decode(output.Last).Where(state => state.IsValid);
            Assert.Equal(renewed.Split(' '), valid.Select(state => names[state.Ticket - 1]));
        }
    }

    [Fact]
    public void A_plain_prefix_has_the_form_of_log_rules_12()
    {
        byte[] stored = [4, 1, 3, .. "job"u8, 3, 7];
        Assert.Equal(stored, new LeaseCommand.Restricted(["job*"], new LeaseCommand.Release(7)).Encode().Bytes.ToArray());
        Assert.Equal("job*", Assert.Single(Assert.IsType<LeaseCommand.Restricted>(LeaseCommand.Decode(new Value(stored))).Permissions));
    }

    [Fact]
    public void Owners_that_wait_must_renew_their_places()
    {
        Acquire("a");
        Acquire("b", waits: true);
        Acquire("c", waits: true);
        Assert.Equal([new TicketState(1, true, 1), new TicketState(3, true, 0)], Renew(500, 1, 3));
        OnTime(1000);
        Assert.Equal(("a", 1), (Holder().Owner, Holder().Waiting));
        OnTime(1500);
        Assert.Equal("c", Holder().Owner);
    }

    [Fact]
    public void The_lease_of_a_new_holder_ends_a_timeout_after_its_own_last_renewal()
    {
        Acquire("a");
        Acquire("b", waits: true);
        Renew(300, 2);
        Release(1, atMs: 900);
        Assert.Equal("b", Holder().Owner);
        Assert.Equal(1300UL, leases.DueMs);
    }

    // A process relies on its lease until its own timeout has passed. A late command of an earlier process must not shorten that.
    [Fact]
    public void A_process_with_a_shorter_timeout_does_not_end_the_lease_that_it_takes_over_earlier()
    {
        Acquire("a", process: 2, timeoutMs: 5000);
        Acquire("a", process: 1, timeoutMs: 1000, atMs: 100);
        Assert.Equal(5000UL, leases.DueMs);
        Renew(200, 2);
        Assert.Equal(5000UL, leases.DueMs);
        Renew(4500, 2);
        Assert.Equal(5500UL, leases.DueMs);
    }

    [Fact]
    public void One_call_ends_one_lease()
    {
        Acquire("a", lease: "1");
        Acquire("a", lease: "2");
        OnTime(TimeoutMs);
        Assert.Equal((LeaseState.Free, "a", TimeoutMs), (Holder("1"), Holder("2").Owner, leases.DueMs));
        OnTime(TimeoutMs);
        Assert.Equal((LeaseState.Free, ulong.MaxValue), (Holder("2"), leases.DueMs));
    }

    [Fact]
    public void A_snapshot_keeps_holders_queues_and_deadlines()
    {
        Acquire("a", note: "a note");
        Acquire("b", waits: true);
        Acquire("c", waits: true);
        // The holder now has a higher ticket than those that wait.
        Acquire("a", process: 2);
        Acquire("b", lease: "other", atMs: 50);
        var restored = new LeaseMachine();
        restored.Apply(new Context(1, 1, 0, 0, 0, 0), Command("gone", "x", 1, TimeoutMs, waits: false, ""), output);
        restored.Restore(new MemoryStream(Snapshot(leases)));
        Assert.Equal(Snapshot(leases), Snapshot(restored));
        Assert.Equal(LeaseState.Free, Holder("gone", restored));
        while (leases.DueMs != ulong.MaxValue)
        {
            Assert.Equal((Holder(), Holder("other")), (Holder(of: restored), Holder("other", restored)));
            Assert.Equal(leases.DueMs, restored.DueMs);
            var context = new Context(1, ++index, leases.DueMs, 0, 0, 0);
            leases.OnTime(context, output);
            restored.OnTime(context, output);
        }
        Assert.Equal(Snapshot(leases), Snapshot(restored));
    }

    [Fact]
    public void A_view_stays_as_it_was_taken()
    {
        Acquire("a");
        var view = leases.Freeze();
        var before = Snapshot(leases);
        Acquire("b", waits: true);
        Renew(500, 1);
        Release(1);
        Assert.Equal(before, Bytes(view));
    }

    // The two machines have the same leases, but came to them in different ways.
    [Fact]
    public void The_same_leases_have_the_same_bytes()
    {
        var other = new LeaseMachine();
        for (var i = 1UL; i <= 3000; i++)
        {
            var context = new Context(1, i, i, 0, 0, 0);
            leases.Apply(context, Command($"lease {i}", "a", 1, TimeoutMs, waits: false, new string('n', 50)), output);
            if (i == 1500)
                other.Restore(new MemoryStream(Snapshot(leases)));
            else if (i > 1500)
                other.Apply(context, Command($"lease {i}", "a", 1, TimeoutMs, waits: false, new string('n', 50)), output);
        }
        Assert.Equal(Snapshot(leases), Snapshot(other));
        Assert.True(Snapshot(leases).Length > 2 * SnapshotFrames.FrameBytes);
    }

    [Fact]
    public void A_damaged_snapshot_is_refused()
    {
        Acquire("a");
        var snapshot = Snapshot(leases);
        var (header, claim) = (snapshot[..5], snapshot[5..]);
        Assert.Throws<EndOfStreamException>(() => Restore(header));
        Assert.Throws<EndOfStreamException>(() => Restore(snapshot[..^1]));
        Assert.Throws<InvalidDataException>(() => Restore([1, 0, 0, 0, 2, .. claim, .. claim]));
        Assert.Throws<InvalidDataException>(() => Restore([1, 0, 0, 0, 1, 0, 0, 0, 0]));
        Assert.Throws<InvalidDataException>(() => Restore([1, 0, 0, 0, 1, 1, 0, 0, 0, 1]));

        void Restore(byte[] bytes) => leases.Restore(new MemoryStream(bytes));
    }

    public static TheoryData<string> Commands => ["acquire", "renew", "release"];

    [Theory]
    [MemberData(nameof(Commands))]
    public void Bytes_that_are_cut_short_or_too_long_are_no_command(string kind)
    {
        LeaseCommand command = kind switch
        {
            "acquire" => new LeaseCommand.Acquire("job", "a", 7, 300, true, "note"),
            "renew" => new LeaseCommand.Renew([1, 300]),
            _ => new LeaseCommand.Release(300),
        };
        var whole = command.Encode();
        Assert.Equal(whole, LeaseCommand.Decode(whole).Encode());
        for (var length = 0; length < whole.Bytes.Length; length++)
            Assert.Throws<FormatException>(() => LeaseCommand.Decode(new Value(whole.Bytes[..length])));
        Assert.Throws<FormatException>(() => LeaseCommand.Decode(new Value(whole.Bytes.ToArray().Append((byte)0).ToArray())));
    }

    [Fact]
    public void A_number_that_names_no_command_is_refused_and_changes_nothing()
    {
        var before = Snapshot(leases);
        Assert.Throws<FormatException>(() => leases.Apply(default, new Value(new byte[] { 4 }), output));
        // The list is said to have more tickets than the command has bytes.
        Assert.Throws<FormatException>(() => leases.Apply(default, new Value(new byte[] { 2, 100, 1 }), output));
        Assert.Equal(before, Snapshot(leases));
    }

    [Theory]
    [InlineData("job", "a", 1UL, "", null)]
    [InlineData("job", "a", LeaseCommand.MaxTimeoutMs, "note", null)]
    [InlineData("", "a", 1UL, "", "name of the lease is empty")]
    [InlineData("job", "", 1UL, "", "owner of the lease is empty")]
    [InlineData("job", "a", 0UL, "", "timeout of the lease is 0 ms")]
    [InlineData("job", "a", LeaseCommand.MaxTimeoutMs + 1, "", "timeout of the lease is 86400001 ms")]
    public void A_bad_acquire_is_refused_before_it_is_proposed(string lease, string owner, ulong timeoutMs, string note, string? problem)
    {
        var found = new LeaseCommand.Acquire(lease, owner, 1, timeoutMs, Waits: false, note).Problem;
        if (problem is null)
            Assert.Null(found);
        else
            Assert.Contains(problem, found);
    }

    [Fact]
    public void Sizes_are_refused_one_above_their_limits()
    {
        var name = new string('n', LeaseCommand.MaxNameBytes);
        var note = new string('n', LeaseCommand.MaxNoteBytes);
        Assert.Null(new LeaseCommand.Acquire(name, name, 1, 1, Waits: false, note).Problem);
        Assert.Contains("513", new LeaseCommand.Acquire(name + "n", name, 1, 1, Waits: false, note).Problem);
        Assert.Contains("513", new LeaseCommand.Acquire(name, name + "n", 1, 1, Waits: false, note).Problem);
        Assert.Contains("4097", new LeaseCommand.Acquire(name, name, 1, 1, Waits: false, note + "n").Problem);
        Assert.Contains("text of the holder is not UTF-8", new LeaseCommand.Acquire(name, name, 1, 1, Waits: false, "\ud800").Problem);
        Assert.Null(new LeaseCommand.Renew([.. new ulong[LeaseCommand.MaxTickets]]).Problem);
        Assert.Contains("50001", new LeaseCommand.Renew([.. new ulong[LeaseCommand.MaxTickets + 1]]).Problem);
        Assert.Null(new LeaseCommand.Release(1).Problem);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_ended_claim_fails_all_requests_and_stays_until_its_deadline_or_its_release(bool isRestored, bool isReleased)
    {
        Acquire("a");
        Acquire("b", waits: true, timeoutMs: 5000);

        Assert.Equal(new EndAnswer(new LeaseState(1, 1, "a", "", 1), 700), End("job", token: 1, atMs: 300));
        Assert.Equal(600UL, End("job", token: 1, atMs: 400).RemainingMs);
        if (isRestored)
            leases.Restore(new MemoryStream(Snapshot(leases)));

        Assert.Equal([new TicketState(1, IsValid: false, Token: 0), new TicketState(2, IsValid: true, Token: 0)], Renew(500, 1, 2));
        Assert.Equal(0UL, Acquire("a", waits: true, atMs: 500).Ticket);
        Assert.Equal(0UL, Acquire("a", process: 2, atMs: 500).Ticket);
        Assert.Equal((TimeoutMs, "a"), (leases.DueMs, Holder().Owner));
        if (isReleased)
            Release(1, atMs: 600);
        else
            OnTime(TimeoutMs);
        Assert.Equal("b", Holder().Owner);
        Assert.NotEqual(0UL, Acquire("a", waits: true, atMs: TimeoutMs).Ticket);
    }

    [Theory]
    [InlineData("job", 0)]
    [InlineData("job", 2)]
    [InlineData("another lease", 1)]
    public void Another_name_or_token_ends_nothing(string lease, ulong token)
    {
        Acquire("a");
        Acquire("b", waits: true);
        var before = Snapshot(leases);

        Assert.Equal(new EndAnswer(Holder(lease), 0), End(lease, token));

        Assert.Equal(before, Snapshot(leases));
    }

    [Fact]
    public void Under_rules_13_the_end_of_a_claim_is_no_command()
    {
        Acquire("a");
        Assert.Throws<FormatException>(() => End("job", token: 1, rules: 13));
        Assert.True(Renew(0, 1)[0].IsValid);
    }

    private EndAnswer End(string lease, ulong token, ulong atMs = 0, ulong rules = LogRules.Oldest)
    {
        var context = new Context(1, ++index, atMs, 0, 0, 0) { Rules = new EntryRules(rules) };
        leases.Apply(context, new LeaseCommand.End(lease, token).Encode(), output);
        return EndAnswer.Decode(output.Last);
    }

    private static Value Command(string lease, string owner, UInt128 process, ulong timeoutMs, bool waits, string note) =>
        new LeaseCommand.Acquire(lease, owner, process, timeoutMs, waits, note).Encode();

    private LeaseAnswer Acquire(
        string owner,
        bool waits = false,
        uint process = 1,
        string lease = "job",
        ulong timeoutMs = TimeoutMs,
        string note = "",
        ulong atMs = 0)
    {
        // The names of the processes are readable in the topics.
        var id = ((UInt128)owner[0] << 8) + process;
        Apply(atMs, Command(lease, owner, id, timeoutMs, waits, note));
        return LeaseAnswer.Decode(output.Last);
    }

    private TicketState[] Renew(ulong atMs, params ulong[] tickets)
    {
        Apply(atMs, new LeaseCommand.Renew([.. tickets]).Encode());
        return [.. TicketState.Decode(output.Last)];
    }

    private void Release(ulong ticket, ulong atMs = 0) => Apply(atMs, new LeaseCommand.Release(ticket).Encode());

    private void Apply(ulong atMs, Value command) => leases.Apply(new Context(1, ++index, atMs, 0, 0, 0), command, output);

    private void OnTime(ulong timeMs) => leases.OnTime(new Context(1, ++index, timeMs, 0, 0, 0), output);

    private LeaseState Holder(string lease = "job", LeaseMachine? of = null) =>
        LeaseState.Decode((of ?? leases).Query(LeaseMachine.Question(lease)));

    private static byte[] Snapshot(LeaseMachine leases) => Bytes(leases.Freeze());

    private static byte[] Bytes(ISnapshotView view)
    {
        using var stream = new MemoryStream();
        view.Write(stream);
        return stream.ToArray();
    }

    private sealed class Recorded : IOutput
    {
        public Value Last { get; private set; }

        public List<string> Told { get; } = [];

        public void Result(Value result) => Last = result;

        public void Notify(string topic, Value notification) => Told.Add(topic.StartsWith("lease/", StringComparison.Ordinal)
            ? $"{topic}: {(LeaseState.Decode(notification) is { Token: > 0 } holder ? $"{holder.Owner} {holder.Token}" : "free")}"
            : $"process {(char)Convert.ToInt32(topic[^4..^2], 16)}{topic[^1]}: {InWords(TicketState.Decode(notification).Single())}");

        private static string InWords(TicketState state) => $"{state.Ticket} {(state.IsValid ? $"has token {state.Token}" : "is lost")}";
    }
}
