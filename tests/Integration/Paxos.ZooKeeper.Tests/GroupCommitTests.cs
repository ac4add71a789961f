using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper.Tests;

public sealed class GroupCommitTests
{
    private const int MinWrites = 4;
    private const int MaxDelayMs = 10;

    private readonly PriorityQueue<Action, long> timers = new();
    private long nowMs = 1000;
    private int logged;

    [Fact]
    public void After_many_replies_the_writes_go_to_the_log_when_the_last_one_has_come()
    {
        var group = AfterReplies(MinWrites);
        Write(group, MinWrites - 1);
        Assert.Equal(0, logged);
        Write(group, 1);
        Assert.Equal(MinWrites, logged);
    }

    [Theory]
    [InlineData(MinWrites - 1, MinWrites)]
    [InlineData(1000, 0)]
    public void No_write_waits_after_few_replies_or_if_the_setting_is_0(int replies, int minWrites)
    {
        Write(AfterReplies(replies, minWrites), 1);
        Assert.Equal(1, logged);
    }

    [Fact]
    public void No_write_waits_for_a_client_that_has_gone_on_with_a_read()
    {
        var group = AfterReplies(MinWrites);
        Write(group, MinWrites - 1);
        group.OnRead();
        Assert.Equal(MinWrites - 1, logged);
    }

    [Fact]
    public void No_write_waits_because_of_old_replies()
    {
        var group = AfterReplies(100);
        Advance(MaxDelayMs);
        Write(group, 1);
        Assert.Equal(1, logged);
    }

    [Theory]
    [InlineData(2, 4)]
    [InlineData(1000, MaxDelayMs)]
    public void If_the_others_do_not_come_a_write_waits_for_twice_the_latency_up_to_the_limit(int latencyMs, int waitMs)
    {
        var group = AfterReplies(100, latencyMs: latencyMs);
        Write(group, 1);
        Advance(waitMs - 1);
        // Later replies do not prolong the wait.
        group.OnReplied();
        Assert.Equal(0, logged);
        Advance(2);
        Assert.Equal(1, logged);

        group.OnReplied();
        Write(group, 1);
        Assert.Equal(2, logged);
    }

    [Fact]
    public void A_group_that_begins_while_the_timer_of_the_last_one_runs_has_its_own_deadline()
    {
        var group = AfterReplies(MinWrites);
        Write(group, MinWrites);
        Advance(MaxDelayMs / 2);
        for (var i = 0; i < MinWrites; i++)
            group.OnReplied();
        Write(group, 1);
        Advance(MaxDelayMs - 1);
        Assert.Equal(MinWrites, logged);
        Advance(2);
        Assert.Equal(MinWrites + 1, logged);
    }

    private GroupCommit AfterReplies(int replies, int minWrites = MinWrites, int latencyMs = MaxDelayMs)
    {
        var time = new VirtualTime(() => nowMs, (delay, fire) => timers.Enqueue(fire, nowMs + (long)delay.TotalMilliseconds));
        var group = new GroupCommit(minWrites, TimeSpan.FromMilliseconds(MaxDelayMs), new Lock(), time);
        for (var i = 0; i < 100; i++)
            group.OnLogged(TimeSpan.FromMilliseconds(latencyMs));
        for (var i = 0; i < replies; i++)
            group.OnReplied();
        return group;
    }

    private void Write(GroupCommit group, int count)
    {
        group.Add(() => logged += count);
        group.OnWrites(count);
    }

    private void Advance(int ms)
    {
        // With xunit's context, the code that awaits a timer would continue on another thread.
        SynchronizationContext.SetSynchronizationContext(null);
        nowMs += ms;
        while (timers.TryPeek(out _, out var dueMs) && dueMs <= nowMs)
            timers.Dequeue()();
    }
}
