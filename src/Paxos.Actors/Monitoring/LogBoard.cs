using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Monitoring;

/// <summary>The state of one log on this node. Any thread may read it.</summary>
internal sealed class LogBoard
{
    private ulong chosen;
    private ulong applied;
    private ulong trimmed;
    private ulong index;
    private ulong rules;
    private long stateBytes;
    private long keyBytes;
    private volatile InForce? inForce;
    private volatile string? fault;
    private volatile string? trouble;
    private volatile bool isRead;
    private volatile bool hasEntries;
    private volatile string? closed;
    private volatile string? alone;
    private volatile Led led = new(default, Ballot.None);
    private volatile Settling settling = new(Configuration.FirstEpoch, []);
    private volatile ImmutableDictionary<NodeId, ulong> learned = ImmutableDictionary<NodeId, ulong>.Empty;

    /// <summary>Why this node no longer serves calls for the log, or null.</summary>
    public string? Fault { get => fault; set => fault = value; }

    public string? Trouble { get => trouble; set => trouble = value; }

    public bool IsRead { get => isRead; set => isRead = value; }

    /// <summary>True if this node has ever stored an entry of the log, as far as it has read its journal.</summary>
    public bool HasEntries { get => hasEntries; set => hasEntries = value; }

    /// <summary>Why this node runs no role of the group yet, or null. See <see cref="GroupRoster"/>.</summary>
    public string? Closed { get => closed; set => closed = value; }

    /// <summary>Set while the group has one voter, in a cluster of three voters or more. This node then takes no commands for it.</summary>
    public string? Alone { get => alone; set => alone = value; }

    /// <summary>Null: the log was never opened.</summary>
    public CatchUp? CatchUp { get; set; }

    public string? Reason => Problem ?? closed ?? (isRead ? alone : "This node is reading its log of the group.");

    public long StateBytes { get => Volatile.Read(ref stateBytes); set => Volatile.Write(ref stateBytes, value); }

    /// <summary>The memory of the idempotency keys.</summary>
    public long KeyBytes { get => Volatile.Read(ref keyBytes); set => Volatile.Write(ref keyBytes, value); }

    /// <summary>A problem that does not go away by itself, or null.</summary>
    public string? Problem => fault ?? trouble;

    public LogCounts Counts { get; } = new();

    public NodeId Leader => led.Leader;

    public Ballot Ballot => led.Ballot;

    public ulong Chosen { get => Volatile.Read(ref chosen); set => Volatile.Write(ref chosen, value); }

    public ulong Applied { get => Volatile.Read(ref applied); set => Volatile.Write(ref applied, value); }

    public ulong Trimmed { get => Volatile.Read(ref trimmed); set => Volatile.Write(ref trimmed, value); }

    /// <summary>The number of commands that were applied since the cluster was formed.</summary>
    public ulong Index { get => Volatile.Read(ref index); set => Volatile.Write(ref index, value); }

    public ulong Rules { get => Volatile.Read(ref rules); set => Volatile.Write(ref rules, value); }

    /// <summary>On the leader: the slot up to which each node has the log.</summary>
    public ImmutableDictionary<NodeId, ulong> Learned => learned;

    /// <summary>Null: the log is not open.</summary>
    public InForce? InForce => inForce;

    /// <summary>Ignores configurations that are older than the current one.</summary>
    public void Adopt(InForce applied)
    {
        if (inForce is not { } now || applied.Configuration.Epoch >= now.Configuration.Epoch)
            inForce = applied;
    }

    /// <summary>
    /// Returns true if a quorum of the configuration's voters holds the log. Before that, the loss of one disk may lose acknowledged
    /// entries.
    /// </summary>
    public bool HasSettled(uint epoch) => settling.Epoch >= epoch;

    public IReadOnlyList<NodeId> Lacking => settling.Lacking;

    public void Settle(uint epoch, IReadOnlyList<NodeId> lacking) => settling = new Settling(Math.Max(epoch, settling.Epoch), lacking);

    public void Lead(NodeId leader, Ballot ballot) => led = new Led(leader, ballot);

    public void Hear(NodeId node, ulong through) => learned = learned.SetItem(node, through);

    private sealed record Led(NodeId Leader, Ballot Ballot);

    private sealed record Settling(uint Epoch, IReadOnlyList<NodeId> Lacking);
}
