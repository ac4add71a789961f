using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.Log;

/// <summary>The quota, and the limits of idempotency keys and results.</summary>
public sealed class ReplicaLimitsTests
{
    private static readonly Command Rules = new Command.UseRules(LogRules.Newest);

    [Fact]
    [Trait("Tier", "ci")]
    public void A_key_outlives_100000_other_keys()
    {
        var rig = new ReplicaRig();
        rig.At(0, Rules, Keyed("payment", nonce: 1));
        rig.At(1, [.. Enumerable.Range(0, 100_001).Select(i => Keyed($"other-{i}", nonce: 1))]);
        Assert.Equal(["payment wrote 1"], rig.At(2, Keyed("payment", nonce: 1)));
        Assert.Equal(100_002, rig.Replica.UserKeys);
    }

    [Fact]
    public void A_copy_whose_key_was_forgotten_is_not_applied_again_but_a_new_call_is()
    {
        var settings = new LogSettings { IdempotencyMaxBytes = 600 };
        var (rig, copy) = (new ReplicaRig(settings), new ReplicaRig(settings));
        rig.At(0, new Command.UseRules(12), Keyed("k", nonce: 1, afterSlot: 0));
        rig.At(1, Keyed("x", nonce: 2, afterSlot: 1), Keyed("y", nonce: 3, afterSlot: 1));
        Assert.Equal(2, rig.Replica.UserKeys);
        copy.Restore(rig.Snapshot());
        foreach (var each in (ReplicaRig[])[rig, copy])
        {
            Assert.Equal(["k Forgotten"], each.At(2, Keyed("k", nonce: 1, afterSlot: 0)));
            Assert.Equal(["k Forgotten"], each.At(3, Keyed("k", nonce: 4, afterSlot: 3) with { RepeatedWithinMs = 12_000 }));
            Assert.Equal("z wrote 4", each.At(4, Keyed("z", nonce: 5, afterSlot: 4))[^1]);
        }
        Assert.Equal(rig.Snapshot(), copy.Snapshot());
    }

    [Fact]
    public void Replicas_with_different_limits_follow_the_leader_also_after_a_snapshot_from_earlier_rules()
    {
        var (large, small) = (new ReplicaRig(), new ReplicaRig(new LogSettings { IdempotencyMaxBytes = 300 }));
        large.At(0, Keyed("a", nonce: 1), Keyed("b", nonce: 2), Rules);
        small.Restore(large.Snapshot());
        var entry = Entry.Of(Batch.Decode(ReplicaRig.Batch(1, Keyed("c", nonce: 3), Keyed("a", nonce: 1)).Value) with { Limits = new BatchLimits(0, KeyBytes: 900) });
        Assert.Equal(large.Apply(entry), small.Apply(entry));
        Assert.Equal(large.Snapshot(), small.Snapshot());
    }

    [Fact]
    public void The_client_sends_a_refused_first_copy_anew_and_repeats_a_command_at_once_after_a_snapshot()
    {
        var rig = ClientRig.Open();
        rig.Keyed(2, "k", "x");
        Assert.Equal(["a #4: k x"], rig.Told(2, "k", ResultKind.Forgotten));
        Assert.Equal(["a #5: k x"], rig.Skipped(9));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_client_does_not_send_a_refused_copy_anew_if_another_node_may_have_used_its_key(bool isSkipped)
    {
        var rig = ClientRig.Open();
        rig.Keyed(2, "k", "x");
        _ = isSkipped ? rig.Skipped(9) : rig.Completed(new CommandId(99, 0, 0, "k"), ResultKind.Done);

        Assert.Equal(["2 unknown"], rig.Told(2, "k", ResultKind.Forgotten));
    }

    [Fact]
    public void At_the_quota_only_growth_is_refused_and_a_refusal_holds_for_all_copies_of_the_call()
    {
        var rig = new ReplicaRig();
        rig.At(0, Rules, new Command.Open(1), ReplicaRig.Write(2, 1, "a"));
        var limit = rig.Replica.SizeBytes;
        Assert.Equal(["2/2 OverQuota", "k OverQuota"], Limited(ReplicaRig.Write(2, 2, "b"), Keyed("k", nonce: 1)));
        Assert.Equal("2/3 wrote 2", Limited(ReplicaRig.Write(2, 3, "a"))[^1]);
        Limited(new Command.Apply(2, 4, 0, new RegisterCommand.Delete("a").Encode()));
        Assert.Equal(0, rig.Replica.SizeBytes);
        Assert.Equal(["2/2 OverQuota", "k OverQuota"], Limited(ReplicaRig.Write(2, 2, "b"), Keyed("k", nonce: 1)));
        Assert.Equal("k wrote 4", Limited(Keyed("k", nonce: 2))[^1]);
        var copy = new ReplicaRig();
        copy.Restore(rig.Snapshot());
        Assert.Equal(rig.Replica.SizeBytes, copy.Replica.SizeBytes);

        string[] Limited(params Command[] commands) => rig.Apply(Entry.Of(Batch.Decode(ReplicaRig.Batch(1, commands).Value) with { Limits = new BatchLimits(limit) }));
    }

    [Fact]
    public void Beyond_their_limit_sessions_keep_only_that_a_command_was_applied()
    {
        var sessions = new Sessions(LogSettings.Default);
        var large = new Result(ResultKind.Done, new Value(new byte[100]));
        sessions.Open(token: 1, number: 1, timeMs: 0, timeoutMs: 1000);
        sessions.Keep(ReplicaRig.Write(1, 1, "a"), large, maxBytes: 150);
        sessions.Keep(ReplicaRig.Write(1, 2, "a"), large, maxBytes: 150);
        Assert.Equal(ResultKind.Forgotten, sessions.Answer(ReplicaRig.Write(1, 2, "a", acknowledged: 1), 0)?.Kind);
        sessions.Keep(ReplicaRig.Write(1, 3, "a"), large, maxBytes: 150);
        Assert.Equal(large, sessions.Answer(ReplicaRig.Write(1, 3, "a"), 0));
    }

    private static Command.Keyed Keyed(string key, ulong nonce, ulong? afterSlot = null) => new(key, ReplicaRig.Put("r", "v"), nonce, afterSlot);
}
