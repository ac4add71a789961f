namespace Paxos.TestKit.Clusters;

/// <summary>Says when a fault begins.</summary>
/// <remarks>
/// A source has no timers, and takes no steps of the simulation. So a run that repeats drawn faults equals the run that drew them, up to
/// the first fault that differs. Shrinking relies on that.
/// </remarks>
internal interface IFaultSource
{
    /// <summary>Returns the fault that begins now, or null.</summary>
    /// <param name="seen">Null: only some time has passed.</param>
    RandomFault? Take(AppEvent? seen);
}

/// <summary>Repeats given faults. If an earlier fault is left out, the app's events shift, so each fault waits for a similar one.</summary>
internal sealed class GivenFaults(IEnumerable<RandomFault> faults, FaultTargets targets) : IFaultSource
{
    private static readonly TimeSpan AnyShapeAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnyTimeAfter = TimeSpan.FromSeconds(3);

    private readonly List<RandomFault> waiting = [.. faults];

    public RandomFault? Take(AppEvent? seen)
    {
        foreach (var fault in waiting.Where(fault => IsDue(fault, seen)))
        {
            var target = seen is not null && fault.Target == fault.Source ? seen.Process : fault.Target;
            if (!targets.CanGet(target, fault.Kind))
                continue;
            waiting.Remove(fault);
            return fault with { Target = target, Source = seen?.Process ?? target, Moment = seen?.Moment ?? Moment.AnyTime };
        }
        return null;
    }

    private static bool IsDue(RandomFault fault, AppEvent? seen)
    {
        var late = VirtualTime.Elapsed - fault.At;
        if (late < TimeSpan.Zero)
            return false;
        if (seen is null)
            return fault.Moment == Moment.AnyTime || late > AnyTimeAfter;
        return seen.Moment == fault.Moment
            && (late > TimeSpan.Zero || (seen.Process == fault.Source && seen.Ordinal >= fault.Ordinal))
            && (late > AnyShapeAfter || seen.Shape == fault.Shape);
    }
}
