using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Runs one exploration. It offers each moment to the source of the faults, and ends each fault within the duration.</summary>
internal sealed class RandomFaults(SimulatedCluster cluster, FaultKinds allowed) : IRunPart
{
    private const int DecisionsToSettle = 5;

    // A prime number, so that the ticks do not keep step with the heartbeats.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(17);
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    // After this time, the message of a call has left its process, and no answer has been sent.
    private static readonly TimeSpan InFlight = TimeSpan.FromMicroseconds(50);

    // An app may wait this long before it restarts a failed actor or stream. The spec's final check must come later.
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(40);

    private readonly VirtualLoop loop = VirtualTime.Run.Loop;
    private readonly SpecRun run = cluster.Spec;
    private readonly FaultTargets targets = new(cluster, VirtualTime.Run.Loop.Random.Fork());
    private readonly RandomKind[] kinds = RandomKinds.In(allowed & FaultKinds.All);
    private readonly RandomKind[] apiKinds = RandomKinds.ApiFaultsIn(allowed);

    private readonly RandomKind[] appKinds = RandomKinds.In(
        cluster.AppFaults ?? (cluster.Remoting is not null && allowed.HasFlag(FaultKinds.All) ? AppFaults.All : AppFaults.None));

    private readonly EarlySnapshots snapshots = new(cluster);
    private readonly List<RandomFault> happened = [];
    private readonly List<Task> running = [];
    private readonly Dictionary<(string Process, Moment Moment), (TimeSpan At, int Count)> offered = [];

    /// <exception cref="ArgumentException">No kind is named, the time is not positive, or no node is up.</exception>
    public void Check(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(duration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, TimerLimits.Delay);
        if (kinds.Length + appKinds.Length + apiKinds.Length == 0)
            throw new ArgumentException("Name at least one kind of fault.");
        if (cluster.Up.Count == 0)
            throw new ArgumentException("No node is up.");
    }

    public async Task<IReadOnlyList<string>> RunAsync(TimeSpan duration)
    {
        Check(duration);
        VirtualTime.Run.Add(this);
        run.HasExplored = true;
        cluster.Facts.CallTimeouts.UnionWith(cluster.Up.Select(node => cluster[node].Settings.OperationTimeout));
        if (cluster.Facts.Takeover() is { Ticks: > 0 } takeover)
        {
            cluster.Facts.Lifetimes.Add(takeover);
            cluster.Facts.LockTimeouts.Add(takeover);
        }
        var end = loop.Now + duration;
        var sources = SourcesUntil(end, loop.Random.Fork()).ToList();
        run.OnMoment += Offer;
        for (var tick = Shortest(Tick, duration / 8); loop.Now < end && !running.Exists(fault => fault.IsFaulted);)
        {
            snapshots.OnTick();
            Offer(seen: null);
            await VirtualTime.DelayAsync(Shortest(tick, end - loop.Now));
        }
        run.OnMoment -= Offer;
        await Task.WhenAll(running);
        WarnIfTooShort(duration);
        cluster.Network.Heal();
        // Also if none has happened, so that a shrunk run checks at the same time.
        if (appKinds.Length > 0)
            await VirtualTime.DelayAsync(Backoff);
        await (cluster.Facts.Takeover() > TimeSpan.Zero ? RestartStraysAsync() : cluster.ReadyAsync());
        // A reset needs a quorum, and the spec's final check must not find a watch that the kit still keeps behind.
        if (cluster.Facts.ApiFaults.HasPendingResets)
            await cluster.UntilAsync(() => !cluster.Facts.ApiFaults.HasPendingResets, "all watches have got their resets");
        await AwaitSuccessorsAsync();
        return happened.ConvertAll(fault => fault.Line);

        void Offer(AppEvent? seen)
        {
            // The delay of a fault's end is rounded to milliseconds.
            var left = TimeSpan.FromMilliseconds((long)(end - loop.Now - InFlight).TotalMilliseconds);
            if (left <= TimeSpan.Zero || loop.IsInsideWait)
                return;
            seen = seen is null ? null : Numbered(seen);
            if (sources.Select(source => source.Take(seen)).FirstOrDefault(taken => taken is not null) is { } fault)
                Begin(fault with { At = loop.Now, Length = Shortest(fault.Length, left), Ordinal = seen?.Ordinal ?? 0 });
        }
    }

    public string Describe() => happened.Count == 0
        ? "\nNo random fault has happened."
        : $"\nThe random faults:\n  {string.Join("\n  ", happened.Select(fault => fault.Line + fault.When))}";

    public Task EndAsync() => Task.CompletedTask;

    // Several events can look alike and have the same virtual time. A repeated fault must begin at the same one of them.
    private AppEvent Numbered(AppEvent seen)
    {
        var (at, count) = offered.GetValueOrDefault((seen.Process, seen.Moment));
        var ordinal = at == loop.Now ? count : 0;
        offered[(seen.Process, seen.Moment)] = (loop.Now, ordinal + 1);
        return seen with { Ordinal = ordinal };
    }

    private IEnumerable<IFaultSource> SourcesUntil(TimeSpan end, SeededRandom random)
    {
        if (run.Given is { } given)
        {
            RandomKind[] all = [.. kinds, .. appKinds, .. apiKinds];
            yield return new GivenFaults(given.Where(it => it.At >= loop.Now && all.Contains(it.Kind)), targets);
            yield break;
        }
        var terms = allowed.HasFlag(FaultKinds.All) ? new DrawnTerms(end, targets, cluster.Facts) : null;
        if (kinds.Length > 0)
            yield return new DrawnFaults(kinds, end, targets, cluster.Facts, random) { HasAllKinds = terms is not null, Terms = terms };
        if (terms is not null)
            yield return terms;
        if (appKinds.Length > 0)
            yield return new DrawnAppFaults(appKinds, targets, random);
        if (apiKinds.Length > 0)
            yield return new DrawnApiFaults(apiKinds, end, targets, random);
    }

    // In whole milliseconds, and at least one, so that the time advances.
    private static TimeSpan Shortest(TimeSpan one, TimeSpan other) =>
        Math.Max(1, (long)Math.Min(one.TotalMilliseconds, other.TotalMilliseconds)) * Millisecond;

    // The caller may be in the middle of a step of the app. So the process only stands still, until a step of the spec begins the fault.
    private void Begin(RandomFault fault)
    {
        happened.Add(fault);
        run.Faults.Add(fault);
        if (!fault.Kind.IsAppFault())
            targets.Busy.Add(fault.Target);
        var frozen = fault.Moment == Moment.AnyTime || LetsCallLeave(fault) ? null : cluster.Machines[fault.Source].Running?.Process;
        frozen = frozen?.IsPaused == false ? frozen : null;
        frozen?.Pause();
        running.Add(loop.Outside.RunAsync(() => RunAsync(fault, frozen)));
    }

    private static bool LetsCallLeave(RandomFault fault) => fault.Moment == Moment.CallSent && !fault.Kind.IsApiFault();

    private async Task RunAsync(RandomFault fault, VirtualProcess? frozen)
    {
        if (LetsCallLeave(fault))
            await loop.Outside.Clock.DelayAsync(InFlight);
        frozen?.Resume();
        var text = FormattableString.Invariant($"random fault: {fault.Kind} for {fault.Length.TotalSeconds:F3} s{fault.When}");
        VirtualTime.Run.Events.Note(fault.Target, text);
        var over = VirtualTime.DelayAsync(fault.Length);
        var heal = await targets.BeginAsync(fault);
        await over;
        heal();
        if (!fault.Kind.IsAppFault())
            targets.Busy.Remove(fault.Target);
    }

    // Faults in quick succession can leave nodes outside Akka.Cluster, and no app can prevent that. An operator would restart them.
    private async Task RestartStraysAsync()
    {
        var settled = cluster.ReadyAsync(within: DecisionsToSettle * cluster.Facts.Takeover());
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        // A removed node must restart even if the cluster looks healthy, because it can no longer host singletons.
        var outside = settled.IsCompletedSuccessfully ? cluster.Remoting!.Removed() : cluster.Remoting!.Strays();
        if (settled.IsCompletedSuccessfully && outside.Count == 0)
            return;
        List<string> strays = [.. outside.Where(name => cluster.Machines[name].Running is not null)];
        if (strays.Count > 0)
            run.Warnings.Add("In some runs, Akka.Cluster has left nodes outside for good. The kit has restarted them.");
        await Task.WhenAll(strays.Select(cluster.CrashAsync));
        strays.ForEach(name => cluster.StartAgain(name));
        await cluster.ReadyAsync();
    }

    // A holder may lose its lock in the last moment. The spec's final check must find the next one at work.
    private async Task AwaitSuccessorsAsync()
    {
        if (happened.FindLast(fault => fault.Kind == RandomKind.LostRenewals) is not { } last)
            return;
        var (facts, latest) = (cluster.Facts, last.At + DrawnFaults.Outlasting(cluster.Facts.LockTimeouts.Max));
        while (loop.Now < latest && !facts.LostLocks.All(lost => HasSuccessor(lost.Name)))
            await VirtualTime.DelayAsync(Tick);

        bool HasSuccessor(string name) => facts.Terms.Exists(term =>
            term.Lease.Name == name && !term.Lease.Holder.IsDead && loop.Now - term.GrantedAt >= TimeSpan.FromSeconds(1));
    }

    // A fault begins some time after the exploration.
    private void WarnIfTooShort(TimeSpan duration)
    {
        var (call, locks) = (cluster.Facts.CallTimeouts.Min, cluster.Facts.LockTimeouts);
        var (timeout, what) = duration < Needed(call) || locks.Count == 0 ? (call, "a call to time out") : (locks.Max, "a lock to expire");
        if (duration < Needed(timeout))
        {
            run.Warnings.Add(FormattableString.Invariant(
                $"{duration.TotalSeconds:0.###} s of random faults are too short for {what}, which takes {timeout.TotalSeconds:0.###} s.")
                + FormattableString.Invariant($" Explore for at least {Math.Ceiling(timeout.TotalSeconds * 2)} s."));
        }

        static TimeSpan Needed(TimeSpan timeout) => DrawnFaults.Outlasting(timeout) + TimeSpan.FromSeconds(1);
    }
}
