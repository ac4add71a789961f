using System.Diagnostics;

namespace Paxos.TestKit.Clusters;

/// <summary>Drops and shortens the random faults of a failed run while the same failure remains.</summary>
/// <remarks>The search is delta debugging (Zeller and Hildebrandt, 2002). Its budget does not depend on the machine.</remarks>
/// <param name="runAsync">Runs the spec with the same seed and these faults.</param>
internal sealed class Shrinker(SpecRun failed, int maxRuns, Func<IReadOnlyList<RandomFault>, Task<SpecRun>> runAsync)
{
    // Some minutes of CPU time, for a spec whose runs are long.
    private const long MaxSteps = 50_000_000;
    private const int MaxHalvings = 3;

    private readonly HashSet<string> tried = [];
    private List<RandomFault> faults = failed.Faults;
    private SpecRun? best;
    private long steps;

    /// <summary>Returns the run with the fewest faults, or null if none fails in the same way.</summary>
    public async Task<SpecRun?> RunAsync()
    {
        if (faults.Count == 0 || await TryAsync([]).ConfigureAwait(false))
            return best;
        for (var size = (faults.Count + 1) / 2; size > 0 && faults.Count > 1;)
            size = await TryPartsAsync(size).ConfigureAwait(false) ? Math.Min(size, (faults.Count + 1) / 2) : size / 2;
        for (var index = 0; index < faults.Count; index++)
        {
            for (var left = MaxHalvings; left > 0 && index < faults.Count && await TryAsync(Halved(index)).ConfigureAwait(false);)
                left--;
        }
        return best;
    }

    /// <summary>Returns true if one line of code has thrown both, with messages that share most of their words.</summary>
    public static bool AreSame(Exception one, Exception other)
    {
        (one, other) = (one.GetBaseException(), other.GetBaseException());
        var (these, those) = (WordsOf(one), WordsOf(other));
        return one.GetType() == other.GetType() && LineOf(one) == LineOf(other)
            && 3 * these.Intersect(those).Count() >= 2 * Math.Min(these.Count, those.Count);

        // The rest of a stack changes when the JIT compiler inlines a method.
        static (string?, int?) LineOf(Exception failure) => new StackTrace(failure, fNeedFileInfo: true).GetFrames()
            .Where(frame => frame.GetMethod() is { } method && !LibraryCode.Contains(method.Module.Assembly))
            .Where(frame => File.Exists(frame.GetFileName()))
            .Select(frame => (frame.GetFileName(), (int?)frame.GetFileLineNumber()))
            .FirstOrDefault();

        static HashSet<string> WordsOf(Exception failure) => [.. Wording.WordsOf(failure.Message.Split('\n')[0])];
    }

    // The later parts come first, because the bug is often just before the failure.
    private async Task<bool> TryPartsAsync(int size)
    {
        List<RandomFault[]> parts = [.. faults.Chunk(size).Reverse()];
        foreach (var candidate in parts.Select(part => part.ToList()).Concat(parts.Select(part => faults.Except(part).ToList())))
        {
            if (await TryAsync(candidate).ConfigureAwait(false))
                return true;
        }
        return false;
    }

    private List<RandomFault> Halved(int index) => [.. faults.Select((fault, at) =>
        at == index ? fault with { Length = TimeSpan.FromMilliseconds(Math.Ceiling(fault.Length.TotalMilliseconds / 2)) } : fault)];

    private async Task<bool> TryAsync(List<RandomFault> candidate)
    {
        if (tried.Count >= maxRuns || steps >= MaxSteps || !tried.Add(RandomFault.Format(candidate)))
            return false;
        var run = await runAsync(candidate).ConfigureAwait(false);
        steps += run.Result.WasBlocked || run.Result.HasStalled ? MaxSteps : run.Result.Steps;
        if (run.Result.Failure is not { } failure || !AreSame(failed.Result.Failure!, failure))
            return false;
        (best, faults) = (run, run.Faults);
        return true;
    }
}
