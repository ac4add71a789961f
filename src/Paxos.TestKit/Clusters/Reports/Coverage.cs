namespace Paxos.TestKit.Clusters;

/// <summary>Adds up what the passed runs of a spec have covered.</summary>
internal sealed class Coverage
{
    private static readonly (CoveredEvent Event, string Name)[] Names =
    [
        (CoveredEvent.LeaderChange, "leader changes"), (CoveredEvent.UnknownOutcome, "unknown outcomes"),
        (CoveredEvent.ExpiredLock, "expired locks"), (CoveredEvent.Restart, "restarts"),
    ];

    private readonly Dictionary<CoveredEvent, int> counts = Names.ToDictionary(each => each.Event, _ => 0);
    private readonly SortedSet<CoveredEvent> required = [];
    private readonly SortedSet<string> warnings = new(StringComparer.Ordinal);
    private int seeds, faults;

    public bool HasExplored { get; private set; }

    /// <summary>The required events that no run had.</summary>
    public IReadOnlyList<CoveredEvent> Missing => [.. required.Where(what => counts[what] == 0)];

    public IEnumerable<string> Lines => warnings.Select(warning => $"Warning: {warning}").Prepend(
        $"Seeds passed: {seeds}. Random faults: {faults}{string.Concat(Names.Select(it => $", {it.Name}: {counts[it.Event]}"))}.");

    public void Add(SpecRun run)
    {
        (seeds, faults, HasExplored) = (seeds + 1, faults + run.Faults.Count, HasExplored || run.HasExplored);
        foreach (var (what, _) in Names)
            counts[what] += run.CountOf(what);
        required.UnionWith(run.Required);
        warnings.UnionWith(run.Warnings);
    }
}
