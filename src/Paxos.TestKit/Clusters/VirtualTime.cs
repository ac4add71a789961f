using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Runs a spec in virtual time. All actors, tasks and timers of the spec and of its <see cref="SimulatedCluster"/> share one thread, and a
/// seed decides their order. So a wait takes no real time, and the same seed gives the same run.
/// </summary>
/// <remarks>
/// The environment variable PAXOS_SEED runs every spec with this one seed. PAXOS_FAULTS replaces the random faults with those from a
/// report. PAXOS_TRACE=1 prints every event. A run fails if its code starts a real thread, or blocks. A seed that fails runs again, to find
/// out whether it repeats its run, and which of its random faults the failure needs.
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

    private static SpecRun Spec
    {
        get
        {
            _ = Run;
            return SpecRun.Current;
        }
    }

    /// <summary>Lets virtual time pass.</summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    public static Task DelayAsync(TimeSpan delay, CancellationToken ct = default)
    {
        // A fake may wait on behalf of a node.
        if (Step.Current?.Process is { } caller && caller != Run.Loop.Outside)
            Run.Loop.OnAppTimer?.Invoke(caller, delay);
        return Task.Delay(delay, Clock, ct);
    }

    /// <summary>Returns how often this event has happened in this run so far.</summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    public static int CountOf(CoveredEvent what) => Spec.CountOf(what);

    /// <summary>
    /// Fails the spec after its last seed if one of these events has happened in none of its runs. With PAXOS_SEED, it has no effect.
    /// </summary>
    /// <inheritdoc cref="Clock" path="/exception"/>
    /// <exception cref="ArgumentOutOfRangeException">An event is not defined.</exception>
    public static void Require(params CoveredEvent[] events)
    {
        if (!Array.TrueForAll(events, Enum.IsDefined))
            throw new ArgumentOutOfRangeException(nameof(events), $"The events are {string.Join(", ", Enum.GetNames<CoveredEvent>())}.");
        Spec.Required.UnionWith(events);
    }

    /// <summary>Runs the spec with the seed 1.</summary>
    /// <exception cref="SpecFailedException">The spec has failed. The message has the seed and a report of the run.</exception>
    public static Task RunAsync(Func<Task> spec) => RunAsync(new VirtualTimeOptions(), spec);

    /// <summary>Runs the spec with the seeds 1 to <paramref name="seeds"/>, one after the other, until it fails.</summary>
    /// <inheritdoc cref="RunAsync(Func{Task})" path="/exception"/>
    public static Task RunAsync(int seeds, Func<Task> spec) => RunAsync(new VirtualTimeOptions { Seeds = seeds }, spec);

    /// <summary>Runs the spec with each seed, one after the other, until it fails.</summary>
    /// <inheritdoc cref="RunAsync(Func{Task})" path="/exception"/>
    /// <exception cref="ArgumentException">An option is out of range, or PAXOS_SEED or PAXOS_FAULTS is malformed.</exception>
    /// <exception cref="InvalidOperationException">The caller runs in virtual time already.</exception>
    public static async Task RunAsync(VirtualTimeOptions options, Func<Task> spec)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Seeds, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.TimeLimit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNegative(options.MaxShrinkRuns);
        if (IsRunning)
            throw new InvalidOperationException("This code runs in virtual time already. One run cannot contain another.");
        await new SeedRunner(options, spec).RunAsync().ConfigureAwait(false);
    }
}
