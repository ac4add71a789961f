using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Actors.MultiPaxos;

/// <summary>
/// The proposer of Multi-Paxos for one log, a persistent actor. Its <see cref="Proposer"/> becomes the leader with one
/// <see cref="Prepare"/> for all open slots, and then needs only an <see cref="Accept"/> for each slot.
/// </summary>
/// <remarks>
/// <para>
/// <see cref="Quorum"/> counts the majority. <see cref="Preparation"/> has one for the promises of phase 1, and <see cref="ProposedSlots"/>
/// has one for the votes of phase 2 in each slot.
/// </para>
/// <para>
/// Takes: the clients' commands in a <see cref="Submit"/>, the acceptors' <see cref="Promise"/>, <see cref="Accepted"/> and
/// <see cref="Nack"/>, and the failure detector's view, which says when to campaign. It also confirms reads, and proposes changes of the
/// members. It answers a write only to refuse it, because the caller gets the result from the <see cref="LogLearnerActor"/> of its node.
/// </para>
/// <para>
/// Writes: <see cref="RoundsReserved"/> with the round of each ballot that it begins. A crash loses only the leadership and its queue.
/// </para>
/// <para>Invariant: no ballot is used twice, because a Prepare leaves only when the reservation of its round is durable.</para>
/// </remarks>
internal sealed class LogProposerActor : RoleActor, IHost
{
    private readonly Proposer proposer;
    private readonly LeadingDuties leading;
    private readonly JournalTrimming trimming;
    private bool isRenewing;

    public LogProposerActor(LogContext log)
        : base(log.Group.Node, log.PersistenceIdOf(Role.Proposer))
    {
        proposer = (Proposer)log.Create(Role.Proposer);
        leading = new LeadingDuties(log, proposer, Effects, Context, Timers, Log);
        trimming = new JournalTrimming(log.Protocol, this);
    }

    public static Props Props(LogContext log) => JournaledProps.Create(() => new LogProposerActor(log));

    protected override void Recover(Event @event) => proposer.Recover(@event);

    protected override void Recovered()
    {
        trimming.Start();
        proposer.Start(Node.Now, Effects);
        CarryOut(this);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Delivery { Message: Submit } commands when !leading.Admits(commands):
            case LeadingDuties.OpenGate:
                PassWaitingCommands();
                break;
            case RenewRecords when proposer.Checkpoint() is { } reservation:
                isRenewing = true;
                Effects.Persist(reservation);
                Step(message);
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                trimming.OnDeletionEnded(message);
                break;
            default:
                if (leading.Pass(message) is { } input)
                    Step(input);
                break;
        }
    }

    protected override void Noted(Event @event)
    {
        if (@event is JournalKept kept)
        {
            trimming.Keep(kept.First);
        }
        else if (isRenewing)
        {
            // The last reservation is the whole state of a proposer.
            isRenewing = false;
            Write(new JournalKept((ulong)LastSequenceNr));
        }
    }

    protected override void PostStop()
    {
        base.PostStop();
        leading.Stop();
    }

    // CarryOut begins the write of a reservation at once, and holds the Prepare behind it until it is durable.
    private void Step(object input)
    {
        leading.BeforeStep(input);
        switch (input)
        {
            case Delivery delivery when !leading.IsVoteOfStranger(delivery):
                proposer.On(delivery.From, delivery.Message, Node.Now, Effects);
                break;
            case ConnectivityChanged changed:
                proposer.On(changed.View, Node.Now, Effects);
                break;
            case Protocol.Timer timer:
                proposer.OnTimer(timer, Node.Now, Effects);
                break;
        }
        leading.AfterStep();
        CarryOut(this);
        leading.AfterEffects();
    }

    private void PassWaitingCommands()
    {
        leading.FollowGate();
        while (leading.TakeWaiting() is { } commands)
            Step(commands);
        CarryOut(this);
    }

    void IHost.Persist(Event @event) => Write(@event);

    void IHost.Send(NodeId to, Message message) => leading.Send(to, message);

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) => leading.StartTimer(timer, min, max);

    void IHost.StopTimer(Protocol.Timer timer) => leading.StopTimer(timer);

    void IHost.Tell(Effect.Told told) { }
}
