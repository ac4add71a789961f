using System.Runtime.CompilerServices;
using Paxos.Actors.Platforms;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

internal sealed record HeldLease(VirtualProcess Holder, string Name, TimeSpan Timeout);

/// <summary>A grant of a lock or a leadership that has not ended.</summary>
/// <param name="ExpirableAt">The earliest time at which unanswered renewals could end it.</param>
internal sealed record Term(HeldLease Lease, TimeSpan GrantedAt, TimeSpan ExpirableAt, Action Expire);

/// <summary>What the observers of a cluster's processes have learned together.</summary>
internal sealed class ClusterFacts(SpecRun run)
{
    private readonly HashSet<string> started = [];
    private readonly Dictionary<string, string> leaders = [];
    private readonly Dictionary<string, int> lossesAtGrant = [];

    public List<HeldLease> Locks { get; } = [];

    public List<Term> Terms { get; } = [];

    /// <summary>The locks that a process has lost, and has not got again.</summary>
    public HashSet<(VirtualProcess Holder, string Name)> LostLocks { get; } = [];

    public List<HeldLease> Sessions { get; } = [];

    public ApiFaults ApiFaults { get; } = new();

    /// <summary>The operation timeouts of the processes that have made a call.</summary>
    public SortedSet<TimeSpan> CallTimeouts { get; } = [];

    public SortedSet<TimeSpan> LockTimeouts { get; } = [];

    /// <summary>Before that, the nodes only spread the leaderships of a new cluster.</summary>
    public bool HasBeenReady { get; set; }

    /// <summary>Flows with a call of the load. True once one of its writes may have taken effect.</summary>
    public AsyncLocal<StrongBox<bool>?> HasWritten { get; } = new();

    /// <summary>Flows in the same way. True once the coverage has an unknown outcome of that call.</summary>
    public AsyncLocal<StrongBox<bool>?> HasCountedUnknown { get; } = new();

    /// <summary>Returns <see cref="IRealRemoting.Takeover"/>.</summary>
    public Func<TimeSpan> Takeover { get; init; } = () => TimeSpan.Zero;

    public bool HasCheckedLock { get; set; }

    public bool HasWrittenUnderLock { get; set; }

    /// <summary>The timeouts of the app's sessions, and the times to live of its keys.</summary>
    public SortedSet<TimeSpan> Lifetimes { get; } = [];

    /// <summary>The highest version that a write has returned for each key.</summary>
    public Dictionary<string, ulong> Versions { get; } = [];

    public bool HasEnded { get; private set; }

    /// <summary>The locks and calls that end with the cluster have covered nothing.</summary>
    public void End() => HasEnded = true;

    public void Count(CoveredEvent what)
    {
        HasCountedUnknown.Value?.Value |= what == CoveredEvent.UnknownOutcome;
        if (!HasEnded)
            run.Count(what);
    }

    public IAppObserver OnStart(VirtualProcess process)
    {
        if (!started.Add(process.Name))
            run.Count(CoveredEvent.Restart);
        return new ProcessObserver(process, this, run);
    }

    public bool IsLeaderChange(string group, string leader)
    {
        var before = leaders.GetValueOrDefault(group, leader);
        leaders[group] = leader;
        return before != leader && HasBeenReady;
    }

    /// <summary>Returns true for a grant after a loss, or while another process still believes that it holds the lock.</summary>
    public bool FollowsLostHolder(string name)
    {
        var (before, losses) = (lossesAtGrant.GetValueOrDefault(name), run.CountOf(CoveredEvent.ExpiredLock));
        lossesAtGrant[name] = losses;
        return losses > before || Locks.Count(held => held.Name == name) > 1;
    }

    public void Learn(AppCall call)
    {
        CallTimeouts.Add(call.Timeout);
        var ms = (call.Request as RegisterCommand.OpenSession)?.TimeoutMs ?? (call.Request as RegisterCommand.Put)?.TtlMs;
        if (ms < TimeSpan.MillisecondsPerDay)
            Lifetimes.Add(TimeSpan.FromMilliseconds((long)ms.Value));
    }
}
