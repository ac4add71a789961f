using System.Text.RegularExpressions;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class FailureReportTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly bool HasChosenSeed = Environment.GetEnvironmentVariable("PAXOS_SEED") is not null;

    [Fact]
    public async Task A_failure_is_shrunk_to_its_one_fault_and_the_printed_value_repeats_it()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions(), FailAfterARestartAsync);
        if (HasChosenSeed)
            return;

        Assert.Matches("The same failure needs 1 of the ([2-9]|\\d\\d) random faults", failed.Message);
        Assert.Single(Regex.Matches(failed.Message, @" s: Crash of a for 0\.[0-7]"));
        var test = $"{nameof(FailureReportTests)}.{nameof(A_failure_is_shrunk_to_its_one_fault_and_the_printed_value_repeats_it)}";
        var command = Regex.Match(failed.Message, $@"PAXOS_SEED=1 PAXOS_FAULTS=([\w:.+]+) dotnet test --filter {test}\n");
        var again = new SpecRun { Given = RandomFault.Parse(command.Groups[1].Value) };
        await again.RunAsync(new RunOptions(Seed: 1, 600 * Second), FailAfterARestartAsync);
        Assert.EndsWith(again.Result.Report.TrimEnd(), failed.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 2, 4)]
    public async Task The_options_limit_the_runs(bool repeats, int maxShrinkRuns, int expected)
    {
        var runs = 0;

        await FailureOfAsync(new VirtualTimeOptions { RepeatsFailedSeed = repeats, MaxShrinkRuns = maxShrinkRuns }, () =>
        {
            runs++;
            return FailAfterARestartAsync();
        });

        Assert.Equal(HasChosenSeed ? Math.Min(expected, 2) : expected, runs);
    }

    [Theory]
    [InlineData(false, 24, 1)]
    [InlineData(true, 0, 2)]
    [Trait("Tier", "ci")]
    public Task The_options_limit_the_runs_in_more_cases(bool repeats, int maxShrinkRuns, int expected) =>
        The_options_limit_the_runs(repeats, maxShrinkRuns, expected);

    [Fact]
    public async Task Another_failure_is_not_taken_for_the_same()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions(), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            var faults = await cluster.ExploreAsync(FaultKinds.Pause, 5 * Second);
            throw new InvalidOperationException(faults.Count == 0 ? "Nothing has happened." : $"Paid {faults.Count} times.");
        });

        Assert.DoesNotContain("Nothing has happened.", failed.Message, StringComparison.Ordinal);
        Assert.Equal(!HasChosenSeed, failed.Message.Contains("Its message: Paid 1 times.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rare_log_lines_and_the_calls_that_the_failure_names_survive_a_long_run()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions { RepeatsFailedSeed = false }, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            for (var order = 0; order < 200; order++)
            {
                await cluster["a"].Register<int>($"orders/{order}").WriteAsync(17);
                Logging.GetLogger(cluster.System("a"), typeof(Piper)).Info(order == 90 ? "retries the payment" : $"ships parcel {order}");
            }
            await (await cluster.RestartAsync("a")).ReadyAsync();
            throw new InvalidOperationException("The order 50 was paid twice.");
        });

        Assert.Matches("(?s)write 'orders/50' = 17 → version.*lines are left out.*retries the payment.*crashes", failed.Message);
        Assert.InRange(failed.Message.Count(character => character == '\n'), 10, 40);
    }

    [Fact]
    public async Task An_escape_to_a_real_thread_names_its_line()
    {
        var failed = await FailureOfAsync(new VirtualTimeOptions(), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            cluster.System("a").ActorOf(Props.Create<Piper>()).Tell("go");
            await VirtualTime.DelayAsync(Second);
        });

        Assert.Contains("Channel.CreateUnbounded<string>()", LineNamed(failed, "Channel.CreateUnbounded"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_that_does_not_repeat_names_the_line_with_the_real_clock()
    {
        var runs = 0;
        var failed = await FailureOfAsync(new VirtualTimeOptions(), async () =>
        {
            await VirtualTime.DelayAsync(++runs * Second);
            throw new InvalidOperationException($"Too late at {DateTime.UtcNow}.");
        });

        Assert.Contains("Too late at", LineNamed(failed, "DateTime.UtcNow"), StringComparison.Ordinal);
    }

    private static string LineNamed(Exception failure, string call)
    {
        var found = Assert.Single(Regex.Matches(failure.Message, $@"{call} in (.+):line (\d+)"));
        return File.ReadAllLines(found.Groups[1].Value)[int.Parse(found.Groups[2].Value, provider: null) - 1];
    }

    private static async Task FailAfterARestartAsync()
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster.ExploreAsync(FaultKinds.Crash, 10 * Second);
        Assert.Equal(0, VirtualTime.CountOf(CoveredEvent.Restart));
    }

    private static Task<SpecFailedException> FailureOfAsync(VirtualTimeOptions options, Func<Task> spec) =>
        Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(options, spec));

    private sealed class Piper : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var channel = Channel.CreateUnbounded<string>();
            var read = channel.Reader.ReadAsync().AsTask();
            var ran = new TaskCompletionSource();
            // Before the write, because the continuation of a completed read would run on this thread.
            read.ContinueWith(_ => ran.SetResult(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            channel.Writer.TryWrite("x");
            // Without the wait, the run could end before the real thread has started.
            ran.Task.Wait();
        }
    }
}
