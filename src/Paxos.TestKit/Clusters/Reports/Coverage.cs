namespace Paxos.TestKit.Clusters;

/// <summary>Not in <see cref="CoveredEvent"/>, because a spec without Akka.Cluster may require all values of that.</summary>
internal enum ClusterChange
{
    Downing,
    SingletonMove,
    ShardMove,
}

/// <summary>Not in <see cref="CoveredEvent"/> either, because only some apps can have them.</summary>
internal enum ApiEvent
{
    WatchReset,
    EndedWatch,
    ExpiredSession,
    StaleToken,
    NoQuorum,
    Overloaded,
    QuotaExceeded,
    RegainedLock,
}

/// <summary>Adds up what the passed runs of a spec have covered.</summary>
internal sealed class Coverage
{
    private static readonly (CoveredEvent Event, string Name)[] Names =
    [
        (CoveredEvent.LeaderChange, "leader changes"), (CoveredEvent.UnknownOutcome, "unknown outcomes"),
        (CoveredEvent.ExpiredLock, "expired locks"), (CoveredEvent.Restart, "restarts"),
    ];

    private static readonly (ClusterChange Change, string Name)[] ClusterNames =
    [
        (ClusterChange.Downing, "downings"), (ClusterChange.SingletonMove, "singleton moves"), (ClusterChange.ShardMove, "shard moves"),
    ];

    private static readonly Dictionary<ApiEvent, string> ApiNames = new()
    {
        [ApiEvent.WatchReset] = "watch resets",
        [ApiEvent.EndedWatch] = "ended watches",
        [ApiEvent.ExpiredSession] = "expired sessions",
        [ApiEvent.StaleToken] = "stale tokens",
        [ApiEvent.NoQuorum] = "calls without a quorum",
        [ApiEvent.Overloaded] = "overloaded calls",
        [ApiEvent.QuotaExceeded] = "calls over the quota",
        [ApiEvent.RegainedLock] = "regained locks",
    };

    private readonly SortedDictionary<ApiEvent, int> apiCounts = [];
    private readonly List<Dictionary<ClusterChange, int>> clusterRuns = [];
    private readonly Dictionary<CoveredEvent, int> counts = Names.ToDictionary(each => each.Event, _ => 0);
    private readonly SortedSet<CoveredEvent> required = [];
    private readonly SortedSet<string> warnings = new(StringComparer.Ordinal);
    private int seeds, faults;

    public bool HasExplored { get; private set; }

    /// <summary>The required events that no run had.</summary>
    public IReadOnlyList<CoveredEvent> Missing => [.. required.Where(what => counts[what] == 0)];

    public IEnumerable<string> Lines => warnings.Select(warning => $"Warning: {warning}").Prepend(
        $"Seeds passed: {seeds}. Random faults: {faults}{string.Concat(Names.Select(it => $", {it.Name}: {counts[it.Event]}"))}."
        + (HasExplored && apiCounts.Count > 0 ? $" The app's {string.Join(", ", ApiCounts)}." : "")
        + (clusterRuns.Count == 0 ? "" : $" Akka.Cluster's {string.Join(", ", ClusterCounts)}."));

    private IEnumerable<string> ApiCounts => apiCounts.Select(it => $"{ApiNames[it.Key]}: {it.Value}");

    private IEnumerable<string> ClusterCounts =>
        ClusterNames.Select(it => $"{it.Name}: {clusterRuns.Sum(run => run.GetValueOrDefault(it.Change))}");

    public void Add(SpecRun run)
    {
        (seeds, faults, HasExplored) = (seeds + 1, faults + run.Faults.Count, HasExplored || run.HasExplored);
        foreach (var (what, _) in Names)
            counts[what] += run.CountOf(what);
        foreach (var (what, count) in run.ApiEvents)
            apiCounts[what] = apiCounts.GetValueOrDefault(what) + count;
        if (run.ClusterChanges is { } changes)
            clusterRuns.Add(changes);
        required.UnionWith(run.Required);
        warnings.UnionWith(run.Warnings);
    }
}
