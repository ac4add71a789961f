using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

/// <summary>A user's idempotency key is never forgotten before its time. The replicas here keep one result.</summary>
public sealed class KeyRetentionTests
{
    private const ulong HourMs = 3_600_000;

    // The hashes of an hour's keys expire in steps of this length.
    private const ulong StepMs = 4000;

    private static readonly Command Rules = new Command.UseRules(LogRules.Newest);
    private static readonly LogSettings OneResult = new() { IdempotencyMax = 1 };

    private readonly ReplicaRig rig = new(OneResult);
    private ulong nonce;

    [Theory]
    [InlineData(12, false, "pay wrote 3")]
    [InlineData(12, true, "pay wrote 3")]
    [InlineData(13, false, "pay ResultDropped")]
    [InlineData(13, true, "pay wrote 3")]
    public void A_retry_after_its_result_was_dropped_is_applied_only_under_old_rules_or_with_a_transient_key(
        ulong rules, bool isTransient, string expected)
    {
        rig.At(0, new Command.UseRules(rules), Call("pay") with { IsTransient = isTransient }, Call("other"));
        Assert.Equal(expected, rig.At(HourMs - 1, Call("pay"))[^1]);
    }

    [Fact]
    public void A_key_from_older_rules_outlives_its_result()
    {
        rig.At(0, new Command.UseRules(12), Call("pay"));
        rig.At(1, Rules, Call("other"));
        Assert.Equal(["pay ResultDropped"], rig.At(2, Call("pay")));
        Assert.Equal(2, rig.Replica.UserKeys);
    }

    [Fact]
    public void A_retry_renews_a_key_without_a_result_and_a_conflict_does_not()
    {
        rig.At(0, Rules, Call("renewed"), Call("taken"), Call("a"));
        Assert.Equal(
            ["renewed ResultDropped", "taken KeyConflict"],
            rig.At(HourMs - 1, Call("renewed"), Call("taken") with { Payload = ReplicaRig.Put("r", "another") }));
        Assert.Equal("taken wrote 4", rig.At(HourMs + StepMs, Call("taken"))[^1]);
        Assert.Equal(["renewed ResultDropped"], rig.At((2 * HourMs) - 2, Call("renewed")));
    }

    [Fact]
    public void A_late_copy_of_a_retry_is_not_applied_after_its_key_has_ended()
    {
        rig.At(0, Rules, Call("pay"), Call("a"));
        rig.At(1);
        var retry = Call("pay") with { AfterSlot = 2 };
        rig.At(2, retry);
        Assert.Equal(["pay Forgotten"], rig.At(2 * HourMs, retry));
    }

    [Fact]
    public void A_client_gets_the_result_of_its_own_write_although_its_key_has_lost_it()
    {
        var write = Call("pay") with { Origin = new(7, 1, 0, 0, IsRepeat: false) };
        rig.At(0, Rules, write, Call("a"));
        Assert.Equal(["pay wrote 1"], rig.At(1, write with { Nonce = 99 }));
    }

    [Fact]
    public void At_the_capacity_only_new_keys_of_users_are_refused()
    {
        Limited(0, capacity: 2, Rules, Call("cli") with { IsTransient = true }, Call("a"), Call("b"));
        var refused = Call("c") with { AfterSlot = 1 };
        Assert.Equal(["b wrote 3", "c KeysFull", "a ResultDropped"], Limited(1, capacity: 2, Call("b"), refused, Call("a")));
        Assert.Equal("lock wrote 4", Limited(2, capacity: 2, Call("lock") with { IsTransient = true })[^1]);
        Assert.Equal("9/1 wrote 5", Limited(3, capacity: 2, new Command.Open(1), ReplicaRig.Write(9, 1, "r"))[^1]);
        Assert.Equal(2, rig.Replica.UserKeys);

        Assert.Equal(["c Forgotten"], Limited(4, capacity: 3, refused));
        Assert.Equal("c wrote 6", Limited(5, capacity: 3, Call("c"))[^1]);
    }

    [Fact]
    public void A_refusal_holds_for_all_copies_of_the_call()
    {
        rig.At(0, Rules, Call("a"));
        var refused = Call("b");
        Assert.Equal(["b KeysFull"], Limited(0, capacity: 1, refused));
        Assert.Equal(["b KeysFull"], Limited(1, capacity: 9, refused));
    }

    [Fact]
    public void A_capacity_that_shrinks_forgets_no_key_and_new_keys_are_taken_when_the_old_ones_end()
    {
        string[] keys = ["a", "b", "c", "d"];
        Limited(0, capacity: 4, [Rules, .. keys.Select(Call)]);
        Assert.Equal(["e KeysFull"], Limited(1, capacity: 1, Call("e")));
        Assert.Equal(keys.Select(key => $"{key} ResultDropped"), Limited(2, capacity: 1, [.. keys.Select(Call)]));
        Assert.Equal("e wrote 5", Limited(HourMs + StepMs, capacity: 1, Call("e"))[^1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_and_its_copy_for_a_new_cluster_keep_the_keys(bool withHistory)
    {
        rig.At(0, Rules, Call("pay"), Call("cli") with { IsTransient = true });
        using var snapshot = new MemoryStream(rig.Snapshot(withHistory));
        using var renewed = new MemoryStream();
        ReplicaSnapshot.CopyForNewCluster(snapshot, renewed, at: null);
        foreach (var bytes in (byte[][])[snapshot.ToArray(), renewed.ToArray()])
        {
            var copy = new ReplicaRig(OneResult);
            copy.Restore(bytes);
            Assert.Equal(1, copy.Replica.UserKeys);
            Assert.Equal(["pay ResultDropped"], copy.At(1, Call("pay")));
        }
    }

    [Theory]
    [InlineData("paxos-0123456789abcdef0123456789abcdef", false)]
    [InlineData("paxos-retry-7f3a", true)]
    [InlineData("zookeeper-import-0A0123456789ABCDEF00000001", true)]
    [InlineData("0123456789abcdef0123456789abcdef", false)]
    [InlineData("01234567-89ab-cdef-0123-456789abcdef", false)]
    [InlineData("paxos-01234567-89ab-cdef-0123-456789abcdef", false)]
    [InlineData("process/0123456789abcdef0123456789abcdef", false)]
    [InlineData("paxos-17", false)]
    [InlineData("2027-1-5-17", false)]
    [InlineData("order-17", false)]
    public void Only_the_keys_of_programs_are_transient_also_in_the_scope_of_a_user(string key, bool isTransient)
    {
        var scoped = new string('a', 64);
        var marked = TransientKeys.Mark(scoped, key);
        Assert.Equal((isTransient, isTransient), (TransientKeys.Includes(key), TransientKeys.Includes(marked)));
        Assert.Equal((key, scoped), (TransientKeys.Unmark(key), TransientKeys.Unmark(marked)));
    }

    // The call says that it has no copy up to the next slot, so the results that this slot drops do not concern it.
    private Command.Keyed Call(string key) => new(key, ReplicaRig.Put("r", "v"), ++nonce, AfterSlot: rig.Replica.AppliedSlot + 1);

    private string[] Limited(ulong timeMs, long capacity, params Command[] commands) => rig.Apply(
        Entry.Of(Batch.Decode(ReplicaRig.Batch(timeMs, commands).Value) with { Limits = new BatchLimits(0, KeyCapacity: capacity) }));
}
