using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>Runs the calls of <see cref="IMembers"/>. <see cref="MemberChanges"/> decides what to do.</summary>
internal sealed class MembersActor : RestartingActor, IWithTimers, IHost
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    private readonly NodeContext node;
    private readonly LogGroups logs;
    private readonly MemberChanges changes;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly Dictionary<ulong, Call> calls = [];
    private LogOpened? open;
    private ulong lastCall;

    public MembersActor(NodeContext node, LogGroups logs)
    {
        this.node = node;
        this.logs = logs;
        changes = new MemberChanges(node.Self.Id, new View(node, logs), RequestIds.FirstOfChanges((ulong)node.Platform.Random.NextInt64()));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private GroupState Log => logs.Membership.State;

    protected override void PostStop()
    {
        foreach (var call in calls.Values)
            call.Fail(Interrupted());
    }

    protected override Type? KindOfFact(object message) => message is LogOpened ? typeof(LogOpened) : null;

    protected override void Abandon(object message) => _ = message switch
    {
        ChangeCall call => call.Done.TrySetException(Interrupted()),
        TransferCall call => call.Done.TrySetException(Interrupted()),
        PauseCall call => call.Done.TrySetException(Interrupted()),
        _ => false,
    };

    protected override void Handle(object message)
    {
        switch (message)
        {
            case LogOpened opened:
                open = opened;
                break;
            case ChangeCall { Change: var change, Done: var done }:
                Begin(() => done.TrySetResult(node.Status.Describe(Log.InForce!.Configuration, Log.InForce.Slot)), e => done.TrySetException(e));
                changes.Change(lastCall, change.Node, current => change.Next(current, node.Board), node.Now, effects);
                break;
            case TransferCall { To: var to, Done: var done }:
                Begin(() => done.TrySetResult(), e => done.TrySetException(e));
                changes.Transfer(lastCall, to, node.Now, effects);
                break;
            case PauseCall { IsPaused: var isPaused, Done: var done }:
                Begin(() => done.TrySetResult(), e => done.TrySetException(e));
                changes.PauseHealing(lastCall, current => current.PauseHealing(isPaused), node.Now, effects);
                break;
            case ConfigurationApplied applied:
                changes.OnApplied(applied.Configuration, node.Now, effects);
                break;
            case ChangeRefused refused:
                changes.OnRefused(refused.Answer, node.Now, effects);
                break;
            case Tick:
                changes.OnTick(node.Now, effects);
                foreach (var (id, _) in calls.Where(call => call.Value.Deadline <= Monotonic).ToList())
                    changes.GiveUp(id, effects);
                break;
        }
        outbox.Add(effects, this);
        effects.Clear();
        if (calls.Count == 0)
            Timers.Cancel(Tick.Instance);
    }

    // The timer runs only while a call waits.
    private void Begin(Action succeed, Action<Exception> fail)
    {
        if (calls.Count == 0)
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval);
        // A call leaves the table only when it has its outcome.
        var (id, deadline) = (++lastCall, Monotonic + node.Settings.OperationTimeout);
        calls.Add(id, new Call(deadline, succeed + (() => calls.Remove(id)), fail + (_ => calls.Remove(id))));
    }

    private static OutcomeUnknownException Interrupted() =>
        new("The node ended, or met an error, before it answered. The change may have been made.");

    private static TimeSpan Monotonic => Context.System.Scheduler.MonotonicClock;

    void IHost.Send(NodeId to, Message message)
    {
        if (to == node.Self.Id)
            open?.Supervisor.Tell(new Delivery(to, "", message));
        else
            open?.Log.Group.Send(to, "", message);
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case MembersChanged m when calls.TryGetValue(m.CallId, out var call):
                call.Succeed();
                break;
            case ChangeRejected m when calls.TryGetValue(m.CallId, out var call):
                call.Fail(new MembershipRefusedException(m.Why));
                break;
            case ChangeNotMade m when calls.TryGetValue(m.CallId, out var call):
                call.Fail(node.Board.Refusal is var (reason, why) ? new NotAppliedException(reason, why) : NobodyLeads());
                break;
            case ChangeUnknown m when calls.TryGetValue(m.CallId, out var call):
                call.Fail(new OutcomeUnknownException(m.MadeIn == 0
                    ? "The leader did not answer in time. The change may have been made, or may still be made."
                    : $"The change was made, but {WhatIsMissing(m.MadeIn)}. Until then, keep all nodes of the previous configuration running. "
                        + "The status shows the configuration of each group and how far its nodes lag."));
                break;
        }
    }

    private string WhatIsMissing(uint epoch)
    {
        var behind = logs.Open.Count(log => log.State.InForce is not { } now || now.Configuration.Epoch < epoch);
        if (behind > 0)
            return $"{behind} of {logs.All.Count} groups have yet to apply the change, which they do automatically";
        var lacking = logs.All.SelectMany(log => log.State.Lacking).Distinct().Order().ToList();
        return lacking.Count > 0
            ? $"these nodes have yet to catch up: {string.Join(", ", lacking)}"
            : "not all voters have taken over the log and the decisions yet";
    }

    private NotAppliedException NobodyLeads()
    {
        var silent = Log.InForce is { Configuration: var configuration } && !node.Board.HasHeartbeatsOfQuorum(Log, node.Self)
            ? configuration.Voters.Where(voter => voter != node.Self && !node.Board.Peers.HasRecentHeartbeat(voter.Id))
                .Select(voter => voter.Id).ToList()
            : [];
        return new NotAppliedException(NotAppliedReason.NoQuorum, silent.Count == 0
            ? "There is no leader that this node can reach, so nothing was changed. Try again in a moment."
            : $"Nothing was changed, because this request needs a majority of the voters, and {string.Join(" and ", silent)} cannot be "
                + "heard. Start them with their own data directories. If the disks of a majority are lost, the cluster cannot be repaired, "
                + "but 'paxos recover' begins a new one with the data of one node.");
    }

    private sealed record Call(TimeSpan Deadline, Action Succeed, Action<Exception> Fail);

    private sealed class View(NodeContext node, LogGroups logs) : IMembershipView
    {
        public IEnumerable<GroupState> Groups => logs.Open.Select(log => log.State).OrderBy(state => state.Group != GroupId.Default);

        // As in the status: a node without heartbeats of a quorum cannot lead, even if it has not noticed yet.
        public NodeId Leader =>
            logs.Membership.State is var log && log.Leader == node.Self.Id && !node.Board.HasHeartbeatsOfQuorum(log, node.Self)
                ? default
                : log.Leader;

        public bool TakesPart => node.Board.Refusal is null;

        public bool WasRemoved => node.Board.State == NodeState.Refused;

        public bool HaveDecisionsMoved(Configuration configuration) => node.Board.DecisionsHaveMoved(configuration, node.Self);

        public string? WhyHarmful(Configuration current, Configuration next) =>
            DecisionHandover.WhyHarmful(current, next, node.Board.ConditionOf);
    }

    public static Props Props(NodeContext node, LogGroups logs) => LocalProps.Create(() => new MembersActor(node, logs));
}
