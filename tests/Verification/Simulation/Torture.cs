using System.Collections.Concurrent;
using System.Diagnostics;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

internal sealed record TortureProgress(int Seeds, long Steps);

/// <summary>The result of a campaign.</summary>
/// <param name="First">The first seed. The others follow it.</param>
/// <param name="Sometimes">How often each fault and rare event happened, including those that never did.</param>
/// <param name="Broken">The result of the lowest seed that broke an invariant, or null.</param>
internal sealed record TortureResult(
    int First, int Seeds, long Steps, TimeSpan Elapsed, IReadOnlyDictionary<string, int> Sometimes, SimulationResult? Broken)
{
    /// <summary>The faults and rare events that never happened, and so were not tested.</summary>
    public IEnumerable<string> Never => Sometimes.Where(each => each.Value == 0).Select(each => each.Key);
}

/// <summary>Runs storms with consecutive seeds, until there were enough steps or an invariant is broken.</summary>
internal static class Torture
{
    /// <param name="steps">No new storm begins after this number of steps.</param>
    /// <param name="cores">The number of storms that run at the same time. It does not change which broken seed is found.</param>
    /// <param name="draw">Returns the options for a seed. Null: <see cref="SimulationOptions.Draw"/>.</param>
    public static TortureResult Run(
        int seed,
        long steps,
        int cores = 1,
        Func<int, SimulationOptions>? draw = null,
        IProgress<TortureProgress>? progress = null,
        CancellationToken ct = default)
    {
        var campaign = new Campaign(seed, steps, draw ?? SimulationOptions.Draw, progress);
        var began = Stopwatch.GetTimestamp();
        Parallel.For(0, cores, new ParallelOptions { MaxDegreeOfParallelism = cores }, _ => campaign.Work(ct));
        return campaign.End(Stopwatch.GetElapsedTime(began));
    }

    private sealed class Campaign(int first, long steps, Func<int, SimulationOptions> draw, IProgress<TortureProgress>? progress)
    {
        private readonly ConcurrentBag<SimulationResult> broken = [];
        private readonly SortedDictionary<string, int> sometimes = new(
            LogSimulation.RareThingsOf(TestedProtocol.Find(draw(first).Protocol)!).ToDictionary(what => what, _ => 0), StringComparer.Ordinal);
        private int begun;
        private int done;
        private long stepsDone;

        // Seeds begin in ascending order, so the lowest seed that breaks an invariant is always found.
        public void Work(CancellationToken ct)
        {
            while (broken.IsEmpty && Interlocked.Read(ref stepsDone) < steps && !ct.IsCancellationRequested)
            {
                var seed = first + Interlocked.Increment(ref begun) - 1;
                Add(LogSimulation.Run(seed, draw(seed)));
            }
        }

        public TortureResult End(TimeSpan elapsed) => new(first, done, stepsDone, elapsed, sometimes, broken.MinBy(result => result.Seed));

        private void Add(SimulationResult result)
        {
            if (result.Broken is not null)
                broken.Add(result);
            lock (sometimes)
            {
                foreach (var (what, count) in result.Sometimes)
                    sometimes[what] = sometimes.GetValueOrDefault(what) + count;
                stepsDone += result.Steps;
                done++;
                progress?.Report(new TortureProgress(done, stepsDone));
            }
        }
    }
}
