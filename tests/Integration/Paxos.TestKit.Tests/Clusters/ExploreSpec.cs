using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Coordination;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class ExploreSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(FaultKinds.All, 12)]
    [InlineData(FaultKinds.Pause | FaultKinds.Stop, 0.3)]
    [InlineData(FaultKinds.Crash, 0.004)]
    [Trait("Tier", "ci")]
    public Task Faults_have_the_named_kinds_overlap_at_most_in_pairs_and_end_in_time(FaultKinds kinds, double seconds) =>
        VirtualTime.RunAsync(Quiet(seeds: 3), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync();
            var end = VirtualTime.Elapsed.TotalSeconds + seconds;

            var explored = await cluster.ExploreAsync(kinds, seconds * Second, (node, n) => cluster[node].Register<int>("n").WriteAsync(n));

            var faults = explored.Faults.Select(line => Regex.Match(line, @"^(\d+\.\d{3}) s: (\w+) of [abc] for (\d+\.\d{3}) s$").Groups)
                .Select(it => (Kind: Enum.Parse<FaultKinds>(it[2].Value), From: Number(it[1]), To: Number(it[1]) + Number(it[3])))
                .ToList();
            Assert.NotEmpty(faults);
            Assert.All(faults, fault => Assert.True(kinds.HasFlag(fault.Kind) && fault.To <= end + 0.001));
            Assert.All(faults, fault => Assert.InRange(faults.Count(it => it.From <= fault.From && fault.From + 0.002 < it.To), 0, 2));
            Assert.Equal(cluster.Names, cluster.Up);

            static double Number(Group text) => double.Parse(text.Value, CultureInfo.InvariantCulture);
        });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_outcomes_of_the_load_are_true_and_calls_time_out() => VirtualTime.RunAsync(Quiet(seeds: 2), async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        VirtualTime.Require(CoveredEvent.UnknownOutcome, CoveredEvent.LeaderChange);

        var load = await cluster.ExploreAsync(
            FaultKinds.Partition | FaultKinds.Crash, 20 * Second, (node, n) => cluster[node].Register<int>($"n/{n}").WriteAsync(n));

        var stored = (await cluster["a"].Registers.RangeAsync("n/", limit: 1000)).Items.Select(item => item.Key).ToHashSet();
        Assert.Equal(Enumerable.Range(1, load.Calls.Count), load.Calls.Select(call => call.Number));
        Assert.Equal(cluster.Names, load.Succeeded.Select(call => call.Node).Distinct().Order());
        Assert.All(load.Succeeded, call => Assert.Contains($"n/{call.Number}", stored));
        Assert.All(load.Failed, call => Assert.DoesNotContain($"n/{call.Number}", stored));
        Assert.Equal(load.Calls.Count, load.Succeeded.Count + load.Failed.Count + load.Unknown.Count);
    });

    [Fact]
    public Task Each_exception_of_the_load_has_its_outcome() => VirtualTime.RunAsync(Quiet(seeds: 1), async () =>
    {
        (Exception? Error, LoadOutcome Outcome)[] table =
        [
            (null, LoadOutcome.Succeeded),
            (new NotAppliedException(NotAppliedReason.NoQuorum, ""), LoadOutcome.Failed),
            (new InvalidOperationException("", new CommandFailedException("")), LoadOutcome.Failed),
            (new OutcomeUnknownException(""), LoadOutcome.Unknown),
            (new AskTimeoutException(""), LoadOutcome.Unknown),
            (new TimeoutException(), LoadOutcome.Unknown),
            (new OperationCanceledException(), LoadOutcome.Unknown),
        ];
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);

        var load = await cluster.ExploreAsync(FaultKinds.SlowDisk, 4 * Second, (_, n) =>
            n > table.Length ? new TaskCompletionSource().Task : table[n - 1].Error is { } error ? throw error : Task.CompletedTask);

        Assert.Equal([.. table, (null, LoadOutcome.Unknown)], load.Calls.Take(table.Length + 1).Select(call => (call.Error, call.Outcome)));
    });

    [Fact]
    public Task A_refusal_after_a_write_is_no_proof_that_nothing_was_applied() => VirtualTime.RunAsync(Quiet(seeds: 1), async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);

        var load = await cluster.ExploreAsync(FaultKinds.SlowDisk, Second, async (node, n) =>
        {
            await (n % 2 == 0 ? cluster[node].Register<int>("n").WriteAsync(n) : (Task)cluster[node].Register<int>("n").ReadAsync());
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "");
        });

        Assert.Equal([LoadOutcome.Failed, LoadOutcome.Unknown], load.Calls.Take(2).Select(call => call.Outcome));
    });

    [Theory]
    [InlineData(FaultKinds.Pause)]
    [InlineData(FaultKinds.Crash)]
    public Task The_spec_may_restart_a_node_during_its_fault(FaultKinds kind) => VirtualTime.RunAsync(Quiet(seeds: 1), async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var faults = cluster.ExploreAsync(kind, 10 * Second);
        await cluster.UntilAsync(() => cluster.Machines["a"].Running?.Process.IsPaused != false, "a has its fault");

        await (kind == FaultKinds.Pause ? cluster.CrashAsync("a") : cluster.RestartAsync("a"));

        Assert.NotEmpty(await faults);
    });

    [Fact]
    public async Task Any_other_exception_of_the_load_fails_the_run()
    {
        var failed = await FailureOfAsync(Quiet(seeds: 1), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            await cluster.ExploreAsync(FaultKinds.SlowDisk, 10 * Second, (_, _) => throw new FormatException("Oops"));
        });

        Assert.IsType<FormatException>(failed.InnerException);
    }

    [Theory]
    [InlineData(5, "Warning: 5 s of random faults are too short for a call to time out, which takes 5 s. Explore for at least 10 s.")]
    [InlineData(10, "Warning: 10 s of random faults are too short for a lock to expire, which takes 15 s. Explore for at least 30 s.")]
    [InlineData(20, "Seeds passed: 1. Random faults: ")]
    public async Task A_duration_that_is_too_short_gets_a_warning(int seconds, string lastLine)
    {
        List<string> lines = [];
        await VirtualTime.RunAsync(new VirtualTimeOptions { Output = lines.Add }, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            await cluster["a"].Lock("report").AcquireAsync();
            await cluster.ExploreAsync(FaultKinds.Pause, seconds * Second);
        });

        Assert.StartsWith(lastLine, lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_passed_spec_counts_what_has_happened_and_nothing_else()
    {
        List<string> lines = [];
        await VirtualTime.RunAsync(new VirtualTimeOptions { Output = lines.Add }, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync();
            await VirtualTime.DelayAsync(60 * Second);
            var leader = await cluster.LeaderAsync();
            await cluster[leader].Lock("lost").AcquireAsync();
            await cluster[leader].Register<int>("n").WriteAsync(0);
            Assert.All(Enum.GetValues<CoveredEvent>(), what => Assert.Equal(0, VirtualTime.CountOf(what)));
            cluster.Network.Isolate(leader);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster[leader].Register<int>("n").WriteAsync(1));
            await VirtualTime.DelayAsync(15 * Second);
            cluster.Network.Heal();
            await (await cluster.RestartAsync(leader)).Lock("kept").AcquireAsync();
        });

        Assert.Matches("^Seeds passed: 1. Random faults: 0, leader changes: [1-9], ", lines[^1]);
        Assert.EndsWith("unknown outcomes: 1, expired locks: 1, restarts: 1.", lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_required_event_must_happen_in_one_of_the_seeds()
    {
        Task SpecAsync(int seeds) => VirtualTime.RunAsync(seeds, async () =>
        {
            VirtualTime.Require(CoveredEvent.Restart);
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            if (VirtualTime.Seed == 2)
                await cluster.RestartAsync("a");
        });

        await SpecAsync(seeds: 3);
        if (Environment.GetEnvironmentVariable("PAXOS_SEED") is null)
        {
            var failed = await Assert.ThrowsAsync<SpecFailedException>(() => SpecAsync(seeds: 1));
            Assert.StartsWith("The spec requires Restart, which none of its runs had.", failed.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_listed_faults_repeat_the_run_that_drew_them_step_by_step()
    {
        HashSet<Moment> moments = [];
        for (var seed = 1; seed <= 3; seed++)
        {
            var (drawn, options) = (new SpecRun(), new RunOptions(seed, 600 * Second));
            await drawn.RunAsync(options, SpecAsync);
            var given = new SpecRun { Given = RandomFault.Parse(RandomFault.Format(drawn.Faults)) };
            await given.RunAsync(options, SpecAsync);

            Assert.Equal(drawn.Faults, given.Faults);
            Assert.Equal((null, drawn.Result.Trace), (given.Result.Failure, given.Result.Trace));
            moments.UnionWith(drawn.Faults.Select(fault => fault.Moment));
        }
        Assert.InRange(moments.Count, 3, int.MaxValue);

        static async Task SpecAsync()
        {
            await using var cluster = await SimulatedCluster.StartAsync();
            await cluster.ExploreAsync(FaultKinds.All, 10 * Second, async (node, n) =>
                await cluster[node].DecideAsync($"d/{n}", $"read {await cluster[node].Register<int>("n").ReadAsync()}"));
        }
    }

    [Theory]
    [InlineData("Pause")]
    [InlineData("All:a:1:1:Both:AnyTime:a:0")]
    [InlineData("8:a:1:1:Both:AnyTime:a:0")]
    [InlineData("Pause:a:-1:1:Both:AnyTime:a:0")]
    [InlineData("Pause:a:1:1:Both:AnyTime:a:0+")]
    public void Malformed_faults_are_refused(string text) => Assert.Null(RandomFault.Parse(text));

    [Theory]
    [InlineData("Crash", "BeforeAnswer", false, true)]
    [InlineData("Partition", "CallSent", false, true)]
    [InlineData("Partition", "CallSent", false, false)]
    [InlineData("Partition", "CallSent", true, true)]
    [InlineData("Partition", "CallSent", true, false)]
    [Trait("Tier", "ci")]
    public async Task A_fault_at_a_call_takes_its_answer_but_not_its_effect(string kind, string moment, bool isOnApp, bool isDecision)
    {
        var caller = isOnApp ? "app" : "b";
        var run = new SpecRun { Given = RandomFault.Parse($"{kind}:{caller}:5:8:Inbound:{moment}:{caller}:0") };
        await run.RunAsync(new RunOptions(Seed: 1, 600 * Second), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync();
            var paxos = isOnApp ? cluster.StartApp() : (Paxos.Actors.IPaxos)cluster["b"];
            await paxos.Register<int>("warm").WriteAsync(0);
            var faults = cluster.ExploreAsync(FaultKinds.All, 20 * Second);
            await VirtualTime.DelayAsync((6.5 * Second) - VirtualTime.Elapsed);

            await Assert.ThrowsAsync<OutcomeUnknownException>(
                () => isDecision ? paxos.DecideAsync("x", "1") : paxos.Register<string>("x").WriteAsync("1"));

            Assert.Single(await faults);
            var other = cluster["a"];
            Assert.Equal("1", isDecision ? await other.ReadDecisionAsync("x") : (await other.Register<string>("x").ReadAsync())?.Value);
        });

        Assert.Null(run.Result.Failure);
    }

    [Fact]
    public async Task The_report_has_the_calls_of_methods_and_of_messages_once()
    {
        var failed = await FailureOfAsync(Quiet(seeds: 1), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
            await cluster["a"].DecideAsync("color", "blue");
            await cluster["b"].Decisions.Ask<Decision.Response>(new Decision.Decide("color", "red"));
            var (one, other) = (cluster.StartApp().Register<int>("n"), cluster["b"].Register<int>("n"));
            await one.ReadAsync();
            await other.WriteAsync(1);
            await one.WriteAsync(2);
            throw new InvalidOperationException();
        });

        var texts = Regex.Matches(failed.Message, @"(?m)^ +\d+\.\d{4}[ │●]+(.*→.*)$").Select(line => line.Groups[1].Value);
        Assert.Matches(
            @"^decide 'color' = blue → blue\|decide 'color' = red → blue\|read 'n' → nothing\|write 'n' = 1 → version (\d+)\|"
            + @"write 'n' = 2 → version \d+\. This overwrites version \1, but app has last read version 0$",
            string.Join('|', texts));
        Assert.DoesNotContain("Accept", failed.Message, StringComparison.Ordinal);
    }

    private static VirtualTimeOptions Quiet(int seeds) => new() { Seeds = seeds, Output = _ => { }, RepeatsFailedSeed = false };

    private static Task<SpecFailedException> FailureOfAsync(VirtualTimeOptions options, Func<Task> spec) =>
        Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(options, spec));
}
