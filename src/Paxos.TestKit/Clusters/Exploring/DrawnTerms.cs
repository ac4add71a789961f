using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Lets the holders of a lock or a leadership lose it in turn, so that it returns to a process that has held it before.</summary>
/// <remarks>
/// Pauses would need a whole timeout for each candidate. Renewals can fail while a candidate still waits in the queue, so its term may be
/// short. These faults begin when no pause that outlasts the lock fits any more, and so they take no time from such pauses.
/// </remarks>
internal sealed class DrawnTerms(TimeSpan end, FaultTargets targets, ClusterFacts facts) : IFaultSource
{
    // A calm seed has no faults that delay the next grant. The other seeds keep them for other bugs.
    private const double ChanceOfCalm = 0.5;

    // Restarts end earlier than the terms begin, because a dead process keeps its place in the queue for a timeout.
    private const double TimeoutsWithoutRestarts = 1.5;

    // Each holder gets time to change what the former one has seen.
    private static readonly (TimeSpan Min, TimeSpan Max) Length = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2));
    private static readonly TimeSpan HarmlessFault = TimeSpan.FromSeconds(2);

    // Its own numbers, so that it does not change which other faults a seed draws.
    private readonly SeededRandom random = new((ulong)VirtualTime.Seed);

    private readonly TimeSpan duration = end - Now;

    // Zero until a lock has been held for some time.
    private TimeSpan outlasting;
    private TimeSpan nextAt;
    private TimeSpan? length;
    private bool? isCalm;

    private static TimeSpan Now => VirtualTime.Elapsed;

    private TimeSpan Remaining => end - Now;

    /// <summary>Returns true if the fault would end a former holder's process, or delay the next grant.</summary>
    public bool WouldBeDisturbedBy(RandomFault fault) => fault.Kind.IsRestart()
        ? Remaining < outlasting * TimeoutsWithoutRestarts && (IsFormerHolder(fault.Target) || IsCalm())
        : Remaining < outlasting && fault.Length > HarmlessFault && IsCalm();

    public RandomFault? Take(AppEvent? seen)
    {
        if (seen is not null || Now < nextAt)
            return null;
        foreach (var (lease, grantedAt, expirableAt, _) in facts.Terms)
        {
            if (lease.Holder.IsDead || Now - grantedAt < Length.Min || expirableAt >= end)
                continue;
            // A spec that is shorter than its lock's timeout expects no loss.
            if (DrawnFaults.Outlasting(lease.Timeout) > duration)
                continue;
            outlasting = DrawnFaults.Outlasting(lease.Timeout);
            if (Now < expirableAt || Remaining >= outlasting || !targets.CanGet(lease.Holder.Name, RandomKind.LostRenewals))
                continue;
            if (Now - grantedAt < (length ??= random.Between(Length.Min, Length.Max)))
                continue;
            (length, nextAt) = (null, Now + Length.Min);
            return new RandomFault(RandomKind.LostRenewals, lease.Holder.Name, Now, TimeSpan.Zero);
        }
        return null;
    }

    private bool IsFormerHolder(string name) => facts.LostLocks.Any(lost => lost.Holder.Name == name && !lost.Holder.IsDead);

    private bool IsCalm() => isCalm ??= random.Chance(ChanceOfCalm);
}
