using Akka.Actor;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class VirtualTimeTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_failure_has_the_seed_the_way_to_repeat_it_the_status_and_the_chart()
    {
        var (seed, cause) = (0, new InvalidOperationException("The color is wrong."));
        var failed = await FailureOfAsync(new VirtualTimeOptions { FirstSeed = 7 }, async () =>
        {
            seed = VirtualTime.Seed;
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
            cluster.Network.Lose<DecisionPromise>(from: "b", times: 1);
            await cluster["a"].DecideAsync("color", "blue");
            await cluster.CrashAsync("b");
            throw cause;
        });

        Assert.Same(cause, failed.InnerException);
        Assert.StartsWith(
            $"Seed {seed} failed: The color is wrong.\nTo repeat this run, run the spec with the environment variable PAXOS_SEED={seed}.\n"
                + $"  dotnet test -e PAXOS_SEED={seed}",
            failed.Message,
            StringComparison.Ordinal);
        Assert.Contains("\n\na: ", failed.Message, StringComparison.Ordinal);
        Assert.Contains("\nb: down\n", failed.Message, StringComparison.Ordinal);
        Assert.Contains("  time in s  a       b\n", failed.Message, StringComparison.Ordinal);
        Assert.Matches("│✗╌+│ +Promise.* for 'color'", failed.Message);
        Assert.Matches("│ +● +crashes", failed.Message);
    }

    [Fact]
    public async Task The_chart_keeps_the_losses_of_the_spec_and_exceptions_and_marks_the_gap()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions(), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
            cluster.Network.Lose<DecisionPromise>(from: "b", times: 1);
            await cluster["a"].DecideAsync("color", "blue");
            cluster.System("a").ActorOf(Props.Create<Escaper>(), "thrower").Tell("throw");
            for (var i = 0; i < 100; i++)
                await cluster["a"].Register<int>("n").WriteAsync(i);
            throw new InvalidOperationException();
        });

        Assert.Matches(
            "(?s)✗╌+│ +Promise.* for 'color'.*/user/thrower.*FormatException: Oops.*⋮  \\d+ lines.*write 'n' = 99", failed.Message);
    }

    [Fact]
    public async Task The_seeds_count_up_until_one_fails()
    {
        // PAXOS_SEED replaces the seeds of every spec.
        int[] expected = int.TryParse(Environment.GetEnvironmentVariable("PAXOS_SEED"), out var chosen) ? [chosen] : [5, 6, 7];
        List<int> seeds = [];

        await FailureOfAsync(new VirtualTimeOptions { FirstSeed = 5, Seeds = 10, RepeatsFailedSeed = false }, () =>
        {
            seeds.Add(VirtualTime.Seed);
            return seeds.Count < expected.Length ? Task.CompletedTask : throw new InvalidOperationException();
        });

        Assert.Equal(expected, seeds);
    }

    [Fact]
    public async Task Equal_seeds_give_equal_runs_and_other_seeds_do_not()
    {
        var (first, again, other) = (await RunAsync(1), await RunAsync(1), await RunAsync(2));

        Assert.All([first, again, other], run => Assert.Equal((null, null), (run.Failure, run.WhyNotRepeatable)));
        Assert.Equal(first, again);
        Assert.NotEqual(first.Trace, other.Trace);

        static Task<RunResult> RunAsync(int seed) => VirtualRun.RunAsync(new RunOptions(seed, Minute), FailOverAsync);
    }

    [Fact]
    public Task Tasks_stay_in_the_simulation_and_waits_take_no_real_time() => VirtualTime.RunAsync(async () =>
    {
        var thread = Environment.CurrentManagedThreadId;

        var other = await Task.Run(async () =>
        {
            await VirtualTime.DelayAsync(50 * Minute).ConfigureAwait(false);
            return Environment.CurrentManagedThreadId;
        });

        Assert.Equal((thread, 50 * Minute), (other, VirtualTime.Elapsed));
    });

    [Fact]
    public Task An_ask_can_time_out_on_a_virtual_clock() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (start, timeout) = (VirtualTime.Elapsed, TimeSpan.FromSeconds(3));

        await Assert.ThrowsAsync<TimeoutException>(() => cluster.System("a").DeadLetters.Ask("anyone?").WaitAsync(timeout, cluster.ClockOf("a")));

        Assert.Equal(timeout, VirtualTime.Elapsed - start);
    });

    [Fact]
    public async Task The_fallback_reports_a_real_delay_with_its_caller()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions { TakesPoolQueue = false }, DelayInRealTimeAsync);

        Assert.Contains("A real timer was started by code of the spec:", failed.Message, StringComparison.Ordinal);
        Assert.Matches($@"{nameof(DelayInRealTimeAsync)}.*VirtualTimeTests\.cs:line \d+", failed.Message);
    }

    [Theory]
    [InlineData("thread", "Work that was started by the actor /user/escaper of a runs on the real thread 'own'")]
    [InlineData("pool", "Work that was started by the actor /user/escaper of a runs on the real thread '.NET TP Worker'")]
    public async Task An_escape_is_reported_with_its_actor(string escape, string pattern)
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions(), () => EscapeAsync(escape));

        Assert.Matches(pattern, failed.Message);
    }

    [Fact]
    public async Task A_blocking_wait_is_reported_with_its_actor()
    {
        var options = new RunOptions(Seed: 1, Minute) { MaxBlocked = TimeSpan.FromSeconds(1) };

        var run = await VirtualRun.RunAsync(options, () => EscapeAsync("wait"));

        Assert.StartsWith(
            "The only thread of the simulation is blocked by the actor /user/escaper of a.", run.Failure?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_spec_that_does_not_end_fails_at_the_time_limit(bool hasCluster)
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions { TimeLimit = TimeSpan.FromSeconds(10) }, async () =>
        {
            if (hasCluster)
                await SimulatedCluster.StartAsync(nodes: 1);
            await new TaskCompletionSource().Task;
        });

        Assert.Contains("The spec did not end within 10 s of virtual time.", failed.Message, StringComparison.Ordinal);
        Assert.Equal(hasCluster, failed.Message.Contains("\na: ", StringComparison.Ordinal));
    }

    [Fact]
    public Task The_fallback_runs_a_cluster() => VirtualTime.RunAsync(new VirtualTimeOptions { TakesPoolQueue = false }, FailOverAsync);

    // The delay is the fault: it stands for a pool thread that has lost the CPU.
    [Fact]
    public Task The_fallback_waits_for_a_late_thread() => VirtualTime.RunAsync(new VirtualTimeOptions { TakesPoolQueue = false }, async () =>
    {
        var late = new TaskCompletionSource();
        new Thread(() =>
        {
            Thread.Sleep(200);
            late.SetResult();
        }).UnsafeStart();
        await late.Task;
    });

    [Fact]
    public async Task A_failure_in_the_fallback_says_that_the_seed_does_not_repeat_it()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions { TakesPoolQueue = false }, () => throw new InvalidOperationException());

        Assert.Contains("The time is still virtual, but a seed does not repeat its run.", failed.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("PAXOS_SEED", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outside_of_virtual_time_the_error_says_what_to_do()
    {
        Assert.False(VirtualTime.IsRunning);
        InvalidOperationException[] errors =
        [
            Assert.Throws<InvalidOperationException>(() => VirtualTime.Clock),
            Assert.Throws<InvalidOperationException>(() => VirtualTime.Random),
            await Assert.ThrowsAsync<InvalidOperationException>(() => VirtualTime.DelayAsync(Minute)),
            await Assert.ThrowsAsync<InvalidOperationException>(() => SimulatedCluster.StartAsync()),
        ];

        Assert.All(errors, error => Assert.Contains("Put the spec into VirtualTime.RunAsync", error.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Wrong_options_and_nested_runs_are_refused()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("options.Seeds", () => VirtualTime.RunAsync(seeds: 0, Nothing));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            "options.TimeLimit", () => VirtualTime.RunAsync(new VirtualTimeOptions { TimeLimit = TimeSpan.Zero }, Nothing));

        var nested = await FailureOfAsync(new VirtualTimeOptions(), () => VirtualTime.RunAsync(Nothing));
        Assert.Contains("One run cannot contain another.", nested.Message, StringComparison.Ordinal);

        static Task Nothing() => Task.CompletedTask;
    }

    private static Task<SpecFailedException> FailureOfAsync(VirtualTimeOptions options, Func<Task> spec) =>
        Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(options, spec));

    private static async Task DelayInRealTimeAsync() => await Task.Delay(Minute);

    private static async Task FailOverAsync()
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var leader = await cluster.LeaderAsync();
        await cluster[leader].Register<int>("n").WriteAsync(1);
        await cluster.LosePowerAsync(leader);
        await cluster[await cluster.LeaderAsync()].Register<int>("n").WriteAsync(2);
        cluster.Start(leader);
        await cluster.ReadyAsync();
        Assert.Equal(2, (await cluster[leader].Register<int>("n").ReadAsync())!.Value);
    }

    private static async Task EscapeAsync(string escape)
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        cluster.System("a").ActorOf(Props.Create<Escaper>(), "escaper").Tell(escape);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
    }

    public sealed class Escaper : ReceiveActor
    {
        public Escaper()
        {
            Receive<string>(escape => escape == "thread", _ => RunAndWait(work => new Thread(() => work()) { Name = "own" }.Start()));
            Receive<string>(escape => escape == "pool", _ => RunAndWait(work => ThreadPool.QueueUserWorkItem(_ => work())));
            Receive<string>(escape => escape == "wait", _ => VirtualTime.DelayAsync(Minute).Wait());
            Receive<string>(escape => escape == "throw", Throw);
        }

        private static void Throw(string message) => throw new FormatException("Oops");

        // Without the wait, the run could end before the real thread has started.
        private static void RunAndWait(Action<Action> start)
        {
            var ran = new TaskCompletionSource();
            start(ran.SetResult);
            ran.Task.Wait();
        }
    }
}
