using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Draws faults by the seed. It prefers the kinds, moments and lengths that break the usual wrong assumptions of an app.</summary>
/// <remarks>tests/Integration/Paxos.TestKit.Tests/PlantedBugs measures what the weights achieve.</remarks>
internal sealed class DrawnFaults : IFaultSource
{
    private const double ChanceOfKind = 0.7;
    private const double ChanceOfLock = 0.7;
    private const double ChanceOfLongerSession = 0.5;
    private const int MaxSkips = 4;
    private const int GapsAfterRestart = 10;

    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxFirstGap = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxSparseGap = TimeSpan.FromSeconds(6);
    private static readonly (TimeSpan Min, TimeSpan Max) Short = (TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    // Every other pair has the weight 1.
    private static readonly Dictionary<(Moment, RandomKind), int> Favorites = new()
    {
        [(Moment.CallSent, RandomKind.Partition)] = 48,
        [(Moment.BeforeAnswer, RandomKind.Crash)] = 16,
        [(Moment.BeforeAnswer, RandomKind.PowerLoss)] = 16,
        [(Moment.Read, RandomKind.Pause)] = 8,
        [(Moment.Logged, RandomKind.Pause)] = 4,
        [(Moment.Logged, RandomKind.Crash)] = 4,
        [(Moment.Waiting, RandomKind.Crash)] = 4,
        [(Moment.Persisting, RandomKind.Crash)] = 12,
        [(Moment.Persisting, RandomKind.PowerLoss)] = 6,
        [(Moment.Persisted, RandomKind.Crash)] = 12,
        [(Moment.Persisted, RandomKind.PowerLoss)] = 6,
        // Only an orderly stop ends a watch, and each deployment does that.
        [(Moment.Changed, RandomKind.Stop)] = 16,
    };

    // The moments of a lock's holder. Its mistake is a write after a check, or after a read that the check has guarded.
    private static readonly Dictionary<Moment, int> AtLock = new()
    {
        [Moment.BeforeWrite] = 72,
        [Moment.Waiting] = 12,
        [Moment.LockChecked] = 5,
        [Moment.Logged] = 5,
        [Moment.Read] = 3,
        [Moment.LockGranted] = 1,
        [Moment.AnyTime] = 1,
    };

    private readonly FaultTargets targets;
    private readonly ClusterFacts facts;
    private readonly SeededRandom random;
    private readonly TimeSpan end;
    private readonly List<RandomKind> kinds;
    private readonly Series main, sparse;
    private readonly Queue<(TimeSpan At, AppEvent Event)> recent = new();

    // The last part of a fault that outlasts a lock.
    private (TimeSpan Begin, TimeSpan End) takeover;
    private bool hasDrawnLongerSession;

    public DrawnFaults(RandomKind[] allowed, TimeSpan end, FaultTargets targets, ClusterFacts facts, SeededRandom random)
    {
        (this.end, this.targets, this.facts, this.random) = (end, targets, facts, random);
        // Swarm testing (Groce et al., 2012): one kind of fault can keep another from having its effect.
        do
            kinds = [.. allowed.Where(_ => random.Chance(ChanceOfKind))];
        while (kinds.Count == 0);
        // The first gap lets the app show its moments. The second series is sparse, because it usually takes the quorum away.
        var first = Min(MaxFirstGap, Remaining / 4);
        main = new Series(MaxGap, Now + random.Between(first / 2, first));
        sparse = new Series(MaxSparseGap, Now + random.Between(2 * MaxFirstGap, MaxSparseGap));
    }

    /// <summary>True: pauses also aim at sessions, and at the writes of a lock's holder.</summary>
    public bool HasAllKinds { get; init; }

    public DrawnTerms? Terms { get; init; }

    private static TimeSpan Now => VirtualTime.Elapsed;

    private TimeSpan Remaining => end - Now;

    // An exploration usually has time for only one long pause. It targets the holder of a lock, or else the holder of a session.
    private List<HeldLease> Held => HasAllKinds && facts.Locks.Count == 0 ? facts.Sessions : facts.Locks;

    /// <summary>The least length of a fault after which this timeout has passed, and the other nodes have acted on it.</summary>
    public static TimeSpan Outlasting(TimeSpan timeout) => (timeout * 1.1) + TimeSpan.FromMilliseconds(500);

    public RandomFault? Take(AppEvent? seen)
    {
        if (seen?.Moment is Moment.Sending or Moment.Answered || (seen?.Moment == Moment.BeforeWrite && !HasAllKinds))
            return null;
        if (seen is not null)
            recent.Enqueue((Now, seen));
        while (recent.TryPeek(out var oldest) && Now - oldest.At > Recent)
            recent.Dequeue();
        foreach (var each in ((Series[])[main, sparse]).Where(each => Now >= each.NextAt))
        {
            var aim = each.Aim ??= DrawAim(atLocks: each == main);
            if (TargetOf(aim, seen) is not { } target)
                continue;
            // A call that was just sent must lose its answer.
            var cut = random.Pick([Cut.Both, Cut.Inbound, seen?.Moment == Moment.CallSent ? Cut.Inbound : Cut.Outbound]);
            var length = each == main || aim.Kind == RandomKind.Partition ? DrawLength(aim, target, atLocks: each == main) : ShortLength();
            var fault = new RandomFault(aim.Kind, target, Now, length, cut);
            (each.Aim, each.NextAt) = (null, Now + length + random.Between(each.MaxGap / 10, each.MaxGap));
            if (Terms?.WouldBeDisturbedBy(fault) == true)
            {
                each.NextAt = Now + each.MaxGap;
                continue;
            }
            // An app in Akka.Cluster hardly works between quick restarts, so faults would find no write to hit.
            if (facts.Takeover() > TimeSpan.Zero && aim.Kind.IsRestart())
                each.NextAt += random.Between(TimeSpan.Zero, each.MaxGap * GapsAfterRestart);
            if (each == sparse && WouldDisturbTakeover(fault))
                continue;
            if (facts.LockTimeouts.Any(timeout => length >= Outlasting(timeout)) && random.Chance(0.8))
                takeover = (Now + (length * 0.6), Now + length);
            return seen is null ? fault : fault with { Moment = seen.Moment, Source = seen.Process, Shape = seen.Shape };
        }
        return null;
    }

    // The next holder of a lock needs a quorum, and would lose its place in the queue with a restart.
    private bool WouldDisturbTakeover(RandomFault fault) => Now < takeover.End
        && (Now + fault.Length > takeover.Begin || fault.Kind.IsRestart());

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    // A pause that outlasts a lock takes most of a usual exploration, so it is likely as long as it fits.
    private Aim DrawAim(bool atLocks)
    {
        var holders = LocksThatFit().ConvertAll(held => held.Holder.Name);
        var isAtLock = atLocks && holders.Count > 0 && kinds.Contains(RandomKind.Pause) && random.Chance(ChanceOfLock);
        List<AppEvent> seen = [.. recent.Select(each => each.Event).Where(each => !isAtLock || holders.Contains(each.Process))];
        var choices =
            from moment in Enum.GetValues<Moment>()
            where moment == Moment.AnyTime || seen.Exists(each => each.Moment == moment)
                || (isAtLock && moment == Moment.LockChecked && facts.HasCheckedLock)
                || (isAtLock && moment == Moment.BeforeWrite && facts.HasWrittenUnderLock && HasAllKinds)
            from kind in isAtLock ? [RandomKind.Pause] : kinds
            where moment != Moment.Changed || kind == RandomKind.Stop
            from _ in Enumerable.Range(0, isAtLock ? AtLock.GetValueOrDefault(moment) : Favorites.GetValueOrDefault((moment, kind), 1))
            select (Kind: kind, Moment: moment);
        var chosen = random.Pick(choices.ToList());
        // A rare kind of call gets as many faults as a frequent one.
        var verbs = seen.Where(each => each.Moment == chosen.Moment).CountBy(each => each.Verb).ToList();
        var (verb, count) = verbs.Count == 0 ? default : random.Pick(verbs);
        // Without skips, the fault would always hit the first of several calls that follow each other.
        return new Aim(chosen.Kind, chosen.Moment, verb, isAtLock, GiveUpAt: Now + Min(Recent * 1.5, Remaining / 4))
        {
            Skips = random.Next(Math.Min(count, MaxSkips)),
        };
    }

    // Null: the moment has not come, or no process can get the fault.
    private string? TargetOf(Aim aim, AppEvent? seen)
    {
        var isDue = seen is null
            ? aim.Moment == Moment.AnyTime || Now >= aim.GiveUpAt
            : seen.Moment == aim.Moment && (aim.Verb is null || aim.Verb == seen.Verb)
                && (!aim.IsAtLock || Held.Exists(held => held.Holder.Name == seen.Process)) && aim.Skips-- <= 0;
        if (!isDue)
            return null;
        if (seen is not null && targets.CanGet(seen.Process, aim.Kind))
            return seen.Process;
        if (seen is not null && (!targets.IsApp(seen.Process) || targets.Busy.Contains(seen.Process)))
            return null;
        List<string> holders = [.. LocksThatFit().Select(held => held.Holder.Name).Where(name => targets.CanGet(name, aim.Kind))];
        var candidates = holders.Count > 0 && (aim.IsAtLock || random.Chance(0.5)) ? holders : targets.NodesFor(aim.Kind);
        return candidates.Count == 0 ? null : random.Pick(candidates);
    }

    // A node that is down or slow has no calls that could time out, so most of those faults are short, and leave time for others.
    private TimeSpan DrawLength(Aim aim, string target, bool atLocks)
    {
        var stalls = aim.Kind is RandomKind.Pause or RandomKind.Partition;
        List<TimeSpan> locks = [.. LocksThatFit().Where(held => held.Holder.Name == target).Select(held => held.Timeout)];
        var isAtLock = locks.Count > 0 && (aim.IsAtLock || (atLocks && random.Chance(0.15)));
        var others = facts.Lifetimes.Count > 0 && random.Chance(0.5) ? facts.Lifetimes : facts.CallTimeouts;
        var timeouts = isAtLock ? locks : [.. others.Where(timeout => Outlasting(timeout) <= Remaining)];
        if (timeouts.Count == 0 || !(isAtLock || random.Chance(stalls ? 0.8 : 0.2)))
            return ShortLength();
        // A fault that outlasts the longest timeout of calls also outlasts that of a client.
        var chosen = others == facts.CallTimeouts && !isAtLock ? timeouts.Max() : random.Pick(timeouts);
        if (isAtLock && HasAllKinds)
            chosen = DrawLongerSession(target, chosen) ?? chosen;
        return Outlasting(chosen) + random.Between(TimeSpan.Zero, chosen / 5);
    }

    // A session may have a longer timeout than its holder's lock. To expire the session too, one fault per exploration may outlast that
    // timeout. More such faults would leave no time for the others.
    private TimeSpan? DrawLongerSession(string holder, TimeSpan lockTimeout)
    {
        var session = facts.Sessions.Find(held =>
            held.Holder.Name == holder && !held.Holder.IsDead && held.Timeout > lockTimeout && Outlasting(held.Timeout) <= Remaining);
        if (session is null || hasDrawnLongerSession)
            return null;
        hasDrawnLongerSession = true;
        return random.Chance(ChanceOfLongerSession) ? session.Timeout : null;
    }

    private TimeSpan ShortLength() => random.Between(Short.Min, Short.Max);

    private List<HeldLease> LocksThatFit() => Held.FindAll(held => !held.Holder.IsDead && Outlasting(held.Timeout) <= Remaining);

    /// <summary>The next fault of a series, which waits for its moment.</summary>
    private sealed record Aim(RandomKind Kind, Moment Moment, string? Verb, bool IsAtLock, TimeSpan GiveUpAt)
    {
        /// <summary>How many matching events still pass.</summary>
        public int Skips { get; set; }
    }

    /// <summary>Faults that follow each other.</summary>
    private sealed class Series(TimeSpan maxGap, TimeSpan firstAt)
    {
        public TimeSpan MaxGap => maxGap;

        public TimeSpan NextAt { get; set; } = firstAt;

        public Aim? Aim { get; set; }
    }
}
