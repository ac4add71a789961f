using System.Collections.Concurrent;
using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>The state of this node. Any thread may read it.</summary>
internal sealed class StatusBoard(PaxosSettings settings, TimeProvider time)
{
    private readonly ConcurrentDictionary<NodeId, Heard> heard = new();
    private readonly ConcurrentDictionary<NodeId, Heard> strangers = new();
    private ImmutableHashSet<Member> everNamed = [];
    private readonly ConcurrentDictionary<NodeId, string> problems = new();
    private readonly ConcurrentDictionary<NodeId, string?> conflicts = new();
    private readonly long startedAt = time.GetTimestamp();
    private volatile LogGroups logs = LogGroups.None;
    private volatile uint openEpoch;
    private volatile Connectivity hearing = Connectivity.Nobody;
    private volatile IReadOnlyList<string> notices = [];
    private volatile HealingStatus? healing;
    private volatile Phase formed = new(NodeState.Recovering, null);

    public CallTimes Calls { get; } = new(time);

    public StateQuota Quota { get; } = new(settings.QuotaBytes);

    /// <summary>The memory of the voter that has the least. All replicas must be able to hold what a leader's limits allow.</summary>
    public LowestOfVoters MemoryOfVoters { get; } = new(settings.Buffers.Budget.TotalBytes);

    public GroupsMemory Memory { get; private set; } = new(settings.Log.Limits, []);

    /// <summary>The groups that each other member hosted when it was last heard.</summary>
    public ConcurrentDictionary<Member, IEnumerable<string>> GroupsOfPeers { get; } = new();

    /// <summary>The view of the failure detector.</summary>
    public Connectivity Hearing { get => hearing; set => hearing = value; }

    /// <inheritdoc cref="NodeStatus.Notices"/>
    public IReadOnlyList<string> Notices { get => notices; set => notices = value; }

    /// <inheritdoc cref="NodeStatus.Healing"/>
    public HealingStatus? Healing { get => healing; set => healing = value; }

    public Func<long?>? JournalBytes { get; init; }

    /// <summary>Returns the free space on the disk of the data directory, in bytes. Null: it is unknown.</summary>
    public Func<long?>? FreeBytes { get; init; }

    public DecisionBoard Decisions { get; } = new();

    public DamageBoard Damage { get; } = new();

    public PreferredLeaders Preferred { get; } = new(settings);

    /// <summary>Null unless the node has stopped because its files are gone.</summary>
    public LastCopy? LastCopy { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The processes that use the data of a member which is heard elsewhere. Their messages are dropped.</summary>
    public ImmutableHashSet<ulong> Rivals { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    public DiskReserve Disk { get; init; } = new(settings.Node, settings.DiskReserveBytes, measure: () => null);

    public void Host(LogGroups groups)
    {
        Memory = new GroupsMemory(settings.Log.Limits, [.. groups.All.Select(group => group.Group)]);
        logs = groups;
    }

    public LogGroups Logs => logs;

    /// <summary>Canceled when the node's actors have stopped.</summary>
    public CancellationToken Ended => logs.All is [var any, ..] ? any.Ended : default;

    public TimeProvider Time => time;

    public TaskCompletionSource<string> Quarantined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>True if <see cref="Quarantined"/> asks for the restart that sets the node's data aside.</summary>
    public bool StartsOver { get; set; }

    /// <summary>The incarnations that must stay out, because an operator has removed them.</summary>
    public ImmutableHashSet<Member> Removed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>Set before the node runs.</summary>
    public Lineage Lineage { get; set; }

    public NodeId Self => settings.Node;

    /// <summary>The state and its reason, as they belong together.</summary>
    public Phase Current => formed;

    public NodeState State => formed.State;

    public string? Reason => formed.Reason;

    /// <summary>Why this node serves no calls now, or null.</summary>
    public (NotAppliedReason Reason, string Message)? Refusal => State switch
    {
        NodeState.Running => null,
        NodeState.Refused or NodeState.Failed => (NotAppliedReason.NotMember, $"This node takes no part: {Reason}"),
        NodeState.Recovering => (NotAppliedReason.Forming, "This node is reading its journal. Try again in a moment."),
        _ => (NotAppliedReason.Forming, $"This node takes no part yet. {Reason}"),
    };

    /// <summary>Refused and Failed are final, and keep their first reason.</summary>
    public void Set(NodeState state, string? reason = null)
    {
        if (formed.State is not (NodeState.Refused or NodeState.Failed))
            formed = new Phase(state, reason);
    }

    public uint OpenEpoch => Decisions.IsVoteDelayed ? 0 : openEpoch;

    public void DecisionsOpenIn(uint epoch) => openEpoch = epoch;

    /// <summary>
    /// Returns true if a quorum of the voters is known to have taken over the decisions. Before that, the voters must not change again.
    /// </summary>
    public bool DecisionsHaveMoved(Configuration configuration, Member self)
    {
        return DecisionHandover.IsDone(configuration, OpenEpochOf);

        uint OpenEpochOf(Member voter) => voter == self ? OpenEpoch
            : heard.TryGetValue(voter.Id, out var known) && known.Incarnation == voter.Incarnation ? known.OpenEpoch
            : 0;
    }

    /// <summary>Returns null if the member is silent.</summary>
    public StoreCondition? ConditionOf(Member member) =>
        member.Id == Self ? new StoreCondition(Disk.HasRoom(Self), Decisions.Obstacle)
        : IsHeard(member.Id) ? new StoreCondition(Disk.HasRoom(member.Id), Decisions.ObstaclesOfPeers.GetValueOrDefault(member.Id))
        : null;

    public void Hear(Member peer, string? http, string address, uint open, bool isLagging = false) =>
        heard[peer.Id] = new Heard(peer.Incarnation, time.GetTimestamp(), http, address, open, isLagging);

    public IReadOnlyDictionary<NodeId, string> AddressesHeard =>
        heard.Where(known => IsRecent(known.Value)).OrderBy(known => known.Key).ToDictionary(known => known.Key, known => known.Value.Address);

    /// <summary>Returns true if this node is a learner, and has not caught up in one of the groups that have begun.</summary>
    public bool IsLaggingLearner(Configuration? current) => current?.IndexOfVoter(Self) < 0 && logs.Open.Any(log =>
        log.Board.WhyNotReady(Self) is not null || (log.Board.Chosen > 0 && log.State.InForce?.Configuration.Epoch < current.Epoch));

    public void Miss(NodeId peer, string problem) => problems[peer] = problem;

    public string? ProblemOf(NodeId peer) => HasJustStarted || IsHeard(peer) ? null : problems.GetValueOrDefault(peer);

    /// <param name="conflict">Why this node ignores the other one, and what to do. Null: it does not.</param>
    public void Conflict(NodeId peer, string? conflict) => conflicts[peer] = conflict;

    public string? ConflictOf(NodeId peer) => conflicts.GetValueOrDefault(peer);

    public Heard? LastHeard(NodeId peer) => heard.GetValueOrDefault(peer);

    public TimeSpan Since(Heard known) => time.GetElapsedTime(known.At);

    public bool HasJustStarted => time.GetElapsedTime(startedAt) < settings.SilentAfter;

    public bool IsHeard(NodeId peer) => heard.TryGetValue(peer, out var known) && IsRecent(known);

    public void Meet(Member stranger, string address)
    {
        foreach (var (gone, last) in strangers)
        {
            if (!IsRecent(last))
                strangers.TryRemove(gone, out _);
        }
        strangers[stranger.Id] = new Heard(stranger.Incarnation, time.GetTimestamp(), null, address, 0);
    }

    public ImmutableHashSet<NodeId> Strangers => [.. strangers.Where(stranger => IsRecent(stranger.Value)).Select(stranger => stranger.Key)];

    public (Member Member, string Address)? Stranger(NodeId node) =>
        strangers.TryGetValue(node, out var known) && IsRecent(known) ? (new Member(node, known.Incarnation), known.Address) : null;

    public void NoteMembers(IEnumerable<Member> members) => ImmutableInterlocked.Update(ref everNamed, known => known.Union(members));

    /// <summary>Returns true if this node knows that a configuration names this incarnation, or has named it.</summary>
    public bool HasBeenMember(Member member) => Volatile.Read(ref everNamed).Contains(member);

    public IReadOnlyDictionary<NodeId, string> AddressesOf(Configuration configuration)
    {
        var addresses = new Dictionary<NodeId, string>();
        foreach (var member in configuration.Voters.Concat(configuration.Learners))
        {
            if (AddressOf(member, configuration) is { } address)
                addresses.Add(member.Id, address);
        }
        return addresses;
    }

    public string? AddressOf(Member member, Configuration configuration)
    {
        if (member.Id == settings.Node)
            return settings.Self.Address;
        if (heard.TryGetValue(member.Id, out var known) && known.Incarnation == member.Incarnation)
            return known.Address;
        return configuration.Addresses.TryGetValue(member.Id, out var address) ? address
            : settings.Members.TryGetValue(member.Id, out var named) && named.Address is not "" ? named.Address
            : null;
    }

    private bool IsRecent(Heard known) => Since(known) < settings.SilentAfter;

    public bool HearsQuorum(GroupState group, Member self) =>
        group.InForce is { } inForce && HearsQuorum(inForce.Configuration, self);

    public bool HearsQuorum(Configuration configuration, Member self)
    {
        if (State != NodeState.Running)
            return false;
        var quorum = new Quorum(configuration);
        foreach (var voter in configuration.Voters)
        {
            if (voter == self || IsHeard(voter.Id))
                quorum.Add(voter.Id);
        }
        return quorum.Count >= Math.Max(configuration.Rule.Phase1, configuration.Rule.Phase2);
    }

    public sealed record Phase(NodeState State, string? Reason);

    public sealed record Heard(Incarnation Incarnation, long At, string? Http, string Address, uint OpenEpoch, bool IsLagging = false);
}
