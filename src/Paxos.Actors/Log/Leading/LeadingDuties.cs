using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// What an actor that may lead a log does besides the protocol. It limits the elections of a node, lets commands wait while the log is
/// full, runs the role's timers, and reports the progress. Only that actor's thread uses it.
/// </summary>
/// <remarks>
/// For each step, call <see cref="BeforeStep"/>, the role and <see cref="AfterStep"/>. Then carry out the effects, and call
/// <see cref="AfterEffects"/>.
/// </remarks>
internal sealed class LeadingDuties(
    LogContext log, ILeadingRole role, Effects effects, IActorContext context, ITimerScheduler timers, ILoggingAdapter logger)
{
    private readonly NodeContext node = log.Group.Node;
    private readonly IActorRef supervisor = context.Parent;
    private readonly RetryThrottle.Retrier retrier = log.Group.Node.Retries.NewRetrier();
    private readonly SubmitGate gate = new(log, logger);
    private readonly FullLogHandover handover = new(new OpenLog(log, context.Parent), logger);
    private readonly ElectionPermit permit = new(log.Group.Node.ElectionPermits, context.Self, timers, log.Settings.Turn, log.IsPreferred);
    private ProposalSpans? spans;
    private string stage = "";
    private bool holdsTime;

    private bool IsLeader => role.Leader == node.Self.Id;

    /// <summary>Returns false if the commands of this <see cref="Submit"/> must wait, or are refused.</summary>
    public bool Admits(Delivery commands) => (!IsLeader && gate.IsEmpty) || gate.Admits(commands, (Submit)commands.Message, effects);

    /// <summary>Returns the oldest waiting commands if they may go on, or null.</summary>
    public Delivery? TakeWaiting() => gate.Next(IsLeader, effects);

    /// <summary>Returns what the role gets for a message of its actor, or null. It takes and ends the permit of an election.</summary>
    public object? Pass(object message)
    {
        switch (message)
        {
            // A vouched read would depend on this node's acceptor, which keeps restarting.
            case Delivery { Message: ConfirmRead { IsVouched: true } read } delivery
                when node.Board.Storage.IsLogFailing(log.Group.Group):
                return delivery with { Message = new ConfirmRead(read.Id) };
            // The sender repeats the message.
            case Delivery { Message: var call } when log.Protocol.StartsElection(call):
                return permit.TryTake() ? message : null;
            case Protocol.Timer.Stand when !log.MayStand:
                timers.StartSingleTimer(message, message, node.Draw(log.Options.ElectionTimeout, log.Options.ElectionTimeout * 2));
                return null;
            case Protocol.Timer.Stand:
                return permit.TakeOrWait() ? message : null;
            case PermitGranted:
                return permit.OnMayStand() ? Protocol.Timer.Stand : null;
            case ElectionPermit.TurnOver:
                permit.End();
                return null;
            default:
                return message;
        }
    }

    /// <summary>Returns true for a vote of another node, or another incarnation, that is not in the role's configuration.</summary>
    public bool IsVoteOfStranger(Delivery delivery) =>
        delivery.From != node.Self.Id
        && log.Protocol.IsVote(delivery.Message)
        && role.Configuration.Find(delivery.From)?.Incarnation != delivery.Incarnation;

    public void BeforeStep(object input)
    {
        role.Limit(log.BatchLimits);
        switch (input)
        {
            case Delivery { Message: Submit submit } delivery:
                log.Times.Submitted();
                if (delivery.TraceParent is { } traceParent)
                    (spans ??= new ProposalSpans(log)).Begin(delivery.From, submit, traceParent);
                break;
            case Delivery delivery when log.Protocol.HeldThrough(delivery.Message) is { } through && !IsVoteOfStranger(delivery):
                log.Board.PublishLearned(delivery.From, through);
                break;
            case ConnectivityChanged changed:
                handover.View = changed.View;
                break;
            case Protocol.Timer.Retry:
                retrier.End();
                break;
        }
    }

    /// <summary>Call this before the proposals of the step are sent, because the learner reads their times.</summary>
    public void AfterStep()
    {
        ReportProgress();
        FollowGate();
    }

    public void AfterEffects()
    {
        spans?.End(role);
        permit.OnStep(role);
    }

    public void Send(NodeId to, Message message) => log.Send(to, message, supervisor, spans?.TraceParentOf(to, message));

    public void StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max)
    {
        var delay = node.Draw(min, max);
        if (timer == Protocol.Timer.Retry)
            delay = retrier.Begin(delay);
        timers.StartSingleTimer(timer, timer, timer == Protocol.Timer.Tick ? node.UntilDue(delay) : delay);
    }

    public void StopTimer(Protocol.Timer timer)
    {
        timers.Cancel(timer);
        if (timer == Protocol.Timer.Retry)
            retrier.End();
        else if (timer == Protocol.Timer.Stand)
            permit.StopWaiting();
    }

    public void Stop()
    {
        retrier.End();
        spans?.Stop();
        gate.Close();
        permit.End();
    }

    /// <summary>Stops the log's time while the log is full, and asks for an <see cref="OpenGate"/> while commands wait.</summary>
    public void FollowGate()
    {
        if (holdsTime != (log.Memory.IsFull && IsLeader))
            role.HoldTime(holdsTime = !holdsTime, node.Now, effects);
        handover.Follow(leadsFullLog: holdsTime);
        if ((holdsTime || !gate.IsEmpty) && !timers.IsTimerActive(OpenGate.Instance))
            timers.StartSingleTimer(OpenGate.Instance, OpenGate.Instance, SubmitGate.Interval);
    }

    private void ReportProgress()
    {
        log.Board.Reported.Counts.QueuedBytes = role.QueuedBytes;
        gate.OnQueued(role.QueuedBytes);
        log.Board.Reported.Counts.Proposals.Add(log.Times.Progressed(role.Ballot, role.ProposedThrough, role.ChosenThrough));
        if (role.Stage == stage)
            return;
        stage = role.Stage;
        logger.Debug("Group {0}: this node is {1}, {2}.", log.Group.Group, stage, log.Describe(role.Ballot));
    }

    /// <summary>Tells the actor to pass the waiting commands to its role.</summary>
    public sealed record OpenGate : INoSerializationVerificationNeeded
    {
        public static readonly OpenGate Instance = new();
    }
}
