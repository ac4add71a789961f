using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Monitoring.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Runs one role of a log protocol with its journal.</summary>
internal sealed class LogRoleActor : RoleActor, IHost
{
    private readonly LogContext log;
    private readonly Role kind;
    private readonly IJournaledRole role;
    private readonly ILeadingRole? leading;
    private readonly JournalTrimming trimming;
    private readonly RetryThrottle.Retrier retrier;
    private readonly AcceptSpans accepting = new();
    private readonly SubmitGate gate;
    private readonly FullLogHandover handover;
    private readonly EntryIntake? intake;
    private ProposalSpans? proposing;
    private ElectionPermit? permit;
    private string stage = "";
    private bool holdsTime;
    private bool isRenewing;

    public LogRoleActor(LogContext log, Role role)
        : base(log.Group.Node, log.Group.PersistenceId(RoleNames.OfLog(role), ""))
    {
        this.log = log;
        kind = role;
        this.role = log.Protocol.Create(role, Node.Self.Id, log.First, log.Options);
        leading = this.role as ILeadingRole;
        trimming = new JournalTrimming(log.Protocol, DeleteMessages);
        retrier = Node.Retries.NewRetrier();
        gate = new SubmitGate(log, Log);
        handover = new FullLogHandover(new OpenLog(log, Context.Parent), Log);
        intake = role == log.Protocol.Storing ? log.Intake : null;
    }

    private ElectionPermit Permit => permit ??= new ElectionPermit(Node.ElectionPermits, Self, Timers, log.Settings.Turn, log.IsPreferred);

    private bool IsLeader => leading?.Leader == Node.Self.Id;

    protected override void PostStop()
    {
        // The step that failed may have left effects.
        Effects.Clear();
        leading?.OnStopped(Effects);
        CarryOut(this);
        base.PostStop();
        retrier.End();
        accepting.Stop();
        proposing?.Stop();
        gate.Close();
        if (intake is not null)
            log.Memory.Clear();
        if (leading is not null)
            Permit.End();
    }

    protected override void Recover(Event @event)
    {
        role.Recover(@event);
        intake?.OnRecovered(@event);
        trimming.Add((ulong)LastSequenceNr, @event);
        NoteEntry(@event);
    }

    private void NoteEntry(Event @event)
    {
        if (!log.Board.HasEntries && log.Protocol.HasEntry(@event))
            log.Board.PublishHasEntries();
    }

    protected override void Recovered()
    {
        trimming.Start(KeptFrom, FirstRecord);
        if (LastSequenceNr == 0 && kind == log.Protocol.Storing)
            ContinueFromBackup();
        role.Start(Node.Now, Effects);
        CarryOut(this);
    }

    // Otherwise the log would begin with slot 1, although the learner has a state of later slots.
    private void ContinueFromBackup()
    {
        if (log.Snapshots.Restored is not (> 0 and var slot))
            return;
        foreach (var begin in log.Protocol.Begin(slot, SnapshotFiles.BallotOfBackup, log.First, entries: []))
        {
            role.Recover(begin);
            Effects.Persist(begin);
        }
    }

    protected override void Handle(object message)
    {
        if (message is Delivery arrived)
            intake?.OnDelivered(arrived);
        switch (message)
        {
            case Delivery { Message: Submit submit } delivery when (IsLeader || !gate.IsEmpty) && !gate.Admits(delivery, submit, Effects):
            case OpenGate:
                PassWaitingCommands();
                return;
            // A vouched read would depend on this node's acceptor, which keeps restarting.
            case Delivery { Message: ConfirmRead { IsVouched: true } read } delivery
                when Node.Board.Storage.IsLogFailing(log.Group.Group):
                message = delivery with { Message = new ConfirmRead(read.Id) };
                break;
            case RenewRecords when role.Checkpoint() is { } checkpoint:
                isRenewing = checkpoint is RoundsReserved;
                Effects.Persist(checkpoint);
                break;
            case DeleteMessagesSuccess success:
                trimming.OnDeleted((ulong)success.ToSequenceNr);
                return;
            case DeleteMessagesFailure:
                trimming.OnFailed();
                return;
            case ElectionPermit.TurnOver:
                Permit.End();
                return;
            case PermitGranted:
                if (!Permit.OnMayStand())
                    return;
                message = Protocol.Timer.Stand;
                break;
            case Protocol.Timer.Stand when !log.MayStand:
                Timers.StartSingleTimer(message, message, Node.Draw(log.Options.ElectionTimeout, log.Options.ElectionTimeout * 2));
                return;
            case Protocol.Timer.Stand when !Permit.TakeOrWait():
                return;
            // The sender repeats the message.
            case Delivery { Message: var call } when log.Protocol.StartsElection(call) && !Permit.TryTake():
                return;
        }
        Step(message);
        if (leading is not null)
            Permit.OnStep(leading);
    }

    private void PassWaitingCommands()
    {
        FollowGate();
        while (gate.Next(IsLeader, Effects) is { } next)
        {
            Step(next);
            Permit.OnStep(leading!);
        }
        CarryOut(this);
    }

    private void FollowGate()
    {
        if (holdsTime != (log.Memory.IsFull && IsLeader))
            leading!.HoldTime(holdsTime = !holdsTime, Node.Now, Effects);
        handover.Follow(leadsFullLog: holdsTime);
        if ((holdsTime || !gate.IsEmpty) && !Timers.IsTimerActive(OpenGate.Instance))
            Timers.StartSingleTimer(OpenGate.Instance, OpenGate.Instance, SubmitGate.Interval);
    }

    private void Step(object message)
    {
        Activity? accept = null;
        leading?.Limit(log.BatchLimits);
        switch (message)
        {
            case ConnectivityChanged changed:
                handover.View = changed.View;
                leading?.On(changed.View, Node.Now, Effects);
                break;
            case Delivery delivery when IsOfThisConfiguration(delivery):
                if (delivery.Message is Submit)
                    log.Times.Submitted();
                if (delivery.TraceParent is { } traceParent)
                    accept = Trace(delivery, traceParent);
                role.On(delivery.From, delivery.Message, Node.Now, Effects);
                if (leading is not null && log.Protocol.HeldThrough(delivery.Message) is { } through)
                    log.Board.PublishLearned(delivery.From, through);
                break;
            case Protocol.Timer timer:
                if (timer == Protocol.Timer.Retry)
                    retrier.End();
                role.OnTimer(timer, Node.Now, Effects);
                break;
        }
        // Records the times of the proposals before they are sent, because the learner reads these times.
        if (leading is not null)
            Show(leading);
        FollowGate();
        CarryOut(this);
        if (accept is not null)
            accepting.Add(accept);
        if (leading is not null)
            proposing?.End(leading);
    }

    // Returns the span of a proposal that this node is asked to store.
    private Activity? Trace(Delivery delivery, string traceParent)
    {
        if (delivery.Message is Submit submit)
            (proposing ??= new ProposalSpans(log)).Begin(delivery.From, submit, traceParent);
        else if (log.Protocol.ProposalIn(delivery.Message) is var (slot, _))
            return Spans.Begin(Spans.Accept, traceParent, Node.Settings, log.Group.Group)?.SetTag(Attributes.Slot, (long)slot);
        return null;
    }

    private bool IsOfThisConfiguration(Delivery delivery) =>
        leading is null
        || delivery.From == Node.Self.Id
        || !log.Protocol.IsVote(delivery.Message)
        || (leading.Configuration.Find(delivery.From) is { Incarnation: var known } && known == delivery.Incarnation);

    private void Show(ILeadingRole leader)
    {
        log.Board.Reported.Counts.QueuedBytes = leader.QueuedBytes;
        gate.OnQueued(leader.QueuedBytes);
        log.Board.Reported.Counts.Proposals.Add(log.Times.Progressed(leader.Ballot, leader.ProposedThrough, leader.ChosenThrough));
        if (leader.Stage == stage)
            return;
        stage = leader.Stage;
        Log.Debug("Group {0}: this node is {1}, {2}.", log.Group.Group, stage, log.Describe(leader.Ballot));
    }

    protected override void Noted(Event @event)
    {
        if (@event is JournalKept kept)
        {
            trimming.Keep(kept.First);
            return;
        }
        accepting.Written();
        intake?.OnWritten(@event);
        NoteEntry(@event);
        trimming.Add((ulong)LastSequenceNr, @event);
        // The last reservation is the whole state of a proposer.
        if (isRenewing)
            Write(new JournalKept((ulong)LastSequenceNr));
        isRenewing = false;
        if (log.Protocol.TrimmedThrough(@event) is not { } through)
            return;
        Log.Debug("Group {0}: the log up to slot {1} is in a snapshot and is deleted.", log.Group.Group, through);
        log.Board.Reported.Trimmed = through;
        if (trimming.ToKeepFrom is { } first)
            Write(new JournalKept(first));
    }

    void IHost.Persist(Event @event)
    {
        accepting.Write();
        intake?.OnWriting(@event);
        Write(@event);
    }

    void IHost.Send(NodeId to, Message message)
    {
        var traceParent = proposing?.TraceParentOf(to, message);
        if (to == Node.Self.Id)
            log.Router.Deliver(log, new Delivery(to, "", message) { TraceParent = traceParent }, Context.Parent);
        else
            log.Group.Send(to, "", message, traceParent);
    }

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max)
    {
        var delay = Node.Draw(min, max);
        if (timer == Protocol.Timer.Retry)
            delay = retrier.Begin(delay);
        Timers.StartSingleTimer(timer, timer, timer == Protocol.Timer.Tick ? Node.UntilDue(delay) : delay);
    }

    void IHost.StopTimer(Protocol.Timer timer)
    {
        Timers.Cancel(timer);
        if (timer == Protocol.Timer.Retry)
            retrier.End();
        else if (timer == Protocol.Timer.Stand)
            Permit.StopWaiting();
    }

    void IHost.Tell(Effect.Told told) { }

    private sealed record OpenGate : INoSerializationVerificationNeeded
    {
        public static readonly OpenGate Instance = new();
    }

    public static Props Props(LogContext log, Role role) => JournaledProps.Create(() => new LogRoleActor(log, role));
}
