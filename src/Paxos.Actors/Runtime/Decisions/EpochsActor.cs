using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Decides in which epoch this node's acceptors vote. When the voters change, it copies the instances of other nodes.</summary>
/// <remarks>
/// Voting ends at once, but begins only when the record of the new epoch is durable. The acceptors do not vote before this actor has read
/// its journal.
/// </remarks>
internal sealed class EpochsActor(GroupContext group) : RoleActor(group.Node, group.PersistenceId(RoleNames.Epochs, "")), IHost
{
    private readonly Epochs epochs = new(group.Node.Self, group.Configuration, group.Node.Settings.Retry);

    // A page that is being read is not read again if a node repeats its request.
    private readonly HashSet<PageWanted> reading = [];
    private uint told;

    protected override void Recover(Event @event)
    {
        epochs.Recover(@event);
        if (@event is EpochOpened opened)
            group.Remember(opened.Configuration);
    }

    protected override void Recovered()
    {
        // If this node votes, the board learns the epoch later, when the record of the epoch is durable.
        if (epochs.VotingEpoch == 0)
            group.Node.Board.DecisionsOpenIn(epochs.OpenEpoch);
        epochs.Start(Effects);
        Done();
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Delivery delivery:
                // This node may have to ask the voters of that configuration.
                if (delivery.Message is Copies { Opened: { } opened })
                    group.Remember(opened);
                epochs.On(delivery.From, delivery.Message, Effects);
                break;
            case ConfigurationInForce next:
                epochs.Move(next.Configuration, Effects);
                break;
            case Protocol.Timer.Retry:
                epochs.OnRetry(Effects);
                break;
            case Still still:
                Context.ActorOf(PageReader.Props(group, Context.Parent, still.Page));
                return;
            case PageFailed page:
                reading.Remove(page.Page);
                return;
            case PageRead page:
                reading.Remove(page.Page);
                epochs.OnPage(page.Page, page.Next, page.IsLast, new([.. page.Items]), Effects);
                break;
            case PageTaken page:
                epochs.OnTaken(page.Page, Effects);
                break;
        }
        Done();
    }

    private void Done()
    {
        // Does not wait for the write, because a node that seals its epoch must not vote in it any more.
        if (epochs.VotingEpoch == 0)
            Tell(0);
        CarryOut(this);
    }

    private void Tell(uint epoch)
    {
        if (told == epoch)
            return;
        told = epoch;
        Context.Parent.Tell(new VotesIn(epoch));
    }

    void IHost.Persist(Event @event) => Write(@event);

    void IHost.Send(NodeId to, Message message) => group.Send(to, "", message);

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) =>
        Timers.StartSingleTimer(timer, timer, group.Node.Draw(min, max));

    void IHost.StopTimer(Protocol.Timer timer) => Timers.Cancel(timer);

    void IHost.Tell(Effect.Told effect)
    {
        switch (effect)
        {
            case PageWanted page:
                if (reading.Add(page))
                    Context.Parent.Tell(new WhenStill(page));
                break;
            case CopiesArrived page:
                Context.ActorOf(PageTaker.Props(group.Node.Settings, Context.Parent, page));
                break;
            case EpochIsOpen open:
                Log.Info("Decisions: this node votes in epoch {0}.", open.Epoch);
                // The epoch may have been sealed again.
                if (epochs.VotingEpoch == open.Epoch)
                    Tell(open.Epoch);
                // The supervisor is told first, so that the acceptors answer when the board names the epoch.
                group.Node.Board.DecisionsOpenIn(open.Epoch);
                break;
        }
    }

    public static Props Props(GroupContext group) => Akka.Actor.Props.Create(() => new EpochsActor(group));
}
