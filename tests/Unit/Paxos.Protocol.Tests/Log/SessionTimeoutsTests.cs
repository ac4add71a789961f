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
    public void Sessions_with_many_timeouts_end_in_the_order_of_their_deadlines()
    {
        var timeouts = Enumerable.Range(1, 50).Select(number => (ulong)(number * 37 % 53) * 100).ToList();
        log.At(0, [new Command.UseRules(13), .. timeouts.Select(timeout => new Command.Open(timeout, timeout))]);
        var renewed = Enumerable.Range(0, 50).Where(index => index % 3 == 0).ToList();
        log.At(50, new Command.KeepAllAlive(new([.. renewed.Select(index => (ulong)index + 2)]), 1));
        foreach (var deadline in timeouts.Select((timeout, index) => timeout + (index % 3 == 0 ? 50UL : 0)).Order())
        {
            Assert.Equal(deadline, log.Replica.DueMs);
            log.At(deadline);
        }
        Assert.Equal((0, ulong.MaxValue), (log.Replica.SessionCount, log.Replica.DueMs));
    }

    [Fact]
    public void A_joint_renewal_names_the_sessions_that_have_ended_and_renews_the_others()
    {
        log.At(0, new Command.UseRules(13), new Command.Open(1, 1_000), new Command.Open(2, 500), new Command.Open(3, 1_000));
        var (renewal, effects) = (new Command.KeepAllAlive(new([2, 3, 4, 99]), 1), new Effects());
        log.Replica.Apply(2, ReplicaRig.Batch(900, renewal), effects);
        var completed = Assert.Single(effects.OfType<Completed>());
        Assert.Equal(CommandId.Of(renewal), completed.Id);
        Assert.Equal(new RenewalResult(new([3, 99])), RenewalResult.Decode(completed.Result.Value));
        Assert.Equal((2, 1_900UL), (log.Replica.SessionCount, log.Replica.DueMs));
    }

    [Theory]
    [InlineData(12, 2)]
    [InlineData(13, RenewalResult.MaxSessions + 1)]
    public void A_joint_renewal_is_ignored_under_older_rules_or_if_it_is_too_long(ulong rules, int count)
    {
        log.At(0, new Command.UseRules(rules), new Command.Open(1, 1_000));
        Assert.Empty(log.At(900, new Command.KeepAllAlive(new([.. Enumerable.Repeat(2UL, count)]), 1)));
        Assert.Equal(1_000UL, log.Replica.DueMs);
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
