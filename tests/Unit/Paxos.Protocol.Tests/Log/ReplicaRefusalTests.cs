using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.Log;

/// <summary>Refusals after which the caller sends its command again: a full slot, and a revoked generation.</summary>
public sealed class ReplicaRefusalTests
{
    private static readonly Value ReadsMuch = new RegisterCommand.Transaction(
        default, new([new RegisterCommand.Get("large"), new RegisterCommand.Put("seen", Value.FromUtf8("1"))]), default).Encode();

    [Fact]
    public void After_a_full_slot_the_key_is_free_for_a_new_call_but_not_for_a_copy_of_the_refused_one()
    {
        var (rig, refused, _) = FillSlot(7);
        foreach (var each in (ReplicaRig[])[Restored(rig), rig])
        {
            Assert.Equal(ResultKind.Busy, Apply(each, refused)[0].Kind);
            var retried = Apply(each, refused with { Nonce = 2 })[0];
            Assert.True(TransactionResult.Decode(retried.Value).Succeeded);
            Assert.Equal([retried], Apply(each, refused with { Nonce = 3 }));
        }
    }

    [Fact]
    public void With_earlier_rules_the_key_keeps_the_refusal_of_a_full_slot()
    {
        var (rig, refused, result) = FillSlot(6);
        Assert.Equal(RefusalKind.SlotFull, RegisterRefusal.In(result.Value)?.Kind);
        Assert.Equal([result], Apply(rig, refused with { Nonce = 2 }));
    }

    [Fact]
    public void A_revoked_command_is_refused_unless_it_was_applied_before_and_its_key_stays_free()
    {
        var rig = new ReplicaRig();
        var (numbered, keyed) = (ReplicaRig.Write(2, 1, "a") with { Generation = 1 }, Keyed("early", generation: 1));
        var before = Apply(rig, new Command.UseRules(7), new Command.Open(1), numbered, keyed)[1..];
        Assert.Equal(1UL, Revoke(rig, 1));
        foreach (var each in (ReplicaRig[])[Restored(rig), rig])
        {
            Assert.Equal(before, Apply(each, numbered, keyed));
            Assert.All(
                Apply(each, numbered with { Sequence = 2 }, Keyed("late", generation: 1)),
                result => Assert.Equal(new Result(ResultKind.Revoked, Generations.Encode(1)), result));
            Assert.All(
                Apply(each, numbered with { Sequence = 3, Generation = 2 }, ReplicaRig.Write(2, 4, "a"), Keyed("late", generation: 2)),
                result => Assert.Equal(ResultKind.Done, result.Kind));
        }
    }

    [Fact]
    public void No_revocation_lowers_the_generation_or_uses_up_the_numbers()
    {
        var rig = new ReplicaRig();
        Apply(rig, new Command.UseRules(7));
        Assert.Equal((5UL, 5UL, 5UL + (1 << 20)), (Revoke(rig, 5), Revoke(rig, 3), Revoke(rig, ulong.MaxValue)));
    }

    [Fact]
    public void With_earlier_rules_a_revocation_is_like_a_command_that_the_version_does_not_know()
    {
        var (rig, earlier) = (new ReplicaRig(), new ReplicaRig());
        var rules = new Command.UseRules(6);
        Apply(rig, rules);
        Assert.Equal(0UL, Revoke(rig, 1));
        Apply(rig, Keyed("k", generation: 1));
        Apply(earlier, rules);
        earlier.Apply(Entry.Of(Batch.Decode(ReplicaRig.Batch(0).Value) with { Commands = new([new Value(new byte[] { 100 })]) }));
        Apply(earlier, Keyed("k", generation: 0));
        Assert.Equal(earlier.Snapshot(), rig.Snapshot());
    }

    private static (ReplicaRig Rig, Command.Keyed Refused, Result Result) FillSlot(ulong rules)
    {
        var rig = new ReplicaRig();
        var large = new RegisterCommand.Put("large", new Value(new byte[RegisterCommand.MaxValueBytes]));
        Apply(rig, new Command.UseRules(rules), new Command.Keyed("large", large.Encode()));
        Command.Keyed[] calls = [.. Enumerable.Range(0, 17).Select(number => new Command.Keyed($"k{number}", ReadsMuch, 1, AfterSlot: 1))];
        return (rig, calls[^1], Apply(rig, calls)[^1]);
    }

    private static Command.Keyed Keyed(string key, ulong generation) =>
        new(key, ReplicaRig.Put("r", "v"), Nonce: 1, AfterSlot: 0) { Generation = generation };

    private static ulong Revoke(ReplicaRig rig, ulong generation) =>
        Generations.Decode(Apply(rig, new Command.Revoke(generation, Nonce: 1))[0].Value);

    private static Result[] Apply(ReplicaRig rig, params Command[] commands)
    {
        var effects = new Effects();
        rig.Replica.Apply(rig.Replica.AppliedSlot + 1, ReplicaRig.Batch(0, commands), effects);
        return [.. effects.OfType<Completed>().Select(completed => completed.Result)];
    }

    private static ReplicaRig Restored(ReplicaRig rig)
    {
        var copy = new ReplicaRig();
        copy.Restore(rig.Snapshot());
        return copy;
    }
}
