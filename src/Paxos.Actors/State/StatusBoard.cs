using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>The facts that the threads of a node share, and that gate its protocols. Any thread may read them.</summary>
/// <remarks>
/// Each fact has one writer, which calls its Publish method. A reader may see an older value, so each fact says why that is safe.
/// What is only shown to the operator is in <see cref="Reported"/>.
/// </remarks>
internal sealed class StatusBoard(PaxosSettings settings, TimeProvider time, Notices notices)
{
    private volatile LogGroups logs = LogGroups.None;
    private volatile Phase phase = new(NodeState.Recovering, null);
    private volatile Phase? afterEnd;
    private volatile Connectivity hearing = Connectivity.Nobody;
    private volatile MemberHistory history = new([], []);
    private volatile LastCopy? lastCopy;
    private volatile Lazy<long>? stopDeadlineMs;
    private volatile bool startsOver;

    public NodeId Self => settings.Node;

    public TimeProvider Time => time;

    /// <summary>The log rules that come before any command of this node, and that its peers must support.</summary>
    public ulong OldestRules { get; init; } = LogRules.Oldest;

    public PeerBoard Peers { get; } = new(settings, time);

    public DecisionBoard Decisions { get; } = new();

    public ReportedNodeState Reported { get; init; } = new(time, notices);

    /// <summary>Whether this node can write. Each role reports to it.</summary>
    public StorageHealth Storage { get; } = new(notices);

    /// <summary>The groups, each with its <see cref="LogBoard"/>. They are set before the first actor starts.</summary>
    public LogGroups Logs => logs;

    /// <summary>Canceled when the node's actors have stopped.</summary>
    public CancellationToken Ended => logs.All is [var any, ..] ? any.Ended : default;

    // These are budgets and not facts. Several actors draw on each, and each synchronizes itself.
    public StateQuota Quota { get; } = new(settings.QuotaBytes);

    public DiskReserve Disk { get; init; } = new(settings.Node, settings.DiskReserveBytes, measure: () => null, notices);

    public GroupsMemory Memory { get; private set; } = new(settings.Log.Limits, []);

    /// <summary>Whether the node takes part. EndpointActor writes it. After all actors have ended, it is <see cref="afterEnd"/>.</summary>
    /// <remarks>
    /// A stale "running" only admits a call. The endpoint stops the roles itself, so the call gets no vote from this node.
    /// </remarks>
    public Phase Current => afterEnd ?? phase;

    public NodeState State => Current.State;

    /// <summary>Why this node serves no calls now, or null.</summary>
    public (NotAppliedReason Reason, string Message)? Refusal => Current switch
    {
        { State: NodeState.Running } => null,
        { State: NodeState.Refused or NodeState.Failed } end => (NotAppliedReason.NotMember, $"This node takes no part: {end.Reason}"),
        { State: NodeState.Recovering } => (NotAppliedReason.Forming, "This node is reading its journal. Try again in a moment."),
        var forming => (NotAppliedReason.Forming, $"This node takes no part yet. {forming.Reason}"),
    };

    /// <summary>The nodes that the failure detector hears, which means that they answer its pings. EndpointActor writes it.</summary>
    /// <remarks>A stale view is a wrong failure detector, which can delay the protocols but cannot make them disagree.</remarks>
    public Connectivity Hearing => hearing;

    /// <summary>The members in all configurations that this node has applied. EndpointActor writes it.</summary>
    /// <remarks>Both sets only grow. A stale value is that of a node which lags in the log, and any node may lag.</remarks>
    public MemberHistory History => history;

    /// <summary>Null unless the node has stopped because its files are gone. EndpointActor writes it.</summary>
    /// <remarks>It is set before the roles are told to stop, so no role that fills it can see a stale null.</remarks>
    public LastCopy? LastCopy => lastCopy;

    /// <summary>Asks the host for a restart. The first reason counts.</summary>
    public TaskCompletionSource<string> Quarantined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>True if the restart will set the node's data aside. RejoinWatch writes it.</summary>
    /// <remarks>The request is in the data directory before this is set, so the next start obeys it after a stale false too.</remarks>
    public bool StartsOver => startsOver;

    /// <summary>The time by which the actors must have ended. Null: there is no orderly stop. NodeShutdown writes it.</summary>
    /// <remarks>It is set before the actors are told to stop. The time counts from when the first actor asks for it.</remarks>
    public long? StopDeadlineMs => stopDeadlineMs?.Value;

    public void PublishGroups(LogGroups groups)
    {
        Memory = new GroupsMemory(settings.Log.Limits, [.. groups.All.Select(group => group.Group)]);
        logs = groups;
    }

    /// <summary>Refused and Failed are final, and keep their first reason.</summary>
    public void PublishPhase(Phase next)
    {
        if (!phase.IsFinal)
            phase = next;
    }

    /// <summary>The actor system has ended, so the phase can no longer change.</summary>
    public void PublishEnd(string reason) => afterEnd = phase.IsFinal ? phase : phase with { State = NodeState.Failed, Reason = reason };

    public void PublishHearing(Connectivity view) => hearing = view;

    public void PublishHistory(IEnumerable<Member> named, IEnumerable<Member> removed) =>
        history = new MemberHistory(history.Named.Union(named), history.Removed.Union(removed));

    public void PublishLastCopy(LastCopy copy) => lastCopy = copy;

    public void PublishOrderlyStop(Func<long> deadlineMs) => stopDeadlineMs = new Lazy<long>(deadlineMs);

    public void PublishStartsOver() => startsOver = true;

    /// <summary>Returns why this node refuses a call for a group, or null.</summary>
    public NotAppliedException? RefusalOf(LogBoard log, bool isWrite)
    {
        if (Refusal is var (reason, message))
            return new NotAppliedException(reason, message);
        return log.State.RefusalOf(isWrite) switch
        {
            null => WhyInDoubt(log) is { } doubt ? new NotAppliedException(NotAppliedReason.NoQuorum, doubt) : null,
            (Obstacle.Diverged, var why) => new NotAppliedException(NotAppliedReason.NotMember, why),
            (Obstacle.Closed, var why) => new NotAppliedException(NotAppliedReason.Forming, why),
            var (_, why) => new NotAppliedException(NotAppliedReason.NoQuorum, why),
        };
    }

    /// <summary>Returns true if this node knows that a configuration names this incarnation, or has named it.</summary>
    public bool HasBeenMember(Member member) => history.Named.Contains(member) || Peers.FormerMembers.Contains(member);

    /// <summary>
    /// Returns true if a quorum of the voters is known to have taken over the decisions. Before that, the voters must not change again.
    /// </summary>
    public bool DecisionsHaveMoved(Configuration configuration, Member self) =>
        DecisionHandover.IsDone(configuration, voter => voter == self ? Decisions.OpenEpoch : Peers.LastOf(voter)?.OpenEpoch ?? 0);

    /// <summary>True if the store takes the pages of other stores.</summary>
    public bool StoreTakesPages => !Storage.IsStoreFailing && Decisions.Store is { IsFull: false, Damage: null, CopyWait: null };

    /// <inheritdoc cref="StoreCondition.Obstacle"/>
    public string? StoreObstacle => Decisions.Store.Obstacle(Storage.TroubleOf(StorageHealth.Store));

    /// <summary>Returns null if the member has no recent heartbeat.</summary>
    public StoreCondition? ConditionOf(Member member) =>
        member.Id == Self ? new StoreCondition(Disk.HasRoom(Self), StoreObstacle)
        : Peers.RecentOf(member.Id) is { } heartbeat ? new StoreCondition(Disk.HasRoom(member.Id), heartbeat.Obstacle)
        : null;

    /// <summary>Returns why this node cannot do its part in the group, or null.</summary>
    public string? WhyNotReady(LogBoard log) =>
        log.State.Fault ?? Storage.Trouble ?? log.WhyNotReady(Self) ?? WhyRulesAreOld(log) ?? WhyInDoubt(log);

    /// <summary>Returns why a replica that has passed its own check must not serve, or null.</summary>
    /// <remarks>Its record may be missing or old. With the votes of withheld nodes, it would serve the results that they refuse.</remarks>
    public string? WhyInDoubt(LogBoard log) =>
        log is { WasAgreed: false, State: { InForce.Configuration: var voters, Group: var group } } && Hearing.Doubts(group, Self, voters)
            ? $"This node serves group {group} when a majority has checked its replay, because the others may know of results that this "
                + "node has no record of. If this lasts, follow the status of the other nodes."
            : null;

    /// <summary>Returns what to do if another node leads the log under rules that this node does not run, or null.</summary>
    public string? WhyRulesAreOld(LogBoard log) =>
        log is { Rules: > 0 and var rules, State: var state } && rules < OldestRules && state.Leader != default && state.Leader != Self
            ? $"Group {state.Group} has log rules {rules}, and this node sends no command before rules {OldestRules}. If this lasts, start "
                + $"each member with {LogRules.OldestRelease} and without paxos.log.newest-rules, or remove it. Or stop all nodes once, "
                + "and start them with this release."
            : null;

    /// <summary>Why this node cannot do its part in the decisions, or null.</summary>
    public string? WhyDecisionsNotReady => Storage.Trouble ?? Decisions.WhyNotReady;

    /// <summary>True if a problem of this node keeps it from serving writes. A group without a leader is no such problem.</summary>
    public bool IsUnready => State != NodeState.Running || WhyDecisionsNotReady is not null
        || logs.Open.Any(log => !log.Board.Readiness.HasRestored || WhyNotReady(log.Board) is not null)
        || logs.Open.Any(log => Memory.LogOf(log.Group).IsFull);

    /// <summary>Returns true if this node is a learner, and has not caught up in one of the groups that have begun.</summary>
    public bool IsLaggingLearner(Configuration? current) => current?.IndexOfVoter(Self) < 0 && logs.Open.Any(log =>
        WhyNotReady(log.Board) is not null || (log.Board.Chosen > 0 && log.State.InForce?.Configuration.Epoch < current.Epoch));

    public bool HasHeartbeatsOfQuorum(GroupState group, Member self) =>
        group.InForce is { } inForce && HasHeartbeatsOfQuorum(inForce.Configuration, self);

    public bool HasHeartbeatsOfQuorum(Configuration configuration, Member self)
    {
        if (State != NodeState.Running)
            return false;
        var quorum = new Quorum(configuration);
        foreach (var voter in configuration.Voters)
        {
            if (voter == self || Peers.HasRecentHeartbeat(voter.Id))
                quorum.Add(voter.Id);
        }
        return quorum.CompletesBothPhases;
    }

    /// <param name="Lineage">Known once the node has run.</param>
    public sealed record Phase(NodeState State, string? Reason, Lineage Lineage = default)
    {
        /// <summary>True if the node has failed although its data is intact, so that only its process must be replaced.</summary>
        public bool NeedsRestart { get; init; }

        public bool IsFinal => State is NodeState.Refused or NodeState.Failed;
    }

    /// <param name="Removed">The incarnations that must stay out, because an operator has removed them.</param>
    public sealed record MemberHistory(ImmutableHashSet<Member> Named, ImmutableHashSet<Member> Removed);
}
