using System.Collections.Immutable;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Groups;

namespace Paxos.Actors.State;

/// <summary>Publishes what the actors of one log know to the other threads of the node. It decides nothing.</summary>
internal sealed class LogBoard(GroupId group, CatchUp catchUp, Platform platform)
{
    private ulong chosen;
    private ulong applied;
    private ulong trimmed;
    private ulong index;
    private ulong rules;
    private long stateBytes;
    private long keyBytes;
    private volatile Opening opening = new(new GroupState(group));
    private volatile string? trouble;
    private volatile ReplicaNotices notices = new();
    private volatile int version;
    private volatile bool hasEntries;
    private volatile ImmutableDictionary<NodeId, ulong> learned = ImmutableDictionary<NodeId, ulong>.Empty;

    public GroupState State => opening.State;

    /// <summary>Why the journal cannot be written, or null.</summary>
    public string? Trouble { get => trouble; set => trouble = value; }

    public ReplicaNotices Notices { get => notices; set => notices = value; }

    /// <summary>The version of the state machine that the learner has applied. It never falls, so a stale value is safe.</summary>
    public int Version { get => version; set => version = value; }

    /// <summary>True if this node has ever stored an entry of the log, as far as it has read its journal.</summary>
    public bool HasEntries { get => hasEntries; set => hasEntries = value; }

    public long StateBytes { get => Volatile.Read(ref stateBytes); set => Volatile.Write(ref stateBytes, value); }

    /// <summary>The memory of the idempotency keys.</summary>
    public long KeyBytes { get => Volatile.Read(ref keyBytes); set => Volatile.Write(ref keyBytes, value); }

    /// <summary>A problem that does not go away by itself, or null.</summary>
    public string? Problem => State.Fault ?? trouble;

    /// <summary>The slot of the newest durable snapshot, or 0.</summary>
    public ulong SnapshotSlot { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The paths of the snapshots that wait for their repair, by slot. Only the learner uses it.</summary>
    public SortedDictionary<ulong, string> DamagedSnapshots { get; } = [];

    public LogCounts Counts { get; } = new();

    public ulong Chosen { get => Volatile.Read(ref chosen); set => Volatile.Write(ref chosen, value); }

    public ulong Applied => Volatile.Read(ref applied);

    public ulong Trimmed { get => Volatile.Read(ref trimmed); set => Volatile.Write(ref trimmed, value); }

    /// <summary>The number of commands that were applied since the cluster was formed.</summary>
    public ulong Index { get => Volatile.Read(ref index); set => Volatile.Write(ref index, value); }

    public ulong Rules { get => Volatile.Read(ref rules); set => Volatile.Write(ref rules, value); }

    /// <summary>The log's time after the last applied slot. A stale value is too early, which only makes the log more careful.</summary>
    public ulong AppliedTimeMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Null until the learner starts.</summary>
    public LogTimeEstimate? Time { get; set; }

    /// <summary>On the leader: the slot up to which each node has the log.</summary>
    public ImmutableDictionary<NodeId, ulong> Learned => learned;

    public void Hear(NodeId node, ulong through) => learned = learned.SetItem(node, through);

    /// <summary>Publishes the state of a group that opens or closes. A supervisor that is still stopping can no longer change it.</summary>
    public Opening Replace(GroupState state) => opening = new Opening(state);

    // A lock, because a message from the learner for each slot would cost throughput.
    public void OnChosen(ulong slot, bool isFromPeer)
    {
        lock (catchUp)
            catchUp.OnChosen(slot, isFromPeer, platform.NowMs);
    }

    public void OnApplied(ulong slot)
    {
        Volatile.Write(ref applied, slot);
        lock (catchUp)
            catchUp.OnApplied(slot, platform.NowMs);
    }

    public void OnLearnerStopped()
    {
        lock (catchUp)
            catchUp.OnLearnerStopped();
    }

    public string? WhyNotReady(NodeId self)
    {
        lock (catchUp)
            return Problem ?? State.WhyNotReady(self, catchUp, platform.NowMs);
    }

    /// <summary>The state during one opening of the group. Only its supervisor sets it.</summary>
    public sealed class Opening(GroupState first)
    {
        private volatile GroupState state = first;

        public GroupState State { get => state; set => state = value; }
    }
}
