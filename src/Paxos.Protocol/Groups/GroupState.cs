using Paxos.Protocol.Log;

namespace Paxos.Protocol.Groups;

internal enum Obstacle
{
    /// <summary>The node's copy of the state differs from the others.</summary>
    Diverged,

    /// <summary>The node runs no role of the group yet.</summary>
    Closed,

    /// <summary>A write would be on one disk only.</summary>
    Alone,
}

/// <summary>What one node knows of one group. <see cref="GroupLife"/> makes it. It is immutable, so any thread may read it.</summary>
internal sealed record GroupState(GroupId Group)
{
    /// <summary>Null: the group was never open.</summary>
    public InForce? InForce { get; init; }

    public NodeId Leader { get; init; }

    public Ballot Ballot { get; init; } = Ballot.None;

    public uint SettledEpoch { get; init; } = Configuration.FirstEpoch;

    /// <summary>The voters that must catch up before the configuration in force settles.</summary>
    public EquatableArray<NodeId> Lacking { get; init; }

    public bool IsJournalRead { get; init; }

    /// <summary>Why this node no longer serves the group, or null.</summary>
    public string? Fault { get; init; }

    /// <summary>Why this node runs no role of the group yet, or null.</summary>
    public string? WhyClosed { get; init; }

    /// <summary>Why the node refuses writes while the group has one voter and the cluster has three or more, or null.</summary>
    public string? WhyAlone { get; init; }

    /// <summary>
    /// Returns true if a quorum of the configuration's voters holds the log. Before that, the loss of one disk may lose acknowledged
    /// entries.
    /// </summary>
    public bool HasSettled(uint epoch) => SettledEpoch >= epoch;

    /// <summary>Returns why this node refuses a call, or null.</summary>
    public (Obstacle Obstacle, string Why)? RefusalOf(bool isWrite) =>
        Fault is not null ? (Obstacle.Diverged, Fault)
        : WhyClosed is not null ? (Obstacle.Closed, WhyClosed)
        : isWrite && WhyAlone is not null ? (Obstacle.Alone, WhyAlone)
        : null;

    /// <summary>Returns why this node is not ready to serve the group, or null.</summary>
    public string? WhyNotReady(NodeId self, CatchUp catchUp, long nowMs) =>
        Fault ?? WhyClosed ?? (IsJournalRead ? WhyAlone : $"This node is opening the log of group {Group}.")
        ?? catchUp.Reason(Group, isFollower: Leader != default && Leader != self, nowMs);

    public GroupState Close() => this with
    {
        Leader = default,
        Ballot = Ballot.None,
        WhyClosed = $"Group {Group} has not begun. It begins when a majority of the voters is up and hosts it. Each other voter "
            + "must have run this version at some time since the members first changed, or must be removed.",
    };
}
