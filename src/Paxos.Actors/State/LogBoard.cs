using System.Collections.Immutable;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Groups;

namespace Paxos.Actors.State;

/// <summary>The facts that the actors of one log share, and that gate its protocol. Any thread may read them.</summary>
/// <inheritdoc cref="StatusBoard" path="/remarks"/>
internal sealed class LogBoard(GroupId group, CatchUp catchUp, Platform platform)
{
    private volatile Opening opening = new(new GroupState(group));
    private volatile AppliedLog progress = new(0, 0, 0, 0);
    private volatile RulesInForce inForce = new(0, 0);
    private volatile ImmutableDictionary<NodeId, ulong> learned = ImmutableDictionary<NodeId, ulong>.Empty;
    private volatile bool hasEntries;
    private volatile bool wasAgreed;
    private ulong snapshotSlot;
    private ulong uncheckedUntil;
    private long stateBytes;

    public ReportedLogState Reported { get; } = new();

    public LogReadiness Readiness { get; } = new(catchUp, platform);

    /// <summary>The leader and the configuration, as far as this node knows. The supervisor of the current opening writes it.</summary>
    /// <remarks>A stale value admits or refuses a call a moment too long. The leader checks each command again.</remarks>
    public GroupState State => opening.State;

    /// <summary>The learner's LearnerOutput writes it after each step.</summary>
    /// <remarks>
    /// The log has reached each value that was ever published, although a learner that restarts publishes lower ones again. So a stale
    /// value is never ahead of the log. The node then seems to lag, and an early time of the log only makes a retry more careful.
    /// </remarks>
    public AppliedLog Progress => progress;

    public ulong Chosen => progress.Chosen;

    public ulong Applied => progress.Applied;

    /// <summary>The log rules that the learner has applied. The learner's ReplicaReport writes them.</summary>
    /// <remarks>A log never lowers them, so a stale value is at most too low. That refuses a newer kind of call a moment longer.</remarks>
    public ulong Rules => inForce.Rules;

    /// <summary>The version of the state machine that the learner has applied.</summary>
    /// <inheritdoc cref="Rules" path="/remarks"/>
    public int Version => inForce.Version;

    /// <summary>True if this node has ever stored an entry, as far as it has read its journal. The storing role writes it.</summary>
    /// <remarks>It never becomes false again. A stale false is what the node would have said before the write.</remarks>
    public bool HasEntries => hasEntries;

    /// <summary>On the leader: the slot up to which each node has the log. The leading role writes it.</summary>
    /// <remarks>It only chooses the next leader. A candidate that lags more than it seems to must still win its election.</remarks>
    public ImmutableDictionary<NodeId, ulong> Learned => learned;

    /// <summary>The size of the state, as the quota counts it. The learner's LimitsReport writes it.</summary>
    /// <remarks>The leader writes the limit that follows from it into the entry, so all replicas apply the same limit.</remarks>
    public long StateBytes => Volatile.Read(ref stateBytes);

    /// <summary>The slot of the newest durable snapshot, or 0. The learner's SnapshotRepair writes it.</summary>
    /// <remarks>A stale slot names a file that may be deleted. The learner ignores a report about such a file.</remarks>
    public ulong SnapshotSlot => Volatile.Read(ref snapshotSlot);

    /// <summary>The slot of a recorded digest that the replay has not matched yet, or 0. DigestRecord writes it.</summary>
    /// <remarks>It is set when the group opens. The learner itself withholds the replica, so a stale value serves nothing.</remarks>
    public ulong UncheckedUntil => Volatile.Read(ref uncheckedUntil);

    /// <summary>True once a majority has had the digest of a replica of this process. The learner's ReplicaChecks writes it.</summary>
    /// <remarks>It never becomes false again. A stale false refuses calls a moment longer.</remarks>
    public bool WasAgreed => wasAgreed;

    /// <summary>Null until the learner starts. Only the learner's thread uses it, so it is never stale.</summary>
    public LogTimeEstimate? Time { get; private set; }

    /// <summary>The paths of the snapshots that wait for their repair, by slot. Only the learner's thread uses it.</summary>
    public SortedDictionary<ulong, string> DamagedSnapshots { get; } = [];

    /// <summary>The group opens or closes. A supervisor that is still stopping can no longer change the state.</summary>
    public Opening PublishOpening(GroupState state) => opening = new Opening(state);

    public void PublishProgress(AppliedLog now) => progress = now;

    public void PublishRules(ulong rules, int version)
    {
        if (rules != Rules || version != Version)
            inForce = new RulesInForce(rules, version);
    }

    public void PublishHasEntries() => hasEntries = true;

    public void PublishLearned(NodeId node, ulong through) => learned = learned.SetItem(node, through);

    public void PublishStateBytes(long bytes) => Volatile.Write(ref stateBytes, bytes);

    public void PublishSnapshot(ulong slot) => Volatile.Write(ref snapshotSlot, slot);

    public void PublishUncheckedUntil(ulong slot) => Volatile.Write(ref uncheckedUntil, slot);

    public void PublishAgreed() => wasAgreed = true;

    public void PublishTime(LogTimeEstimate time) => Time = time;

    /// <summary>Concerns only the replica. <see cref="StatusBoard.WhyNotReady"/> adds the node's storage.</summary>
    public string? WhyNotReady(NodeId self) => Readiness.WhyNotReady(State, self)
        ?? (UncheckedUntil is > 0 and var slot ? $"This node checks its replay of group {group}, and has not reached slot {slot}." : null);

    /// <param name="Index">The number of commands that were applied since the cluster was formed.</param>
    /// <param name="TimeMs">The log's time after the last applied slot.</param>
    public sealed record AppliedLog(ulong Chosen, ulong Applied, ulong Index, ulong TimeMs);

    /// <summary>The state during one opening of the group.</summary>
    public sealed class Opening(GroupState first)
    {
        private volatile GroupState state = first;

        public GroupState State => state;

        public void PublishState(GroupState now) => state = now;
    }

    private sealed record RulesInForce(ulong Rules, int Version);
}
