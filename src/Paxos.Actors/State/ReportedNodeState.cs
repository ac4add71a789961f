using System.Collections.Concurrent;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>What the status, the metrics and the log lines say about the node. No protocol depends on it. Any thread may use it.</summary>
internal sealed class ReportedNodeState(TimeProvider time, Notices notices)
{
    public CallTimes Calls { get; } = new(time);

    public Notices Notices => notices;

    public DamageBoard Damage { get; } = new(notices);

    /// <summary>Ends the error of a call that has reached no quorum. Empty unless a quarantine keeps this node from a member.</summary>
    public string QuarantineCause { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = "";

    /// <summary>Asks for a restart while quarantines leave this node without a quorum. Otherwise null.</summary>
    public string? QuarantineRestart { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="NodeStatus.Healing"/>
    public HealingStatus? Healing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="Protocol.Healing.VoteReadiness.StandsBy"/>
    public bool StandsBy { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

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
