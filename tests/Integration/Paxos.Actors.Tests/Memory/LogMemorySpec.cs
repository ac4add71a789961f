using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Memory;

public sealed class LogMemorySpec
{
    private const string Small = "paxos.memory-bytes = 8MiB\npaxos.election.spread-leaders = off\n";
    private const int ValueBytes = 8 * 1024;

    private static readonly MemoryBudget Budget = new(8 * 1024 * 1024);

    // In values.
    private static readonly int Limit = (int)(Budget.Of(MemoryShare.Logs) / ValueBytes);

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task The_logs_of_many_groups_stay_within_one_limit(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Small}{protocol}\npaxos.registers.groups = 8", nodes: 1);
        for (var i = 0; i < 4 * Limit; i++)
        {
            await cluster["a"].Registers.WriteAsync($"key-{i % 32}", new byte[ValueBytes]);
            // The first slots of each group are small.
            Assert.InRange(SlotsOn(cluster["a"]), 0, Limit + (8 * 3));
        }
        await (await cluster.RestartAsync("a")).ReadyAsync();
        Assert.Equal(32, (await cluster["a"].Registers.RangeAsync("")).Items.Count);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task Writes_wait_while_the_leader_writes_a_slow_snapshot(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Small + protocol, nodes: 1);
        cluster.DiskOf("a").DelaySnapshots(TimeSpan.FromSeconds(2));
        var longest = 0;
        for (var i = 0; i < 3 * Limit; i++)
        {
            await cluster["a"].Registers.WriteAsync("key", new byte[ValueBytes]);
            longest = Math.Max(longest, SlotsOn(cluster["a"]));
        }
        Assert.InRange(longest, Limit - 3, Limit + 3);
        Assert.Single(cluster.LogOf("a"), line => $"{line.Message}".Contains("writes wait for a snapshot", StringComparison.Ordinal));
    });

    [Fact]
    public Task Writes_are_refused_while_snapshots_fail_and_go_on_afterwards() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Small, nodes: 1);
        await using var session = await cluster["a"].Registers.OpenSessionAsync(TimeSpan.FromSeconds(10));
        await cluster["a"].Registers.PutAsync("owned", new byte[1], new() { Session = session.Id });
        cluster.DiskOf("a").FailSyncs(file: ".snapshot");
        var refusal = await Assert.ThrowsAsync<NotAppliedException>(async () =>
        {
            for (var i = 0; i < 2 * Limit; i++)
                await cluster["a"].Registers.WriteAsync("key", new byte[ValueBytes]);
        });
        Assert.Equal(NotAppliedReason.Overloaded, refusal.Reason);
        Assert.NotEqual(0, cluster.DiskOf("a").Failures);
        // No renewal gets through, so the log's time must stand still.
        await Task.Delay(TimeSpan.FromSeconds(20), VirtualTime.Clock);
        Assert.NotNull(await cluster["a"].Registers.ReadAsync("owned"));
        cluster.DiskOf("a").Heal();
        await Eventually.SucceedsAsync(() => cluster["a"].Registers.WriteAsync("key", new byte[ValueBytes]));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_leader_whose_snapshots_fail_hands_over_before_a_write_is_refused(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Small + protocol);
        var sick = await cluster.LeaderAsync();
        cluster.DiskOf(sick).FailSyncs(file: ".snapshot");
        for (var i = 0; i < 2 * Limit; i++)
            await cluster[cluster.Others(sick)[0]].Registers.WriteAsync("key", new byte[ValueBytes]);
        Assert.NotEqual(0, cluster.DiskOf(sick).Failures);
        Assert.Single(cluster.LogOf(sick), line => $"{line.Message}".Contains("still wait for its snapshot", StringComparison.Ordinal));
        Assert.Contains("because its snapshots fail", cluster[sick].Status.Missing, StringComparison.Ordinal);
        cluster.DiskOf(sick).Heal();
        await cluster.ReadyAsync();
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_follower_with_slow_snapshots_falls_behind_and_catches_up(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Small + protocol);
        var leader = await cluster.LeaderAsync();
        var slow = cluster.Others(leader)[0];
        cluster.DiskOf(slow).DelaySnapshots(TimeSpan.FromSeconds(10));
        for (var i = 0; i < 3 * Limit; i++)
        {
            await cluster[leader].Registers.WriteAsync("key", new byte[ValueBytes]);
            // A copied snapshot skips slots that were never in this log. The log is trimmed a moment later.
            Assert.InRange((int)Group().Applied - Math.Max((int)Group().Trimmed, CopiedSlot()), 0, Limit + 10);
        }
        await cluster.AllAppliedAsync();
        Assert.NotEqual(0, CopiedSlot());
        await cluster.UntilAsync(() => (int)Group().Trimmed >= CopiedSlot(), "the log is trimmed up to the copied snapshot");

        GroupStatus Group() => Assert.Single(cluster[slow].Status.Groups);

        int CopiedSlot() => cluster.LogOf(slow)
            .Select(line => Regex.Match($"{line.Message}", @"another node's snapshot of slot (\d+)"))
            .Where(match => match.Success)
            .Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))
            .LastOrDefault();
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_replay_passes_its_results_on_before_it_makes_more(string protocol) => VirtualTime.RunAsync(async () =>
    {
        const int Commands = 40;
        var backlogs = new List<long>();
        PaxosExtension? restarted = null;
        var setup = PaxosSetup.Empty.WithMachine("echo", () => new Echo(() => backlogs.Add(restarted?.Memory.Output.Bytes ?? 0)));
        await using var cluster = await Simulated.StartAsync(Small + protocol, nodes: 1, setup);
        for (var i = 0; i < Commands; i++)
            await cluster["a"].StateMachine<int, string>("echo").ApplyAsync(30_000);
        backlogs.Clear();

        await cluster.CrashAsync("a");
        await (restarted = cluster.Start("a")).ReadyAsync();
        await restarted.StateMachine<int, string>("echo").ApplyAsync(1);

        Assert.Equal(Commands + 1, backlogs.Count);
        Assert.All(backlogs, bytes => Assert.InRange(bytes, 0, Budget.Of(MemoryShare.Output)));
        Assert.Equal(0, restarted.Memory.Output.Bytes);
    });

    [Fact]
    public Task All_replicas_keep_as_many_results_of_keys_as_the_smallest_voter_can_hold() => VirtualTime.RunAsync(async () =>
    {
        // The keys of the group "users" have a small share, which few commands exceed.
        await using var cluster = Simulated.Create(
            "paxos.election.spread-leaders = off", setup: PaxosSetup.Empty.WithMachine("users", () => new Echo(() => { })));
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c", Small);
        await cluster.ReadyAsync();
        await cluster.CrashAsync("c");
        await cluster.LeaderAsync(except: "c", group: "users");
        for (var i = 0; i < 10; i++)
            await cluster["a"].StateMachine<int, string>("users").ApplyAsync(10_000, idempotencyKey: $"{i}");
        await cluster.Start("c", Small).ReadyAsync();
        await cluster.AllAppliedAsync();
        foreach (var node in cluster.Names)
        {
            await Assert.ThrowsAsync<Exceptions.OutcomeUnknownException>(
                () => cluster[node].StateMachine<int, string>("users").ApplyAsync(10_000, idempotencyKey: "0"));
        }
    });

    [Fact]
    public Task A_running_node_tells_a_default_from_an_equal_setting() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-buffer-bytes = 1073741824", nodes: 1);
        Assert.Null(cluster["a"].Settings.Buffers.Watches.Pool);
        Assert.NotNull(cluster["a"].Settings.Buffers.Replies.Pool);
    });

    private static int SlotsOn(PaxosExtension node) => node.Status.Groups.Sum(group => (int)group.Applied - (int)group.Trimmed);

    private sealed class Echo(Action onApply) : StateMachine<int, string>
    {
        public override string Apply(int command, in Context context)
        {
            onApply();
            return new string('e', command);
        }

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) { }
    }
}
