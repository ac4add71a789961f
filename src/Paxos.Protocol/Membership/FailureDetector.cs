using System.Collections.Immutable;

namespace Paxos.Protocol.Membership;

/// <param name="Boot">Identifies the process. Each start has another number.</param>
internal readonly record struct HeardNode(NodeId Node, ulong Boot, EquatableArray<NodeId> Hears);

/// <summary>A heartbeat between two nodes. All their groups share it.</summary>
internal sealed record Ping(ulong Round, ulong Boot) : Message
{
    /// <summary>The groups whose state machine has versions or open additions on the sender. Most nodes have none.</summary>
    public EquatableArray<GroupId> Versioned { get; init; }
}

/// <summary>The <see cref="Log.IStateMachine.NewestVersion"/> of a group on one node.</summary>
internal readonly record struct MachineVersion(GroupId Group, int Newest, AnnouncedShape Shape = default);

/// <param name="Asker">The process that sent the <see cref="Ping"/>.</param>
/// <param name="IsNew">True if the sender's process began to hear other nodes so recently that it cannot have led.</param>
/// <param name="Rules">The newest <see cref="Log.LogRules"/> that the sender supports, or 0.</param>
internal sealed record Pong(
    ulong Round, ulong Asker, ulong Boot, EquatableArray<NodeId> Hears, EquatableArray<HeardNode> Reports, bool IsNew = false, ulong Rules = 0) : Message
{
    /// <summary>True if the sender is still copying decisions, so that a new epoch would have to wait for it.</summary>
    public bool LacksDecisions { get; init; }

    /// <summary>The versions of those groups in <see cref="Ping.Versioned"/> that the sender hosts.</summary>
    public EquatableArray<MachineVersion> Versions { get; init; }

    /// <summary>The groups whose replay on the sender has not passed its check. No version of their machines may come into force.</summary>
    public EquatableArray<GroupId> Withheld { get; init; }

    /// <summary>Returns the process of this node that the sender last heard, or 0.</summary>
    public ulong BootOf(NodeId node)
    {
        foreach (var reported in Reports.AsSpan())
        {
            if (reported.Node == node)
                return reported.Boot;
        }
        return 0;
    }
}

/// <summary>The nodes that one node hears, with the last answer of each.</summary>
internal sealed record Connectivity(ImmutableSortedDictionary<NodeId, Pong> Heard)
{
    public static readonly Connectivity Nobody = new(ImmutableSortedDictionary<NodeId, Pong>.Empty);

    /// <summary>The newest <see cref="Log.LogRules"/> that this process supports.</summary>
    public ulong Rules { get; init; }

    /// <inheritdoc cref="HeardNode.Boot"/>
    public ulong Boot { get; init; }

    /// <summary>The state machines of this process that have a version above 0.</summary>
    public EquatableArray<MachineVersion> Versions { get; init; }

    /// <inheritdoc cref="RoundTrips.Distant"/>
    public ImmutableDictionary<NodeId, ulong> Distant { get; init; } = ImmutableDictionary<NodeId, ulong>.Empty;

    public bool Hears(NodeId node) => Heard.ContainsKey(node);

    /// <summary>Returns the <see cref="RoundTrip.Ms"/> to the node.</summary>
    public ulong RoundTripMs(NodeId node) => Distant.GetValueOrDefault(node);

    /// <inheritdoc cref="Pong.LacksDecisions"/>
    public bool LacksDecisions(NodeId node) => Heard.TryGetValue(node, out var pong) && pong.LacksDecisions;

    /// <summary>Returns true if the group is among the node's <see cref="Pong.Withheld"/> ones.</summary>
    public bool Withholds(NodeId node, GroupId group) => Heard.TryGetValue(node, out var pong) && pong.Withheld.AsSpan().Contains(group);

    /// <summary>Returns true if a node withholds the group, and the voters that are known not to do so are no majority.</summary>
    public bool Doubts(GroupId group, NodeId self, Configuration configuration)
    {
        var isWithheld = false;
        foreach (var (_, pong) in Heard)
            isWithheld |= pong.Withheld.AsSpan().Contains(group);
        if (!isWithheld)
            return false;
        var others = new Quorum(configuration);
        foreach (var voter in configuration.Voters.AsSpan())
        {
            if (voter.Id == self || (Hears(voter.Id) && !Withholds(voter.Id, group)))
                others.Add(voter.Id);
        }
        return !others.IsMajority;
    }

    /// <summary>Returns true if a node has finished its copy of the decisions since the earlier view.</summary>
    public bool HasCopyEnded(Connectivity before) => Heard.Keys.Any(node => before.LacksDecisions(node) && !LacksDecisions(node));

    /// <summary>Returns the nodes that the given node hears, as it or another node has told. Null: no node has told.</summary>
    public IReadOnlyList<NodeId>? HeardBy(NodeId node)
    {
        if (Heard.TryGetValue(node, out var own))
            return own.Hears;
        foreach (var pong in Heard.Values)
        {
            foreach (var report in pong.Reports.AsSpan())
            {
                if (report.Node == node)
                    return report.Hears;
            }
        }
        return null;
    }

    /// <summary>Returns the newest rules that all these nodes support, or 0 if one of them is not heard.</summary>
    public ulong RulesOf(NodeId self, ReadOnlySpan<NodeId> nodes)
    {
        var shared = ulong.MaxValue;
        foreach (var node in nodes)
            shared = Math.Min(shared, node == self ? Rules : Heard.TryGetValue(node, out var pong) ? pong.Rules : 0);
        return shared;
    }
}

/// <summary>
/// Finds out which nodes this node hears, for all its groups. Each answer also says which nodes its sender hears, as in OmniPaxos (EuroSys
/// 2023, section 5).
/// </summary>
/// <param name="patience">
/// The number of rounds without an answer after which a node is not heard any more. Late answers raise it to at most five times this
/// number.
/// </param>
/// <param name="hosted">All groups of this node.</param>
internal sealed class FailureDetector(NodeId self, ulong boot, int patience, ulong rules = 0, IReadOnlyList<MachineVersion>? hosted = null)
{
    private readonly Dictionary<GroupId, MachineVersion> machines = (hosted ?? []).ToDictionary(machine => machine.Group);
    private EquatableArray<GroupId> versioned = new([.. Versioned(hosted).Select(machine => machine.Group)]);
    private readonly SortedDictionary<NodeId, Answer> answers = [];
    private ImmutableArray<NodeId> peers = [];
    private ulong round;

    // The round in which this process first heard another node.
    private ulong? firstHeard;

    // The lateness of each node is halved after this many rounds.
    private const ulong LatenessKept = 300;

    /// <param name="Lateness">The highest number of rounds by which an answer was late.</param>
    /// <param name="BrokenThrough">The last round in which the connection was broken.</param>
    private readonly record struct Answer(ulong Round, Pong Pong, ulong Lateness, ulong BrokenThrough);

    public Connectivity View { get; private set; } =
        Connectivity.Nobody with { Boot = boot, Rules = rules, Versions = new([.. Versioned(hosted)]) };

    /// <inheritdoc cref="Pong.LacksDecisions"/>
    public bool LacksDecisions { get; set; }

    /// <inheritdoc cref="Pong.Withheld"/>
    public EquatableArray<GroupId> Withheld { get; set; }

    public void SetPeers(IEnumerable<NodeId> nodes)
    {
        peers = [.. nodes.Where(node => node != self).Distinct().Order()];
        foreach (var gone in answers.Keys.Except(peers).ToList())
            answers.Remove(gone);
    }

    /// <summary>Call this before the first round too, because an answer without the group says that its sender does not host it.</summary>
    public void Announce(GroupId group, AnnouncedShape shape)
    {
        var wasOpen = machines[group].Shape.IsOpen;
        machines[group] = machines[group] with { Shape = shape };
        if (wasOpen != shape.IsOpen)
            versioned = new([.. machines.Values.Where(each => each.Newest > 0 || each.Shape.IsOpen).Select(each => each.Group)]);
    }

    /// <summary>Begins a round. Returns true if the view has changed.</summary>
    public bool OnRound(Effects effects)
    {
        var changed = Look();
        round++;
        if (round % LatenessKept == 0)
        {
            foreach (var (node, answer) in answers.ToList())
                answers[node] = answer with { Lateness = answer.Lateness / 2 };
        }
        foreach (var peer in peers)
            effects.SendNow(peer, new Ping(round, boot) { Versioned = versioned });
        return changed;
    }

    /// <summary>Returns true if the view has changed.</summary>
    public bool On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case Ping ping:
                effects.SendNow(from, new Pong(
                    ping.Round,
                    ping.Boot,
                    boot,
                    View.Heard.Keys.ToImmutableArray(),
                    View.Heard.Select(heard => new HeardNode(heard.Key, heard.Value.Boot, heard.Value.Hears)).ToImmutableArray(),
                    IsNew: (firstHeard ?? round) + (ulong)patience >= round,
                    rules)
                {
                    LacksDecisions = LacksDecisions,
                    Withheld = Withheld,
                    Versions = ping.Versioned.Count == 0 ? default : VersionsOf(ping.Versioned),
                });
                return false;
            // The answer to an earlier process of this node may have a higher round. It would hide newer answers.
            case Pong pong when pong.Asker == boot && peers.Contains(from) && (!answers.TryGetValue(from, out var last) || pong.Round > last.Round):
                // After such a long silence, the connection was broken. The answers that it has delayed do not show the usual lateness.
                var brokenThrough = round - Math.Min(last.Round, round) > 5 * (ulong)patience ? round : last.BrokenThrough;
                var late = pong.Round <= brokenThrough ? 0 : Math.Min(round - Math.Min(pong.Round, round), 2 * (ulong)patience);
                answers[from] = new Answer(pong.Round, pong, Math.Max(late, last.Lateness), brokenThrough);
                return Look();
            default:
                return false;
        }
    }

    /// <summary>The node's process has probably ended. A wrong report does no harm, because the next answer corrects it.</summary>
    public bool OnEnded(NodeId node) => answers.Remove(node) && Look();

    private static IEnumerable<MachineVersion> Versioned(IReadOnlyList<MachineVersion>? hosted) =>
        hosted?.Where(machine => machine.Newest > 0) ?? [];

    private EquatableArray<MachineVersion> VersionsOf(EquatableArray<GroupId> groups) =>
        new([.. groups.Where(machines.ContainsKey).Select(group => machines[group])]);

    private bool Look()
    {
        var heard = answers
            .Where(answer => answer.Value.Round + (ulong)patience + 2 * answer.Value.Lateness >= round)
            .ToImmutableSortedDictionary(answer => answer.Key, answer => answer.Value.Pong with { Round = 0 });
        if (heard.SequenceEqual(View.Heard))
            return false;
        firstHeard ??= round;
        View = View with { Heard = heard };
        return true;
    }
}
