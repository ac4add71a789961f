using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.Log;

/// <summary>The attempts of a transaction, which share an idempotency key although their bytes differ.</summary>
public sealed class AttemptTests
{
    private const string Won = "won", Lost = "lost", Conflict = nameof(ResultKind.KeyConflict);

    private static readonly RegisterCommand.Put Put = new("a", Value.FromUtf8("1"));

    private readonly RegisterMachine machine = new();
    private ulong nonce;

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("ann", false)]
    [InlineData("ann", true)]
    public void An_attempt_is_decoded_as_it_was_and_shows_its_kind(string user, bool writes)
    {
        var attempt = (writes ? Attempt(UInt128.MaxValue, Put with { KeepsLifetime = true, Fence = 3 }) : Attempt(0)) with { User = user };

        Assert.Equal(attempt, RegisterCommand.Decode(attempt.Encode()));
        Assert.Equal(writes ? AttemptKind.Writes : AttemptKind.Checks, machine.AttemptIn(attempt.Encode()));
        Assert.Equal("key", attempt.Submission("key").Key);
        var reading = attempt with { Then = new([new RegisterCommand.Get("a")]) };
        Assert.Throws<FormatException>(() => RegisterCommand.Decode(reading.Encode()));
    }

    [Fact]
    public void Only_an_attempt_that_writes_uses_up_the_key()
    {
        var rig = Begin();
        Plain(rig, Put with { Key = "fenced", Fence = 9 });

        Assert.Equal(Won, Send(rig, Attempt(1)));
        Assert.Equal(Lost, Send(rig, Attempt(2, Put) with { If = new([new KeyComparison("a", Relation.Equal, 77)]) }));
        Assert.Equal("StaleToken", Send(rig, Attempt(3, Put with { Key = "fenced", Fence = 8 })));
        Assert.Equal(Won, Send(rig, Attempt(4, Put)));

        foreach (var each in (ReplicaRig[])[Restored(rig), rig])
        {
            Assert.Equal(Won, Send(each, Attempt(4, Put)));
            Assert.All((RegisterCommand[])[Attempt(5, Put), Attempt(6), Put], other => Assert.Equal(Conflict, Send(each, other)));
        }
    }

    [Fact]
    public void A_copy_of_a_lost_attempt_loses_although_its_key_is_absent_again()
    {
        var rig = Begin();
        Plain(rig, Put);
        Assert.Equal(Lost, Send(rig, Attempt(1, Put)));
        Plain(rig, new RegisterCommand.Delete("a"));

        foreach (var each in (ReplicaRig[])[Restored(rig), rig])
            Assert.Equal((Lost, Won), (Send(each, Attempt(1, Put)), Send(each, Attempt(2, Put))));
    }

    [Theory]
    [InlineData(1, 0, "OverQuota")]
    [InlineData(0, 1, "KeysFull")]
    public void A_copy_of_a_refused_attempt_is_refused_although_there_is_room_again(long quota, long capacity, string refusal)
    {
        var (rig, limits) = (Begin(), new BatchLimits(quota, KeyCapacity: capacity));
        Plain(rig, Put with { Key = "other" });

        Assert.Equal(refusal, Send(rig, Attempt(1, Put), limits));
        Assert.Equal(Won, Send(rig, Attempt(2), limits));
        Assert.Equal((refusal, Won), (Send(rig, Attempt(1, Put)), Send(rig, Attempt(3, Put))));
    }

    [Fact]
    public void Lost_attempts_do_not_count_towards_the_capacity()
    {
        var (rig, limits) = (Begin(), new BatchLimits(0, KeyCapacity: 2));
        Plain(rig, Put);

        Assert.All((UInt128[])[1, 2, 3], number => Assert.Equal(Lost, Send(rig, Attempt(number, Put), limits)));
        Assert.Equal(Won, Send(rig, Attempt(4, Put) with { If = default }, limits));
    }

    [Fact]
    public void A_key_without_its_result_says_that_it_was_used()
    {
        var (rig, limits) = (Begin(), new BatchLimits(0, KeyBytes: 1));

        Assert.Equal(Won, Send(rig, Attempt(1, Put), limits));
        Assert.Equal((Conflict, Conflict), (Send(rig, Attempt(1, Put), limits), Send(rig, Attempt(2, Put), limits)));
    }

    [Fact]
    public void A_copy_of_a_repeated_call_does_not_write_after_the_key_has_ended()
    {
        var (rig, keepMs) = (Begin(), LogSettings.Default.IdempotencyKeepMs);
        var repeated = Attempt(2, Put) with { If = default };

        Assert.Equal(Won, Send(rig, Attempt(1, Put)));
        Assert.Equal(Conflict, Send(rig, repeated, timeMs: keepMs - 1));
        Assert.Equal(Conflict, Send(rig, repeated, timeMs: keepMs + 1));
        Assert.Equal(Won, Send(rig, repeated with { Attempt = 3 }, timeMs: keepMs + 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_put_in_an_attempt_can_keep_the_deadline_and_the_session(bool keeps)
    {
        var rig = Begin();
        Plain(rig, new RegisterCommand.OpenSession(60_000) { Session = 5 });
        Plain(rig, Put with { TtlMs = 9000, Session = 5 });

        Assert.Equal(Won, Send(rig, Attempt(1, Put with { KeepsLifetime = keeps }) with { If = default }, timeMs: 1000));

        var row = machine.Answer(new RegisterQuery.Get("a"), timeMs: 1000).Rows[0];
        Assert.Equal(keeps ? (8000UL, 5UL) : (0UL, 0UL), (row.TtlMs, row.Session));
    }

    [Theory]
    [InlineData(0, "", 0)]
    [InlineData(1, "", 0)]
    [InlineData(1, "ann", 0)]
    [InlineData(0, "", 5)]
    public void Under_rules_13_an_attempt_fails_like_an_unknown_command_and_uses_up_the_key(long quota, string user, int missingBytes)
    {
        var (rig, limits) = (Begin(rules: 13), new BatchLimits(quota));
        var attempt = new Value((Attempt(1, Put) with { User = user }).Encode().Bytes[..^missingBytes]);

        var unknown = Apply(rig, "unknown", new Value(new byte[] { 99 }), limits);

        Assert.Equal(ResultKind.Failed, unknown.Kind);
        Assert.Equal(unknown, Apply(rig, "key", attempt, limits));
        Assert.Equal(Conflict, Send(rig, Attempt(2, Put)));
        Assert.Equal(0, machine.Count);
    }

    // It expects that the key "a" is absent.
    private static RegisterCommand.Transaction Attempt(UInt128 number, params RegisterCommand[] steps) =>
        new(new([new KeyComparison("a", Relation.Equal, 0)]), new([.. steps]), default) { Attempt = number };

    private static ReplicaRig Restored(ReplicaRig rig)
    {
        var copy = new ReplicaRig();
        copy.Restore(rig.Snapshot());
        return copy;
    }

    private ReplicaRig Begin(ulong rules = 14)
    {
        var rig = new ReplicaRig(machine: machine);
        rig.At(0, new Command.UseRules(rules), new Command.UseSettings(new ReplicatedSettings(LogSettings.Default)));
        return rig;
    }

    private void Plain(ReplicaRig rig, RegisterCommand command) =>
        Assert.Equal(ResultKind.Done, Apply(rig, $"plain {nonce}", command.Encode()).Kind);

    private string Send(ReplicaRig rig, RegisterCommand command, BatchLimits limits = default, ulong timeMs = 0)
    {
        var result = Apply(rig, "key", command.Encode(), limits, timeMs);
        return result.Kind != ResultKind.Done ? $"{result.Kind}"
            : RegisterRefusal.In(result.Value) is { } refusal ? $"{refusal.Kind}"
            : TransactionResult.Decode(result.Value).Succeeded ? Won : Lost;
    }

    // Each copy belongs to another call, like one that the library sends to learn an unknown outcome.
    private Result Apply(ReplicaRig rig, string key, Value payload, BatchLimits limits = default, ulong timeMs = 0)
    {
        var (effects, slot) = (new Effects(), rig.Replica.AppliedSlot);
        var batch = Batch.Decode(ReplicaRig.Batch(timeMs, new Command.Keyed(key, payload, ++nonce, slot)).Value);
        rig.Replica.Apply(slot + 1, Entry.Of(batch with { Limits = limits }), effects);
        return effects.OfType<Completed>().Single().Result;
    }
}
