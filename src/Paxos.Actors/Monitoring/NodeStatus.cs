using System.Collections.Immutable;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Monitoring;

public enum NodeState
{
    /// <summary>The nodes have not found each other yet, or this node waits to be made a member. It does not vote yet.</summary>
    Forming,

    /// <summary>The node is reading its journal.</summary>
    Recovering,

    Running,

    /// <summary>The node was removed, or its identity or data differs from what the other nodes remember.</summary>
    Refused,

    /// <summary>
    /// The data are damaged or unreadable, the node has met an error that it cannot repair, or the actor system has stopped.
    /// </summary>
    Failed,
}

/// <summary>What a node knows about itself and the others. Reading it sends no messages.</summary>
/// <remarks><c>ToString</c> prints the items of the lists. System.Text.Json writes the node ids as strings.</remarks>
/// <param name="Incarnation">Null until it is known.</param>
/// <param name="Reason">Why the node takes no part, and what to do, or null.</param>
public sealed record NodeStatus(
    string Cluster,
    [property: NodeIdsAsText] NodeId Node,
    Incarnation? Incarnation,
    NodeState State,
    string? Reason,
    [property: NodeIdsAsText] IReadOnlyList<GroupStatus> Groups,
    [property: NodeIdsAsText] IReadOnlyList<PeerStatus> Peers)
{
    /// <summary>
    /// True if the node is running, and in every group has a leader, a quorum and no problem, and has caught up with the log. An
    /// optional group needs no leader. A node that is to become a voter must vote in every group and on decisions. A voter
    /// needs room for decisions, as long as the voters with room are a quorum.
    /// </summary>
    public bool IsReady => State == NodeState.Running
        && Groups.All(group => group is { QuorumConnected: true, Reason: null } && (group.IsOptional || group.Leader is not null));

    /// <summary>
    /// True if the last change of the members is done. Then each new voter has its vote, and a quorum of the voters has all data and decisions.
    /// It is false while this node cannot write its journal or its store of decisions.
    /// </summary>
    public bool HasSettled { get; init; }

    /// <summary>Null: self-healing is off on this node, or the node takes no part.</summary>
    public HealingStatus? Healing { get; init; }

    /// <summary>The value of <c>paxos.election.preferred-leaders</c> on this node.</summary>
    [NodeIdsAsText]
    public IReadOnlyList<NodeId> PreferredLeaders { get; init; } = [];

    /// <summary>Problems and their remedies, such as a damaged file, two nodes with one id, or a majority without its disks.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];

    /// <summary>True if the port for nodes and apps takes only TLS, and false if it takes none. Null: it takes both.</summary>
    internal bool? UsesTls { get; init; }

    /// <summary>What the node still needs to be ready, and what to do. Null if it is ready.</summary>
    public string? Missing => Obstacle is { } obstacle ? string.Join(' ', Notices.Prepend(obstacle).Distinct()) : null;

    /// <summary>
    /// Returns the status for a readiness probe. It leaves out each group that was added to the formed cluster, while a majority of the
    /// voters lacks its state machine. Otherwise a rollout that waits for <see cref="IsReady"/> could never add one.
    /// </summary>
    public NodeStatus WithoutPendingGroups() => this with { Groups = [.. Groups.Where(group => !group.IsPending)] };

    /// <summary><see cref="Missing"/> without the notices.</summary>
    internal string? Obstacle => State switch
    {
        NodeState.Running when IsReady => null,
        NodeState.Running when Groups.FirstOrDefault(group => group.Reason is not null) is { Reason: { } reason } => reason,
        NodeState.Running when Groups.All(group => group.QuorumConnected) =>
            $"Node {Node} hears a quorum, but does not know a leader yet.{Pending}",
        NodeState.Running => $"Node {Node} does not hear a quorum of the voters.{Problems}",
        NodeState.Forming => $"Node {Node} takes no part yet. {Reason}",
        NodeState.Recovering => $"Node {Node} is reading its journal.",
        _ => Reason ?? $"Node {Node} takes no part.",
    };

    private string Pending => Groups.FirstOrDefault(group => group is { IsPending: true, IsOptional: false }) is { } pending
        ? $" Group {pending.Group} waits until a majority of the voters has its state machine."
        : "";

    private string Problems => string.Concat(Peers.Select(peer =>
        peer.Conflict is not null ? $" {peer.Conflict}"
        : peer.Problem is not null ? $" Node {peer.Id} at {peer.Problem}."
        : ""));

    public override string ToString() => StatusText.Of(this);
}

/// <param name="QuorumConnected">True if the node hears a quorum of the voters. A voter counts itself.</param>
public sealed record GroupStatus(
    string Group,
    bool QuorumConnected,
    IReadOnlyList<MemberStatus> Voters,
    IReadOnlyList<MemberStatus> Learners)
{
    /// <summary>The number of the configuration in force, from 1. 0: the members are still those in the settings.</summary>
    public uint Epoch { get; init; }

    /// <summary>The slot of the configuration, or 0 for the first one.</summary>
    public ulong ConfigurationSlot { get; init; }

    /// <summary>What prevents this node from doing its part in the group, and what to do, or null.</summary>
    public string? Reason { get; init; }

    /// <summary>Null: there is no leader that this node can reach.</summary>
    public NodeId? Leader { get; init; }

    /// <summary>True if the node can be ready while this group has no leader.</summary>
    public bool IsOptional { get; init; }

    /// <summary>See <see cref="NodeStatus.WithoutPendingGroups"/>.</summary>
    internal bool IsPending { get; init; }

    /// <summary>The protocol that keeps the log of the group: one of <see cref="ProtocolNames"/>.</summary>
    public string Protocol { get; init; } = ProtocolNames.Paxos;

    /// <summary>The leader's ballot, or the highest that this node has heard of. With Raft, its round is the term.</summary>
    public Ballot Ballot { get; init; }

    /// <summary>Slots up to this one are chosen, as far as this node has heard.</summary>
    public ulong Chosen { get; init; }

    /// <summary>Slots up to this one are applied on this node.</summary>
    public ulong Applied { get; init; }

    /// <summary>Slots up to this one are in a durable snapshot, and no longer in the journal.</summary>
    public ulong Trimmed { get; init; }

    /// <summary>The version of the state machine that is in force, as far as this node has applied the log. 0 without versions.</summary>
    public int Version { get; init; }

    /// <summary>
    /// True if the replica of this node has stopped until its next start, because it differs from the others or cannot apply an entry.
    /// The node still votes. <see cref="Reason"/> says what to do.
    /// </summary>
    public bool IsStopped { get; init; }

    /// <summary>On the leader: the number of chosen slots that each other node still lacks.</summary>
    [NodeIdsAsText]
    public IReadOnlyDictionary<NodeId, ulong> Lags { get; init; } = ImmutableDictionary<NodeId, ulong>.Empty;

    /// <summary>The size of the journal file in bytes, for all groups. Null: the journal is not a file.</summary>
    public long? JournalBytes { get; init; }

    public override string ToString() => StatusText.Of(this);
}

/// <param name="Epoch">From 1.</param>
/// <param name="Slot">The slot of the configuration, or 0 for the first one.</param>
public sealed record ConfigurationStatus(uint Epoch, ulong Slot, IReadOnlyList<MemberStatus> Voters, IReadOnlyList<MemberStatus> Learners)
{
    public override string ToString() => StatusText.Of(this);
}

/// <param name="Incarnation">Null: the node has not been heard yet.</param>
/// <param name="Address">Host and port of its remoting.</param>
/// <param name="Http">The address of the node's HTTP server. Null: it has none, or was not heard yet.</param>
public sealed record MemberStatus(NodeId Id, Incarnation? Incarnation, string Address, string? Http);

/// <param name="HeardAgo">The time since the last heartbeat from the node, or null if none has arrived.</param>
public sealed record PeerStatus(NodeId Id, TimeSpan? HeardAgo)
{
    /// <summary>The addresses tried for a silent node, with the errors: "10.0.0.2:4053: Connection refused". Otherwise null.</summary>
    public string? Problem { get; init; }

    /// <summary>Why this node ignores the other one, because their settings differ, and what to do. Otherwise null.</summary>
    public string? Conflict { get; init; }

    /// <summary>True if this node's failure detector hears the node. Elections depend on it.</summary>
    public bool IsHeard { get; init; }

    /// <summary>The nodes that the node hears, as far as this node has been told. Null: it has not been told.</summary>
    public IReadOnlyList<NodeId>? Hears { get; init; }

    public override string ToString() => StatusText.Of(this);
}

/// <summary>What self-healing has done and waits for, as one member sees it.</summary>
/// <param name="WantedVoters">The value of <c>paxos.healing.voters</c> on this node.</param>
/// <param name="Waits">Why a change is not made yet, and what an operator can do. Empty: there is nothing to wait for.</param>
/// <param name="Changes">The last ten changes, the oldest first. They come from the log, so all members have the same.</param>
public sealed record HealingStatus(int WantedVoters, bool IsPaused, IReadOnlyList<string> Waits, IReadOnlyList<HealingChange> Changes)
{
    public override string ToString() => StatusText.Of(this);
}

/// <param name="Epoch">The number of the configuration that the change has made.</param>
/// <param name="Reason">What was changed, and why.</param>
public sealed record HealingChange(uint Epoch, string Reason);
