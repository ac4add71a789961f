using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Runs a spec in virtual time. All actors, tasks and timers of the spec and of its <see cref="SimulatedCluster"/> share one thread, and a
/// seed decides their order. So a wait takes no real time, and the same seed gives the same run.
/// </summary>
/// <remarks>
/// The environment variable PAXOS_SEED runs every spec with this one seed. PAXOS_TRACE=1 prints every event. A run fails if its code starts
/// a real thread, or blocks. A seed that fails runs again, to find out whether it repeats its run.
/// </remarks>
/// <example><code>
/// [Fact]
/// public Task A_new_leader_follows() => VirtualTime.RunAsync(seeds: 100, async () =>
/// {
///     await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
///     await cluster.CrashAsync(await cluster.LeaderAsync());
///     await cluster.LeaderAsync();
/// });
/// </code></example>
public static class VirtualTime
{
    private const string SeedVariable = "PAXOS_SEED";

    private static int hasWarned;

    /// <summary>True if the calling code belongs to a spec that <see cref="RunAsync(Func{Task})"/> runs.</summary>
    public static bool IsRunning => VirtualRun.Current is not null;

    /// <summary>The clock of the spec, for <c>Task.Delay</c>, <c>WaitAsync</c> and <c>CancellationTokenSource</c>. It never drifts or pauses.</summary>
    /// <exception cref="InvalidOperationException">The caller does not run in virtual time.</exception>
    public static TimeProvider Clock => Run.Loop.Outside.Clock;

    /// <summary>Random numbers that depend only on the seed.</summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    public static Random Random => Run.Loop.Outside.Random;

    /// <inheritdoc cref="Clock" path="/exception"/>
    public static int Seed => Run.Seed;

    /// <summary>The virtual time since the run began.</summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    public static TimeSpan Elapsed => Run.Loop.Now;

    internal static VirtualRun Run => VirtualRun.Current
        ?? throw new InvalidOperationException("This needs virtual time. Put the spec into VirtualTime.RunAsync(async () => { ... }).");

    /// <summary>Lets virtual time pass.</summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    public static Task DelayAsync(TimeSpan delay, CancellationToken ct = default) => Task.Delay(delay, Clock, ct);

    /// <summary>Runs the spec with the seed 1.</summary>
    /// <exception cref="SpecFailedException">The spec has failed. The message has the seed, the nodes' status and the last messages.</exception>
    public static Task RunAsync(Func<Task> spec) => RunAsync(new VirtualTimeOptions(), spec);

    /// <summary>Runs the spec with the seeds 1 to <paramref name="seeds"/>, one after the other, until it fails.</summary>
    /// <inheritdoc cref="RunAsync(Func{Task})" path="/exception"/>
    public static Task RunAsync(int seeds, Func<Task> spec) => RunAsync(new VirtualTimeOptions { Seeds = seeds }, spec);

    /// <summary>Runs the spec with each seed, one after the other, until it fails.</summary>
    /// <inheritdoc cref="RunAsync(Func{Task})" path="/exception"/>
    /// <exception cref="ArgumentException">An option is out of range, or PAXOS_SEED is not a number.</exception>
    /// <exception cref="InvalidOperationException">The caller runs in virtual time already.</exception>
    public static async Task RunAsync(VirtualTimeOptions options, Func<Task> spec)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Seeds, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.TimeLimit, TimeSpan.Zero);
        if (IsRunning)
            throw new InvalidOperationException("This code runs in virtual time already. One run cannot contain another.");
        var observer = Environment.GetEnvironmentVariable("PAXOS_TRACE") == "1" ? Print : (Action<RunEvent>?)null;
        var seeds = ChosenSeed() is { } chosen ? [chosen] : Enumerable.Range(options.FirstSeed, options.Seeds);
        var notes = new ConcurrentQueue<RunEvent>();
        if (options.Output is not null)
            observer += next => KeepNote(notes, next);
        foreach (var seed in seeds)
        {
            notes.Clear();
            var run = new RunOptions(seed, options.TimeLimit)
            {
                Observer = observer,
                TakesPoolQueue = options.TakesPoolQueue,
                Log = options.RepeatsFailedSeed && !Debugger.IsAttached ? new StepLog() : null,
            };
            var result = await VirtualRun.RunAsync(run, spec).ConfigureAwait(false);
            if (result.WhyNotRepeatable is not null && Interlocked.Exchange(ref hasWarned, 1) == 0)
                await Console.Error.WriteLineAsync(HowToRepeat(result)).ConfigureAwait(false);
            if (result.Failure is not null || seed == seeds.Last())
                notes.Select(EventChart.Describe).ToList().ForEach(line => options.Output!(line));
            if (result.Failure is not { } failure)
                continue;
            var advice = await FindDifferenceAsync(run, result, spec).ConfigureAwait(false) ?? HowToRepeat(result);
            var message = $"Seed {seed} failed: {failure.Message}\n{advice}\n\n{result.Report}".TrimEnd();
            throw failure is SimulationException ? new SpecFailedException(message) : new SpecFailedException(message, failure);
        }
    }

    // Null: a second run is the same, or was not tried.
    private static async Task<string?> FindDifferenceAsync(RunOptions run, RunResult first, Func<Task> spec)
    {
        if (run.Log is null || first.WhyNotRepeatable is not null || first.WasBlocked)
            return null;
        var again = run with { Observer = null, Log = new StepLog() };
        var second = await VirtualRun.RunAsync(again, spec).ConfigureAwait(false);
        if (second.WasBlocked || (second.Trace == first.Trace && second.Failure is not null))
            return null;
        return $"This seed does not repeat its run. A second run {(second.Failure is null ? "passed" : "failed too")}. "
            + $"{run.Log.FirstDifferenceTo(again.Log)}\nLikely sources, at or before that step: DateTime.UtcNow, Stopwatch, "
            + "Guid.NewGuid, new Random(), the hash codes of objects, real threads or I/O, and static or captured state of an earlier run.";
    }

    private static void KeepNote(ConcurrentQueue<RunEvent> notes, RunEvent next)
    {
        if (next.To is null)
            notes.Enqueue(next);
    }

    private static void Print(RunEvent next) => Console.WriteLine(EventChart.Describe(next));

    private static string HowToRepeat(RunResult result) => result.WhyNotRepeatable is { } why
        ? $"Paxos.TestKit cannot control all tasks with this version of .NET or Akka.NET ({why}). The time is still virtual, but a seed "
            + "does not repeat its run. Update Paxos.TestKit."
        : $"To repeat this run, run the spec with the environment variable {SeedVariable}={result.Seed}.";

    private static int? ChosenSeed() => Environment.GetEnvironmentVariable(SeedVariable) switch
    {
        null or "" => null,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var seed) => seed,
        var text => throw new ArgumentException($"The environment variable {SeedVariable} is '{text}', but must be a whole number."),
    };
}
