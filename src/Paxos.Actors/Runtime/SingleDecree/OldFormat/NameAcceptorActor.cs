using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Hosts the acceptor of one instance while the instance is in use.</summary>
/// <remarks>
/// The name of the instance must be durable before the acceptor accepts or learns a value, because a change of the voters finds the
/// instances by their names.
/// </remarks>
internal sealed class NameAcceptorActor(GroupContext group, string name)
    : RoleActor(group.Node, group.PersistenceId(RoleNames.Acceptor, name)), IHost
{
    // The maximum number of messages that wait until the name is durable. Further ones are dropped, and the senders repeat them.
    private const int MaxHeld = 64;

    private readonly Acceptor acceptor = new();
    private readonly Queue<(object Message, IActorRef Sender)> held = new();
    private bool isNamed;
    private bool isAsked;

    protected override bool IsPermanent => false;

    protected override void Recover(Event @event)
    {
        acceptor.Recover(@event);
        isNamed |= @event is ValueAccepted or ValueCopied or ValueChosen;
        Noted(@event);
    }

    protected override void Noted(Event @event)
    {
        if (InstanceSize.After(@event) is { } size)
            Context.Parent.Tell(size, Self);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Named:
                isNamed = true;
                while (held.TryDequeue(out var next))
                    Take(next.Message, next.Sender);
                break;
            case Delivery { Message: Accept or Chosen } or TakeCopy when !isNamed:
                Hold(message);
                break;
            case Delivery { Message: Prepare } when !isNamed && !isAsked:
                AskForName();
                Take(message, Sender);
                break;
            default:
                Take(message, Sender);
                break;
        }
    }

    private void Hold(object message)
    {
        // If another message waits, the first request for the name may have been lost.
        if (!isAsked || held.Count > 0)
            AskForName();
        if (held.Count < MaxHeld)
            held.Enqueue((message, Sender));
    }

    private void AskForName()
    {
        isAsked = true;
        Context.Parent.Tell(new NameInstance(name));
    }

    private void Take(object message, IActorRef sender)
    {
        switch (message)
        {
            case Delivery delivery:
                acceptor.On(delivery.From, delivery.Message, Effects);
                break;
            case TakeCopy take:
                acceptor.Take(take.Copy, take.Epoch, Effects);
                Effects.Tell(new Answered(sender, new CopyTaken(name)));
                break;
            case ReadInstance:
                Effects.Tell(new Answered(sender, new InstanceRead(name, acceptor.Copy(name))));
                break;
        }
        CarryOut(this);
    }

    void IHost.Persist(Event @event) => Write(@event);

    void IHost.Send(NodeId to, Message message) => group.Send(to, name, message);

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) { }

    void IHost.StopTimer(Protocol.Timer timer) { }

    void IHost.Tell(Effect.Told told)
    {
        if (told is Answered answered)
            answered.To.Tell(answered.Answer);
    }

    public static Props Props(GroupContext group, string name) => JournaledProps.Create(() => new NameAcceptorActor(group, name));
}

/// <summary>Tells <see cref="OldFormatSupervisor"/> the size of the value that the sender keeps in memory.</summary>
internal sealed record InstanceSize(int Bytes) : INoSerializationVerificationNeeded
{
    /// <summary>Returns null if the event has no value.</summary>
    public static InstanceSize? After(Event @event) => @event switch
    {
        ValueAccepted accepted => new InstanceSize(accepted.Value.Bytes.Length),
        ValueCopied copied => new InstanceSize(copied.Value.Bytes.Length),
        ValueChosen chosen => new InstanceSize(chosen.Value.Bytes.Length),
        _ => null,
    };
}
