using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

/// <summary>What the log does with sessions that have a timeout of their own.</summary>
public sealed class SessionTimeoutsTests
{
    private readonly ReplicaRig log = new();

    [Fact]
    public void Sessions_end_in_the_order_of_their_own_timeouts_also_after_a_snapshot()
    {
        log.At(0, new Command.UseRules(2), new Command.Open(1, 5_000), new Command.Open(2, 1_000), new Command.Open(3));
        Assert.Equal(1_000UL, log.Replica.DueMs);
        log.At(900, new Command.KeepAlive(3));
        var other = new ReplicaRig();
        other.Restore(log.Snapshot());
        foreach (var rig in (ReplicaRig[])[log, other])
        {
            Assert.Equal(1_900UL, rig.Replica.DueMs);
            rig.At(1_900);
            Assert.Equal((2, 5_000UL), (rig.Replica.SessionCount, rig.Replica.DueMs));
            rig.At(5_000);
            Assert.Equal((1, 60_000UL), (rig.Replica.SessionCount, rig.Replica.DueMs));
        }
        Assert.Equal(log.Snapshot(), other.Snapshot());
    }

    [Fact]
    public void A_session_lives_for_a_day_at_most()
    {
        log.At(0, new Command.UseRules(2), new Command.Open(1, ulong.MaxValue));
        Assert.Equal(86_400_000UL, log.Replica.DueMs);
    }

    [Fact]
    public void Before_rules_2_all_sessions_have_the_timeout_of_the_log()
    {
        log.At(0, new Command.UseRules(1), new Command.Open(1, 5_000));
        Assert.Equal(60_000UL, log.Replica.DueMs);
        Assert.Equal(0UL, log.Replica.Index);
    }

    // The client has used and closed the session that another copy opened. Nobody would close this one.
    [Fact]
    public void A_late_copy_of_an_opening_opens_nothing()
    {
        log.At(0, new Command.UseRules(2), new Command.Open(1, 5_000), new Command.Close(2));
        log.Apply(ReplicaRig.LateBatch(0, new Command.Open(1, 5_000)));
        Assert.Equal(0, log.Replica.SessionCount);
        log.At(0, new Command.Open(4, 5_000));
        log.Apply(ReplicaRig.LateBatch(0, new Command.Open(4, 5_000)));
        Assert.Equal(1, log.Replica.SessionCount);
    }
}
