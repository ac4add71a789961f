using System.Collections.Concurrent;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>What the status, the metrics and the log lines say about the node. No protocol depends on it. Any thread may use it.</summary>
internal sealed class ReportedNodeState(TimeProvider time)
{
    public CallTimes Calls { get; } = new(time);

    public DamageBoard Damage { get; } = new();

    /// <inheritdoc cref="NodeStatus.Notices"/>
    public IReadOnlyList<string> Notices { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <inheritdoc cref="Storage.JournalNumber.Warnings"/>
    public IReadOnlyList<string> JournalWarnings { get; set; } = [];

    /// <summary>A notice for each quarantine between this node and a member.</summary>
    public IReadOnlyList<string> Quarantines { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>Ends the error of a call that has reached no quorum. Empty unless a quarantine keeps this node from a member.</summary>
    public string QuarantineCause { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = "";

    /// <summary>Why the node cannot write the members to its journal. Null: it can.</summary>
    public string? UnwrittenMembers { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="NodeStatus.Healing"/>
    public HealingStatus? Healing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public GroupRollout Rollout { get; init; } = new(isNewNode: false);

    public Func<long?>? JournalBytes { get; init; }

    /// <summary>Returns the free space on the disk of the data directory, in bytes. Null: it is unknown.</summary>
    public Func<long?>? FreeBytes { get; init; }

    /// <summary>Why each peer could not be reached when it last was silent.</summary>
    public ConcurrentDictionary<NodeId, string> Problems { get; } = new();

    /// <summary>Why this node ignores another one, and what to do. Null: it does not.</summary>
    public ConcurrentDictionary<NodeId, string?> Conflicts { get; } = new();

    /// <summary>Returns why the peer is silent. Null: it is not, or the cause is unknown.</summary>
    public string? ProblemOf(NodeId peer, PeerBoard peers) =>
        peers.HasJustStarted || peers.HasRecentHeartbeat(peer) ? null : Problems.GetValueOrDefault(peer);
}
