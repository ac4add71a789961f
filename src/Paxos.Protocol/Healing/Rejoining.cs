namespace Paxos.Protocol.Healing;

/// <summary>What a member has told a node that is out.</summary>
/// <param name="Hears">The other members that it hears.</param>
/// <param name="SaysRemoved">True if it knows that an operator has removed the node.</param>
internal sealed record MemberReport(Member From, Configuration Members, IReadOnlyCollection<NodeId> Hears, bool SaysRemoved);

/// <summary>
/// Decides when a node that is out for good sets its data aside, and joins as an empty node. The cluster must show that it needs neither
/// those data nor the process that has the node's id: a quorum serves, and nobody hears that process.
/// </summary>
/// <param name="own">The last configuration that names this node.</param>
internal sealed class Rejoining(Member self, Configuration own, HealingPolicy policy)
{
    private readonly Configuration own = own;
    private readonly Dictionary<Member, (MemberReport Report, TimeSpan At)> reports = [];

    // Counted in heartbeats, so that a pause of this process does not end the wait.
    private TimeSpan clock;
    private TimeSpan vacantFor;
    private bool wasRemoved;

    /// <summary>The newest configuration of this node's cluster or of its successor.</summary>
    public Configuration Newest { get; private set; } = own;

    /// <summary>True if the node is of a kind that may rejoin. It then keeps asking the members.</summary>
    public bool IsCandidate => !wasRemoved && (Newest.Lineage == own.Lineage ? IsReplaced : policy.RejoinsAfterRestore);

    public bool IsDue => vacantFor >= policy.ReplaceAfter;

    // Without a recorded lineage, only a common member shows that the cluster is the same.
    private bool IsReplaced => !Newest.IsOfClusterAfter(own)
        && (own.Lineage != default || Newest.Voters.Any(own.Names))
        && Newest.FindOrEvicted(self.Id) is { } replacement && replacement != self;

    public void Hear(MemberReport report)
    {
        var theirs = report.Members;
        if (theirs.Lineage.Succeeds(Newest.Lineage) || (theirs.Lineage == Newest.Lineage && theirs.Epoch > Newest.Epoch))
            Newest = theirs;
        if (!Newest.Names(report.From))
            return;
        reports[report.From] = (report, clock);
        wasRemoved |= report.SaysRemoved;
    }

    public void OnBeat(TimeSpan interval)
    {
        clock += interval;
        var recent = reports.Values.Where(each => clock - each.At <= policy.SilentAfter).Select(each => each.Report).ToList();
        var isIdInUse = recent.Exists(report => report.From.Id == self.Id || report.Hears.Contains(self.Id));
        var serves = Newest.HasQuorum(voter =>
            recent.Exists(report => report.From == voter && Newest.IsQuorumHeard(voter.Id, report.Hears.Contains)));
        vacantFor = IsCandidate && serves && !isIdInUse && !Newest.Healing.IsPaused ? vacantFor + interval : TimeSpan.Zero;
    }

    /// <summary>Returns the members that an operator has removed, and those that they had replaced.</summary>
    /// <param name="history">Configurations of one cluster, the oldest first.</param>
    public static IEnumerable<Member> RemovedIn(IReadOnlyList<Configuration> history) =>
        from index in Enumerable.Range(1, Math.Max(0, history.Count - 1))
        let next = history[index]
        where next.Epoch == history[index - 1].Epoch + 1
        from id in history[index - 1].Everyone.Except(next.Everyone).Except(next.Healing.Evicted.Select(member => member.Id))
        from member in history.Take(index).Select(earlier => earlier.Find(id)).OfType<Member>()
        select member;
}
