using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;

namespace Paxos.Actors.Raft;

/// <summary>
/// The server of Raft for one log, a persistent actor. Its <see cref="Server"/> stores the log, votes and leads. It is one actor, because
/// term, vote and log must change together.
/// </summary>
/// <remarks>
/// <para>
/// Takes: a candidate's <see cref="PreVote"/> and <see cref="RequestVote"/>, the leader's <see cref="AppendEntries"/>, the answers to its
/// own such requests, and the clients' commands in a <see cref="Submit"/>. It passes committed entries to the
/// <see cref="LogLearnerActor"/> of its node.
/// </para>
/// <para>
/// Writes: <see cref="TermBegan"/> for each term and vote, <see cref="EntryWritten"/> for each entry, and <see cref="RaftTrimmed"/> when a
/// snapshot covers old entries or a configuration is committed.
/// </para>
/// <para>
/// Invariant: the server never forgets, because a <see cref="Voted"/> or an <see cref="Appended"/> that grants a request leaves only when
/// all earlier events are durable.
/// </para>
/// </remarks>
internal sealed class RaftServerActor : RoleActor, IHost
{
    private readonly Server server;
    private readonly StoringDuties storing;
    private readonly LeadingDuties leading;

    public RaftServerActor(LogContext log)
        : base(log.Group.Node, log.PersistenceIdOf(Role.Server))
    {
        server = (Server)log.Create(Role.Server);
        storing = new StoringDuties(log, server, this, Log);
        leading = new LeadingDuties(log, server, Effects, Context, Timers, Log);
    }

    public static Props Props(LogContext log) => JournaledProps.Create(() => new RaftServerActor(log));

    protected override void Recover(Event @event)
    {
        server.Recover(@event);
        storing.OnRecovered(@event);
    }

    protected override void Recovered()
    {
        storing.Start(Effects);
        server.Start(Node.Now, Effects);
        CarryOut(this);
    }

    protected override void Handle(object message)
    {
        if (message is Delivery arrived)
            storing.OnArrived(arrived);
        switch (message)
        {
            case Delivery { Message: Submit } commands when !leading.Admits(commands):
            case LeadingDuties.OpenGate:
                PassWaitingCommands();
                break;
            case RenewRecords when server.Checkpoint() is { } checkpoint:
                Effects.Persist(checkpoint);
                Step(message);
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                storing.OnDeletionEnded(message);
                break;
            default:
                if (leading.Pass(message) is { } input)
                    Step(input);
                break;
        }
    }

    protected override void Noted(Event @event) => storing.OnWritten(@event);

    protected override void PostStop()
    {
        // The step that failed may have left effects.
        Effects.Clear();
        server.OnStopped(Effects);
        CarryOut(this);
        base.PostStop();
        storing.Stop();
        leading.Stop();
    }

    // CarryOut begins the writes at once, and holds each granted vote and each successful Appended until they are durable.
    private void Step(object input)
    {
        leading.BeforeStep(input);
        switch (input)
        {
            case Delivery delivery when !leading.IsVoteOfStranger(delivery):
                storing.BeforeStep(delivery);
                server.On(delivery.From, delivery.Message, Node.Now, Effects);
                break;
            case ConnectivityChanged changed:
                server.On(changed.View, Node.Now, Effects);
                break;
            case Protocol.Timer timer:
                server.OnTimer(timer, Node.Now, Effects);
                break;
        }
        leading.AfterStep();
        CarryOut(this);
        storing.AfterEffects();
        leading.AfterEffects();
    }

    private void PassWaitingCommands()
    {
        leading.FollowGate();
        while (leading.TakeWaiting() is { } commands)
            Step(commands);
        CarryOut(this);
    }

    void IHost.Persist(Event @event) => storing.Write(@event);

    void IHost.Send(NodeId to, Message message) => leading.Send(to, message);

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) => leading.StartTimer(timer, min, max);

    void IHost.StopTimer(Protocol.Timer timer) => leading.StopTimer(timer);

    void IHost.Tell(Effect.Told told) { }
}
