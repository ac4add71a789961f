namespace Paxos.Verification.Simulation;

/// <summary>
/// Reduces a storm that breaks an invariant to fewer faults (delta debugging: Zeller and Hildebrandt, 2002), a smaller cluster and a better
/// network.
/// </summary>
internal static class Shrinking
{
    // Each change of a storm changes the random numbers after it, so each smaller storm gets several seeds.
    private const int Chances = 4;
    private const int MaxRuns = 2_000;

    /// <param name="seed">A seed that breaks an invariant with these options.</param>
    /// <exception cref="ArgumentException">The seed breaks no invariant.</exception>
    public static StormFile Shrink(int seed, SimulationOptions options, CancellationToken ct = default)
    {
        var result = LogSimulation.Run(seed, options);
        if (result.Broken is not { } broken)
            throw new ArgumentException($"Seed {seed} breaks no invariant with these options.", nameof(seed));
        var search = new Search(new StormFile(broken.Invariant, broken.What, seed, options with { Faults = result.Faults }), ct);
        search.Run();
        return search.Smallest;
    }

    private sealed class Search(StormFile storm, CancellationToken ct)
    {
        private int runs;

        public StormFile Smallest { get; private set; } = storm;

        private SimulationOptions Options => Smallest.Options;

        public void Run()
        {
            bool isSmaller;
            do
            {
                isSmaller = LeaveOutFaults();
                isSmaller |= Simplify();
            }
            while (isSmaller && runs < MaxRuns && !ct.IsCancellationRequested);
        }

        private bool LeaveOutFaults()
        {
            var before = Options.Faults!.Count;
            for (var size = Math.Max(1, before / 2); size >= 1; size /= 2)
            {
                for (var at = 0; at < Options.Faults!.Count;)
                {
                    var faults = Options.Faults.ToList();
                    faults.RemoveRange(at, Math.Min(size, faults.Count - at));
                    if (!Try(Options with { Faults = faults }))
                        at += size;
                }
            }
            return Options.Faults!.Count < before;
        }

        private bool Simplify()
        {
            var isSmaller = false;
            foreach (var simpler in Simpler())
                isSmaller |= simpler != Options && Try(simpler);
            return isSmaller;
        }

        // Each candidate starts from the smallest storm so far.
        private IEnumerable<SimulationOptions> Simpler()
        {
            yield return Options with { Loss = 0 };
            yield return Options with { Duplication = 0 };
            yield return Options with { Straggling = 0 };
            yield return Options with { SlowWrites = 0 };
            yield return Options with { ClockDrift = 0 };
            yield return Options with { OldData = null };
            yield return Options with { Groups = 1 };
            yield return Options with { Learners = 0 };
            yield return Options with { Rule = null };
            yield return Options with { Voters = 3, Rule = null };
            yield return Options with { Storm = TimeSpan.FromMicroseconds(Options.Faults is [.., var last] ? last.AtUs + 1 : 1) };
            yield return Options with { Callers = Options.Callers / 2 };
            yield return Options with { LeaseOwners = Options.LeaseOwners / 2 };
        }

        private bool Try(SimulationOptions options)
        {
            for (var chance = 0; chance < Chances && runs < MaxRuns && !ct.IsCancellationRequested; chance++)
            {
                runs++;
                var result = LogSimulation.Run(Smallest.Seed + chance, options);
                if (result.Broken is not { } broken || broken.Invariant != Smallest.Breaks)
                    continue;
                // Leaves out the faults that were planned after the end of the run.
                Smallest = new StormFile(broken.Invariant, broken.What, result.Seed, options with { Faults = result.Faults });
                return true;
            }
            return false;
        }
    }
}
