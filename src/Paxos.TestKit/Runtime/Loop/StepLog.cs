using System.Globalization;
using Akka.Actor;

namespace Paxos.TestKit.Runtime;

/// <summary>The first steps of a run, to find where two runs of one seed part.</summary>
internal sealed class StepLog
{
    private const int MaxSteps = 500_000;

    private readonly List<(long Ticks, string Process, ActorPath? Actor, ulong Trace)> steps = [];

    /// <param name="trace">The digest of the run after this step.</param>
    public void Add(long ticks, Step step, ulong trace)
    {
        if (steps.Count < MaxSteps)
            steps.Add((ticks, step.Process.Name, ActorNames.PathOf(step.Work), trace));
    }

    public string FirstDifferenceTo(StepLog second)
    {
        var same = steps.Zip(second.steps, (one, other) => one.Trace == other.Trace).TakeWhile(isSame => isSame).Count();
        if (same == MaxSteps)
            return $"They part after their first {MaxSteps} steps.";
        if (same == steps.Count && same == second.steps.Count)
            return "They take the same steps, so only a value differs.";
        return Describe(same) == second.Describe(same)
            ? $"They first part in step {same + 1}, when {Describe(same)} sends different messages."
            : $"They first part in step {same + 1}, after {Describe(same - 1)}.\n"
                + $"  first run:  {Describe(same)}\n  second run: {second.Describe(same)}";
    }

    private string Describe(int index)
    {
        if (index < 0 || index >= steps.Count)
            return "nothing";
        var (ticks, process, actor, _) = steps[index];
        return string.Create(CultureInfo.InvariantCulture, $"{Step.Describe(process, actor)} at {new TimeSpan(ticks).TotalSeconds:F4} s");
    }
}
