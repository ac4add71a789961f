using System.Collections.Immutable;

namespace Paxos.Protocol.Membership;

/// <summary>What a member says about its groups, apart from those of the registers.</summary>
/// <param name="Hosted">The groups that the member hosts, sorted.</param>
/// <param name="Begun">The groups in which the member has stored an entry, hosted or not, sorted.</param>
internal sealed record GroupReport(Member Member, EquatableArray<string> Hosted, EquatableArray<string> Begun)
{
    public void Write(CanonicalWriter writer)
    {
        writer.Node(Member.Id);
        writer.Incarnation(Member.Incarnation);
        foreach (var groups in (ReadOnlySpan<EquatableArray<string>>)[Hosted, Begun])
        {
            writer.Number((ulong)groups.Count);
            foreach (var group in groups)
                writer.Text(group);
        }
    }

    public static GroupReport Read(ref CanonicalReader reader) =>
        new(new Member(reader.Node(), reader.Incarnation()), ReadGroups(ref reader), ReadGroups(ref reader));

    private static ImmutableArray<string> ReadGroups(ref CanonicalReader reader)
    {
        var groups = new string[reader.Count()];
        for (var i = 0; i < groups.Length; i++)
            groups[i] = reader.Text();
        return [.. groups];
    }
}

/// <summary>
/// Decides the first configuration of each group that is added after the members have changed. The roster is part of the replicated state of
/// the group in which the members change, so all nodes agree on it. It is immutable.
/// </summary>
/// <remarks>
/// <para>
/// Invariant: the entries of a group are chosen in one line of configurations. A group that exists already began with the genesis, and goes
/// on from there. A new group begins with the configuration in force when a quorum of the voters hosts it.
/// </para>
/// <para>
/// A group counts as new only if every voter has reported and none has stored an entry of it. A quorum is not enough, because one founder
/// alone may have chosen entries. From its first report on, a member takes no part in any other group until the roster names its start.
/// So a report stays true, and a new group does not need the voters that are down.
/// </para>
/// </remarks>
internal sealed class GroupRoster : IEquatable<GroupRoster>
{
    public static readonly GroupRoster Empty = new(
        ImmutableSortedDictionary<NodeId, GroupReport>.Empty, ImmutableSortedDictionary.Create<string, Configuration?>(StringComparer.Ordinal));

    private readonly ImmutableSortedDictionary<NodeId, GroupReport> reports;

    private GroupRoster(ImmutableSortedDictionary<NodeId, GroupReport> reports, ImmutableSortedDictionary<string, Configuration?> starts) =>
        (this.reports, Starts) = (reports, starts);

    /// <summary>The first configuration of each group that may run. Null: the genesis. An item never changes.</summary>
    public ImmutableSortedDictionary<string, Configuration?> Starts { get; }

    public GroupReport? ReportOf(Member member) => reports.GetValueOrDefault(member.Id) is { } report && report.Member == member ? report : null;

    /// <summary>Returns the roster after this report was applied in the log.</summary>
    public GroupRoster After(GroupReport report, Configuration inForce)
    {
        if (!inForce.Names(report.Member))
            return this;
        var begun = report.Begun.Distinct().Where(group => !Starts.ContainsKey(group)).Select(group => new KeyValuePair<string, Configuration?>(group, null));
        return With(report).With(begun).After(inForce);
    }

    /// <summary>Returns the roster after this configuration was applied in the log.</summary>
    public GroupRoster After(Configuration inForce)
    {
        var former = reports.Values.Where(report => !inForce.Names(report.Member)).Select(report => report.Member.Id);
        var next = new GroupRoster(reports.RemoveRange(former), Starts);
        if (inForce.Voters.Any(voter => ReportOf(voter) is null))
            return next;
        return next.With(
            from name in next.reports.Values.SelectMany(report => report.Hosted).Distinct()
            where !Starts.ContainsKey(name) && inForce.HasQuorum(voter => ReportOf(voter)!.Hosted.Contains(name))
            select new KeyValuePair<string, Configuration?>(name, inForce));
    }

    public GroupRoster With(GroupReport report) => new(reports.SetItem(report.Member.Id, report), Starts);

    public GroupRoster With(IEnumerable<KeyValuePair<string, Configuration?>> starts) => new(reports, Starts.SetItems(starts));

    /// <summary>
    /// Returns the configuration with which a node runs a group, or null if the node must wait. This roster is the node's durable copy.
    /// </summary>
    /// <param name="genesis">The configuration that formed the cluster, or that added the node.</param>
    public Configuration? FirstOf(string group, Member self, Configuration genesis)
    {
        // A node that was added later begins with a newer configuration than its log.
        if (Starts.TryGetValue(group, out var start))
            return start?.Epoch > genesis.Epoch ? start : genesis;
        return ReportOf(self) is { } report && !report.Begun.Contains(group) ? null : genesis;
    }

    public bool Equals(GroupRoster? other) => other is not null && reports.SequenceEqual(other.reports) && Starts.SequenceEqual(other.Starts);

    public override bool Equals(object? obj) => Equals(obj as GroupRoster);

    public override int GetHashCode() => HashCode.Combine(reports.Count, Starts.Count);

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)reports.Count);
        foreach (var report in reports.Values)
            report.Write(writer);
        writer.Number((ulong)Starts.Count);
        foreach (var (group, start) in Starts)
        {
            writer.Text(group);
            writer.Value(start?.Encode());
        }
    }

    /// <exception cref="FormatException">The bytes are not a roster.</exception>
    public static GroupRoster Read(ref CanonicalReader reader)
    {
        var roster = Empty;
        for (var count = reader.Count(); count > 0; count--)
            roster = roster.With(GroupReport.Read(ref reader));
        for (var count = reader.Count(); count > 0; count--)
            roster = roster.With([new(reader.Text(), reader.Value() is { } start ? Configuration.Decode(start) : null)]);
        return roster;
    }
}

/// <summary>This node's copy of the roster: its own report, and the starts of its groups.</summary>
internal sealed record RosterKept(GroupRoster Roster) : Event;
