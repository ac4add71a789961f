using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using static Paxos.Protocol.Registers.RegisterCommand;

namespace Paxos.Protocol.Tests.Registers;

/// <summary>Each command also goes to a machine that was just restored from a snapshot, and both must agree.</summary>
public sealed class RegisterTransactionTests
{
    private readonly RegisterMachine machine = new();
    private ulong index;
    private ulong nowMs;
    private EntryRules rules;

    [Fact]
    public void A_transaction_runs_one_branch_at_one_revision()
    {
        Apply(Set("b"));
        var move = new Transaction(
            new([new("b", Relation.Equal, 1), new("a", Relation.Equal, 0)]), new([new Delete("b"), Set("a")]), new([new Get("a"), new Get("b")]));
        Assert.Equal(["-b@2", "+a@2"], Apply(move).Events);
        var again = Apply(move);
        Assert.Empty(again.Events);
        Assert.Equal(new TransactionResult(false, 3, new([new(Value.FromUtf8("v"), 2), new(null, 0)])), TransactionResult.Decode(again.Value));
    }

    [Theory]
    [InlineData("a", "v", "Equal")]
    [InlineData("a", "va", "NotEqual Less")]
    [InlineData("a", "", "NotEqual Greater")]
    [InlineData("absent", "", "")]
    public void Values_are_compared_bytewise(string key, string operand, string holding)
    {
        Apply(Set("a"));
        Assert.Equal(holding, string.Join(' ', Enum.GetValues<Relation>().Where(relation =>
            TransactionResult.Decode(Apply(Then() with { If = new([new(key, relation, 0, Value.FromUtf8(operand))]) }).Value).Succeeded)));
    }

    [Fact]
    public void A_transaction_with_a_refused_step_changes_nothing()
    {
        Apply(Then(new Put("large", new Value(new byte[MaxValueBytes])), Set("fenced") with { Fence = 5 }));
        Apply(new OpenSession(1000) { Session = 8, User = "ann" });
        var (first, size) = (Set("first") with { Fence = 1 }, machine.SizeBytes);
        Assert.Equal(RefusalKind.StaleToken, Apply(Then(first, new Delete("fenced") { Fence = 4 })).Refusal);
        Assert.Equal(RefusalKind.SessionEnded, Apply(Then(first, Set("b") with { Session = 7 })).Refusal);
        Assert.Equal(RefusalKind.SessionOfOtherUser, Apply(Then(first, Set("b") with { Session = 8 }) with { User = "bob" }).Refusal);
        Assert.Equal(RefusalKind.ReadsTooLarge, Apply(Then(first, new Get("large"), new Get("fenced"))).Refusal);
        Assert.Equal(RefusalKind.SessionExists, Apply(new OpenSession(1000) { Session = 8, User = "bob" }).Refusal);
        Assert.Equal(size, machine.SizeBytes);
    }

    [Fact]
    public void A_fencing_token_outlives_its_key_until_it_is_forgotten()
    {
        Apply(Set("a") with { Fence = 5 });
        Assert.Null(Apply(Set("a") with { Fence = 9, Condition = 0 }).Refusal);
        Assert.Single(Apply(new Delete("a") { Fence = 5 }).Events);
        Apply(new Delete("a") { Fence = 6 });
        Apply(Set("a"));
        Apply(new DeletePrefix(""));
        Assert.Equal(new RegisterRefusal(RefusalKind.StaleToken, 6, "a"), RegisterRefusal.In(Apply(Set("a") with { Fence = 5 }).Value));
        Assert.Equal(1, CountResult.Decode(Apply(new ForgetFences("a")).Value).Count);
        Assert.Equal(0, machine.SizeBytes);
    }

    [Fact]
    public void A_session_ends_a_timeout_after_its_renewal_with_the_keys_that_it_still_owns()
    {
        Apply(new OpenSession(1000) { Session = 7 });
        // More keys than the later commands sweep.
        foreach (var keys in Enumerable.Range(1000, 2000).Chunk(100))
            Apply(Then([.. keys.Select(key => Set($"cut/{key}") with { Session = 7, TtlMs = 1200 })]));
        Apply(Then([.. "cba".Select(key => Set($"{key}") with { Session = 7 })]));
        Assert.Equal(2000, Apply(new DeletePrefix("cut/")).Events.Count);
        Apply(Then(Set("b"), Set("cut/1000")));
        nowMs = 900;
        Apply(new RenewSession { Session = 7 });
        Assert.Empty(At(1899));
        Assert.Equal([$"-a@{index + 1}", $"-c@{index + 1}"], At(1900));
        Assert.Equal((2, ulong.MaxValue), (machine.Count, machine.DueMs));
    }

    [Theory]
    [InlineData("ann", new ulong[] { 2 }, new ulong[] { 1900, 1000, 1900 })]
    [InlineData("", new ulong[0], new ulong[] { 1900, 1900, 1900 })]
    public void A_joint_renewal_treats_each_session_as_a_single_one_would(string user, ulong[] forbidden, ulong[] deadlines)
    {
        Apply(new OpenSession(5000) { Session = 4, User = "ann" });
        OnBoth((each, context, output) => each.OnSuccession(graceMs: 0, context, output));
        foreach (var (id, owner) in (ValueTuple<ulong, string>[])[(1, "ann"), (2, "bob"), (3, "ann")])
            Apply(new OpenSession(1000) { Session = id, User = owner });
        var renewal = new RenewSessions(new([1, 2, 9, 3, 4])) { User = user };
        (nowMs, rules) = (900, new EntryRules(12));
        Assert.Throws<FormatException>(() => Apply(renewal));
        Assert.Equal(1000UL, machine.DueMs);

        rules = new EntryRules(13);
        Assert.Equal(new RenewalResult(new([9, 4]), new([.. forbidden])), RenewalResult.Decode(Apply(renewal).Value));
        Assert.Equal([.. deadlines, 5000], machine.ListSessions(after: 0, limit: 9).Select(listed => listed.Session.DueMs));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(RenewalResult.MaxSessions + 1)]
    public void A_joint_renewal_has_a_limit(int count) =>
        Assert.Contains("1 to 1000 sessions", new RenewSessions(new([.. Enumerable.Repeat(1UL, count)])).Problem);

    [Theory]
    [InlineData(0UL, new ulong[] { 3, 5 })]
    [InlineData(3UL, new ulong[] { 5, ulong.MaxValue })]
    [InlineData(6UL, new ulong[] { ulong.MaxValue })]
    [InlineData(ulong.MaxValue, new ulong[0])]
    public void A_page_has_the_next_open_sessions_in_the_order_of_their_ids(ulong after, ulong[] page)
    {
        foreach (var id in (ulong[])[ulong.MaxValue, 5, 4, 3])
            Apply(new OpenSession(1000) { Session = id });
        Apply(new CloseSession { Session = 4 });
        Assert.Equal(page, machine.ListSessions(after, limit: 2).Select(listed => listed.Session.Id));
    }

    [Fact]
    public void A_page_of_sessions_allocates_little_beside_many_others()
    {
        for (ulong id = 1; id <= 10_000; id++)
            machine.Apply(new Context(1, id, 0, 0, 0, 0), new OpenSession(1000) { Session = id }.Encode(), new Output());
        machine.ListSessions(after: 5000, limit: 2);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(2, machine.ListSessions(after: 5000, limit: 2).Count);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4000);
    }

    [Fact]
    public void The_reads_of_one_slot_have_a_limit()
    {
        Apply(new Put("large", new Value(new byte[MaxValueBytes])));
        Assert.All(Enumerable.Range(0, 16), _ => Assert.Null(ReadIn(slot: 2)));
        Assert.Equal(RefusalKind.SlotFull, ReadIn(slot: 2));
        Assert.Null(ReadIn(slot: 3));

        RefusalKind? ReadIn(ulong slot)
        {
            var output = new Output();
            machine.Apply(new Context(slot, ++index, 0, 0, 0, 0), Then(new Get("large")).Encode(), output);
            return output.Refusal;
        }
    }

    [Fact]
    public void Only_growth_counts_for_the_quota()
    {
        Apply(Set("a"));
        RegisterCommand[] growing = [Then(Set("b")), Set("a") with { Fence = 1 }, new Delete("b") { Fence = 1 }, new OpenSession(1000) { Session = 1 }];
        RegisterCommand[] others =
            [Then(new Delete("a"), Set("b")), new Delete("a") { Fence = 1 }, new DeletePrefix(""), new RenewSession { Session = 1 }, Then() with { Else = new([Set("b")]) }];
        Assert.Equal(growing, growing.Concat(others).Where(command => machine.MayGrow(command.Encode())));
    }

    [Fact]
    public void An_invalid_transaction_says_why()
    {
        Assert.Contains("is empty", Then().Problem);
        Assert.Contains("'a' appears twice", Then(new Get("a"), Set("a")).Problem);
        Assert.Contains("10001 items", Then([.. Enumerable.Range(0, 10_001).Select(key => Set($"{key}"))]).Problem);
        Assert.Contains("1200082 bytes", Then([.. "ab".Select(key => new Put($"{key}", new Value(new byte[600_000])))]).Problem);
        Assert.Contains("surrogate", new DeletePrefix("a\uD83D").Problem);
        Assert.Throws<FormatException>(() => Decode(Then(Then(Set("a"))).Encode()));
    }

    [Fact]
    public void A_long_transaction_finds_the_changes_of_a_watcher_in_their_order()
    {
        List<(string Topic, Value)> all = [.. Enumerable.Range(0, 300).Reverse().Select(key => ($"{key}", default(Value)))];
        var changes = new TransactionChanges(all);
        foreach (var topic in (string[])["", "1", "29", "299", "300", "x"])
        {
            Assert.Equal(all.Where(change => change.Topic == topic), changes.About(topic, isPrefix: false));
            Assert.Equal(
                all.Where(change => change.Topic.StartsWith(topic, StringComparison.Ordinal)), changes.About(topic, isPrefix: true));
        }
    }

    private static Put Set(string key) => new(key, Value.FromUtf8("v"));

    private static Transaction Then(params RegisterCommand[] steps) => new(default, new([.. steps]), default);

    private static byte[] SnapshotOf(RegisterMachine of)
    {
        using var stream = new MemoryStream();
        of.Freeze().Write(stream);
        return stream.ToArray();
    }

    private Output Apply(RegisterCommand command) => OnBoth((each, context, output) => each.Apply(context, command.Encode(), output));

    private List<string> At(ulong timeMs)
    {
        nowMs = timeMs;
        return OnBoth((each, context, output) => each.OnTime(context, output)).Events;
    }

    private Output OnBoth(Action<RegisterMachine, Context, Output> call)
    {
        var (restored, output, other) = (new RegisterMachine(), new Output(), new Output());
        var context = new Context(1, ++index, nowMs, 0, 0, 0) { Rules = rules };
        restored.Restore(new MemoryStream(SnapshotOf(machine)));
        call(machine, context, output);
        call(restored, context, other);
        Assert.Equal(output.Events, other.Events);
        Assert.Equal((output.Value, machine.SizeBytes, machine.DueMs), (other.Value, restored.SizeBytes, restored.DueMs));
        Assert.Equal(SnapshotOf(machine), SnapshotOf(restored));
        return output;
    }

    private sealed class Output : IOutput
    {
        public Value Value { get; private set; }

        public List<string> Events { get; } = [];

        public RefusalKind? Refusal => RegisterRefusal.In(Value)?.Kind;

        public void Result(Value result) => Value = result;

        public void Notify(string topic, Value notification)
        {
            var change = RegisterChange.Decode(notification);
            Events.Add($"{(change.Value is null ? '-' : '+')}{topic}@{change.Version}");
        }
    }
}
