using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Actors.MultiPaxos;

/// <summary>
/// The acceptor of Multi-Paxos for one log, a persistent actor. It runs one <see cref="Acceptor"/>, whose promise covers all slots, and
/// which keeps a vote for each slot. It counts nothing.
/// </summary>
/// <remarks>
/// <para>
/// Takes: <see cref="Prepare"/>, which it answers with a <see cref="Promise"/> that lists its votes, and <see cref="Accept"/>, which it
/// answers with <see cref="Accepted"/>. A lower ballot gets a <see cref="Nack"/>. The leader's next Accept, or a <see cref="Chosen"/>, says
/// which slots are chosen, and the acceptor passes their entries to the <see cref="LogLearnerActor"/> of its node. It also
/// confirms the leader for reads, and sends entries to nodes that lag.
/// </para>
/// <para>
/// Writes: <see cref="Promised"/> for a higher ballot, and <see cref="EntryAccepted"/> for each vote. It also writes
/// <see cref="EntryLearned"/> for a chosen entry that it has missed or that changes the members, and <see cref="LogTrimmed"/> when a
/// snapshot covers old slots.
/// </para>
/// <para>Invariant: the acceptor never forgets, because a Promise or an Accepted leaves only when all earlier events are durable.</para>
/// </remarks>
internal sealed class LogAcceptorActor : RoleActor, IHost
{
    private readonly LogContext log;
    private readonly Acceptor acceptor;
    private readonly StoringDuties storing;

    public LogAcceptorActor(LogContext log)
        : base(log.Group.Node, log.PersistenceIdOf(Role.Acceptor))
    {
        this.log = log;
        acceptor = (Acceptor)log.Create(Role.Acceptor);
        storing = new StoringDuties(log, acceptor, this, Log);
    }

    public static Props Props(LogContext log) => JournaledProps.Create(() => new LogAcceptorActor(log));

    protected override void Recover(Event @event)
    {
        acceptor.Recover(@event);
        storing.OnRecovered(@event);
    }

    protected override void Recovered()
    {
        storing.Start(Effects);
        acceptor.Start(Node.Now, Effects);
        CarryOut(this);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Delivery request:
                storing.OnArrived(request);
                OnRequest(request);
                break;
            case RenewRecords when acceptor.Checkpoint() is { } checkpoint:
                Effects.Persist(checkpoint);
                CarryOut(this);
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                storing.OnDeletionEnded(message);
                break;
        }
    }

    protected override void Noted(Event @event) => storing.OnWritten(@event);

    protected override void PostStop()
    {
        base.PostStop();
        storing.Stop();
    }

    // Phases 1b and 2b. CarryOut begins the writes at once, and holds each Promise and Accepted until they are durable.
    private void OnRequest(Delivery request)
    {
        storing.BeforeStep(request);
        acceptor.On(request.From, request.Message, Node.Now, Effects);
        CarryOut(this);
        storing.AfterEffects();
    }

    void IHost.Persist(Event @event) => storing.Write(@event);

    void IHost.Send(NodeId to, Message message) => log.Send(to, message, Context.Parent);

    void IHost.Tell(Effect.Told told) { }
}
