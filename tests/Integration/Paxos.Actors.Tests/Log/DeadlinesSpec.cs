using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Deadlines in a group to which nobody writes. All times are virtual.</summary>
public sealed class DeadlinesSpec
{
    private const string Key = "ttl";

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan MaxLoss = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine(Alarm.Name, () => new Alarm());

    public enum Change
    {
        Crash,
        Pause,
        RestartOfAll,
    }

    [Theory]
    [InlineData("paxos", Change.Crash)]
    [InlineData("paxos", Change.RestartOfAll)]
    [InlineData("raft", Change.Pause)]
    [InlineData("raft", Change.RestartOfAll)]
    [Trait("Tier", "ci")]
    public Task A_failover_delays_a_time_to_live_by_at_most_two_seconds_and_the_election(string protocol, Change change) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await StartAsync(protocol);
            var began = VirtualTime.Elapsed;
            await cluster["a"].Registers.WriteAsync(Key, new byte[1], ttl: Lifetime);
            await ChangeLeadersAsync(cluster, "default", change, began, () => HasKeyAsync(cluster));
        });

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task The_session_of_a_dead_app_ends_while_leaders_change(string protocol) => VirtualTime.RunAsync(async () =>
    {
        // The app asks for the timeout that the nodes' own sessions have, and each restart restores it from a snapshot.
        await using var cluster = await StartAsync(protocol, "paxos.log.session-timeout = 8s\npaxos.log.snapshot-every-slots = 2", Setup);
        var began = VirtualTime.Elapsed;
        var session = await cluster.StartApp().StateMachine<int, int>(Alarm.Name).OpenSessionAsync(Lifetime);
        await session.ApplyAsync(Alarm.UntilSessionEnds);
        await cluster.CrashAsync("app");
        await ChangeLeadersAsync(cluster, Alarm.Name, Change.RestartOfAll, began, () => IsSetAsync(cluster));
    });

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task A_state_machines_deadline_comes_although_no_leader_lasts_for_a_second(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol, setup: Setup);
        var began = VirtualTime.Elapsed;
        await cluster["a"].StateMachine<int, int>(Alarm.Name).ApplyAsync(2000);
        var failovers = 0;
        for (; await IsSetAsync(cluster); failovers++)
        {
            // A leader loses at most half of its term.
            Assert.True(failovers <= 10, "the deadline does not come");
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(450));
            await ChangeLeaderAsync(cluster, Alarm.Name, Change.RestartOfAll);
        }
        Assert.True(failovers > 1 && VirtualTime.Elapsed - began >= TimeSpan.FromSeconds(2));
    });

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public Task A_handover_loses_no_more_than_its_election(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol);
        var (began, lifetime) = (VirtualTime.Elapsed, TimeSpan.FromSeconds(1));
        await cluster["a"].Registers.WriteAsync(Key, new byte[1], ttl: lifetime);
        var term = TimeSpan.FromMilliseconds(30);
        var handovers = 0;
        for (; await HasKeyAsync(cluster); handovers++)
        {
            Assert.True(handovers * term <= lifetime + (2 * term), "the key has outlived the terms of its leaders");
            await VirtualTime.DelayAsync(term);
            var next = cluster.Others(await cluster.LeaderAsync())[0];
            await cluster[next].Members.TransferLeadershipAsync(next);
        }
        Assert.True(handovers > 2 && VirtualTime.Elapsed - began >= lifetime, $"{handovers} handovers");
    });

    [Theory]
    [InlineData("paxos")]
    public Task Only_a_users_deadline_makes_an_idle_group_write(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(protocol);
        await cluster["a"].Registers.WriteAsync("plain", new byte[1]);
        await cluster["b"].Registers.WriteAsync("keyed", new byte[1], idempotencyKey: "once");
        Assert.Equal(0UL, await SlotsWithinAsync(TimeSpan.FromSeconds(4)));

        await cluster["a"].Registers.WriteAsync(Key, new byte[1], ttl: TimeSpan.FromHours(5));
        Assert.Equal(4UL, await SlotsWithinAsync(TimeSpan.FromSeconds(6.5)));

        await cluster["a"].Registers.DeleteAsync(Key);
        Assert.Equal(0UL, await SlotsWithinAsync(TimeSpan.FromSeconds(4)));

        async Task<ulong> SlotsWithinAsync(TimeSpan time)
        {
            await cluster.AllAppliedAsync();
            var before = cluster["a"].Status.Groups[0].Applied;
            await VirtualTime.DelayAsync(time);
            return cluster["a"].Status.Groups[0].Applied - before;
        }
    });

    [Theory]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task Only_a_users_deadline_makes_an_idle_group_write_in_more_cases(string protocol) =>
        Only_a_users_deadline_makes_an_idle_group_write(protocol);

    private static Task<SimulatedCluster> StartAsync(string protocol, string settings = "", PaxosSetup? setup = null) =>
        Simulated.StartAsync($"paxos.protocol = {protocol}\npaxos.election.spread-leaders = off\n{settings}", setup: setup);

    private static async Task<bool> HasKeyAsync(SimulatedCluster cluster) =>
        await cluster["a"].Registers.ReadAsync(Key, Consistency.Local) is not null;

    private static Task<bool> IsSetAsync(SimulatedCluster cluster) =>
        cluster["a"].StateMachine<int, int>(Alarm.Name).QueryAsync((Alarm alarm) => alarm.IsSet);

    // Each leader lasts for half of the lifetime, and the wall clocks jump to and fro.
    private static async Task ChangeLeadersAsync(
        SimulatedCluster cluster, string group, Change change, TimeSpan began, Func<Task<bool>> isPending)
    {
        var (latest, ledSince, failovers) = (VirtualTime.Elapsed + Lifetime + LookEvery, VirtualTime.Elapsed, 0);
        while (await isPending())
        {
            Assert.True(VirtualTime.Elapsed <= latest, $"the deadline has not come after {failovers} failovers");
            await VirtualTime.DelayAsync(LookEvery);
            if (VirtualTime.Elapsed - ledSince < Lifetime / 2)
                continue;
            var failed = VirtualTime.Elapsed;
            foreach (var node in cluster.Names)
                cluster.ShiftWallClock(node, TimeSpan.FromHours(failovers % 2 == 0 ? 1 : -1));
            await ChangeLeaderAsync(cluster, group, change);
            (latest, ledSince, failovers) = (latest + MaxLoss + (VirtualTime.Elapsed - failed), VirtualTime.Elapsed, failovers + 1);
        }
        Assert.True(failovers > 0 && VirtualTime.Elapsed - began >= Lifetime, "the deadline has come early");
    }

    private static async Task ChangeLeaderAsync(SimulatedCluster cluster, string group, Change change)
    {
        var leader = await cluster.LeaderAsync(group: group);
        switch (change)
        {
            case Change.Crash:
                await cluster.CrashAsync(leader);
                await cluster.LeaderAsync(except: leader, group);
                cluster.Start(leader);
                break;
            case Change.Pause:
                cluster.Pause(leader);
                await cluster.LeaderAsync(except: leader, group);
                cluster.Resume(leader);
                break;
            default:
                await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
                foreach (var node in cluster.Names)
                    cluster.Start(node);
                break;
        }
        await cluster.ReadyAsync();
    }

    /// <summary>A command sets the alarm for that many milliseconds, or until the caller's session ends.</summary>
    private sealed class Alarm : StateMachine<int, int>
    {
        public const string Name = "alarm";
        public const int UntilSessionEnds = 0;

        private ulong dueMs = ulong.MaxValue;
        private ulong holder;

        public override ulong DueMs => dueMs;

        public bool IsSet => dueMs != ulong.MaxValue || holder != 0;

        public override int Apply(int command, in Context context)
        {
            if (command == UntilSessionEnds)
                holder = context.Session;
            else
                dueMs = context.TimeMs + (ulong)command;
            return command;
        }

        public override void OnTime(in Context context) => dueMs = ulong.MaxValue;

        public override void OnSessionClosed(ulong session, in Context context) => holder = holder == session ? 0 : holder;

        public override Action<Stream> Freeze()
        {
            byte[] frozen = [.. BitConverter.GetBytes(dueMs), .. BitConverter.GetBytes(holder)];
            return stream => stream.Write(frozen);
        }

        public override void Restore(Stream snapshot)
        {
            var frozen = new byte[2 * sizeof(ulong)];
            snapshot.ReadExactly(frozen);
            (dueMs, holder) = (BitConverter.ToUInt64(frozen), BitConverter.ToUInt64(frozen, sizeof(ulong)));
        }
    }
}
