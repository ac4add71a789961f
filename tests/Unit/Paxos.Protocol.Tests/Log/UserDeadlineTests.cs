using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

/// <summary>Which deadlines make a leader tick, and when.</summary>
public sealed class UserDeadlineTests
{
    private const ulong FarMs = 5 * 60 * 60 * 1000;

    private readonly ReplicaRig rig = new();

    public UserDeadlineTests() => rig.At(0, new Command.UseRules(LogRules.Newest));

    [Fact]
    public void Idempotency_keys_and_the_sessions_of_nodes_are_no_deadlines_of_a_user()
    {
        rig.At(1, new Command.Open(7), new Command.Keyed("once", ReplicaRig.Put("k", "v")));
        Assert.NotEqual(ulong.MaxValue, rig.Replica.DueMs);
        Assert.False(rig.Replica.HasUserDeadline);
        Assert.False(Restored().HasUserDeadline);
    }

    [Theory]
    [InlineData(5000)]
    [InlineData(60_000)]
    public void The_session_of_an_app_is_a_users_deadline_until_it_ends_even_with_the_default_timeout(ulong timeoutMs)
    {
        rig.At(1, new Command.Open(7, timeoutMs));
        Assert.True(rig.Replica.HasUserDeadline);
        Assert.True(Restored().HasUserDeadline);
        rig.At(1 + timeoutMs);
        Assert.False(rig.Replica.HasUserDeadline);
    }

    [Theory]
    [InlineData(FarMs, true)]
    [InlineData((ulong)long.MaxValue, false)]
    [InlineData(ulong.MaxValue, false)]
    public void The_largest_signed_number_means_no_deadline_too(ulong dueMs, bool hasDeadline) =>
        Assert.Equal(hasDeadline, new ReplicaRig(machine: new Waiting(dueMs)).Replica.HasUserDeadline);

    [Fact]
    public void A_leader_doubles_the_interval_of_its_ticks_up_to_a_limit()
    {
        var (clock, effects) = (new LogClock(RetryDelays.Default), new Effects());
        clock.OnDue(new Due(FarMs) { HasUserDeadline = true }, At(0), effects);
        clock.Start(logMs: 7000, passes: true, At(0), effects);
        List<ulong> ticks = [];
        for (var ms = 0UL; ms <= 5000; ms++)
        {
            if (clock.OnTimer(At(ms), effects))
                ticks.Add(clock.Stamp(At(ms)) - 7000);
        }
        Assert.Equal([50UL, 100, 200, 400, 800, 1600, 3100, 4600], ticks);
    }

    [Fact]
    public void A_batch_of_commands_replaces_a_tick_and_a_stopped_clock_wants_none()
    {
        var (clock, effects) = (new LogClock(RetryDelays.Default), new Effects());
        clock.OnDue(new Due(FarMs) { HasUserDeadline = true }, At(0), effects);
        clock.Start(logMs: 0, passes: true, At(0), effects);
        clock.Stamp(At(9000));
        Assert.False(clock.OnTimer(At(10_499), effects));
        clock.Follow(passes: false, At(10_499), effects);
        Assert.False(clock.OnTimer(At(60_000), effects));
        clock.Follow(passes: true, At(60_000), effects);
        Assert.True(clock.OnTimer(At(60_001), effects));
    }

    private static Now At(ulong ms) => new(ms, WallMs: 0);

    private Replica Restored()
    {
        var copy = new ReplicaRig();
        copy.Restore(rig.Snapshot());
        return copy.Replica;
    }

    private sealed class Waiting(ulong dueMs) : IStateMachine
    {
        public ulong DueMs => dueMs;

        public void Apply(in Context context, Value command, IOutput output) => throw new NotSupportedException();

        public Value Query(Value question) => throw new NotSupportedException();

        public ISnapshotView Freeze() => throw new NotSupportedException();

        public void Restore(Stream snapshot) => throw new NotSupportedException();
    }
}
