using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Decides in which epoch this node's acceptors vote. When the voters change, it copies the instances of other nodes.</summary>
/// <remarks>
/// Voting ends at once, but begins only when the record of the new epoch is durable. The acceptors do not vote before this actor has read
/// its journal.
/// </remarks>
internal sealed class EpochsActor(GroupContext group)
    : RoleActor(group.Node, group.PersistenceId(RoleNames.Epochs)), IHost
{
    private readonly Epochs epochs = new(group.Node.Self, group.Configuration, group.Node.Settings.Retry);

    // The page of each source that the other roles are taking over.
    private readonly Dictionary<NodeId, CopiesArrived> taking = [];
    private uint told;
    private bool hasJoinedOldMove;

    protected override void Recover(Event @event)
    {
        epochs.Recover(@event);
        hasJoinedOldMove |= @event is OldMoveJoined;
        if (@event is EpochOpened opened)
            group.Remember(opened.Configuration);
    }

    protected override void Recovered()
    {
        // If this node votes, the board learns the epoch later, when the record of the epoch is durable.
        if (epochs.VotingEpoch == 0)
            group.Node.Board.Decisions.PublishEpoch(epochs.OpenEpoch);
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
                if (delivery.Message is Copy { HasStore: false } && Effects.OfType<PageWanted>().Any())
                    JoinOldMove();
                break;
            case ConfigurationInForce next:
                epochs.Move(next.Configuration, Effects);
                break;
            case Protocol.Timer.Retry:
                epochs.OnRetry(Effects);
                foreach (var page in taking.Values.Where(epochs.IsTaking))
                    Context.Parent.Tell(new Relayed(page));
                break;
            case Relayed { Told: InstancesRead read }:
                epochs.OnPage(read.Page, read.Next, read.IsLast, read.Items, Effects, read.StoredThrough);
                break;
            // A page from before a restart of this actor may begin at the same place, and end at another.
            case Relayed { Told: RowsTaken { Page: var taken } } when taking.GetValueOrDefault(taken.Source.Id) == taken:
                taking.Remove(taken.Source.Id);
                epochs.OnTaken(taken, Effects);
                break;
        }
        Done();
    }

    private void Done()
    {
        // Does not wait for the write, because a node that seals its epoch must not vote in it any more.
        if (epochs.VotingEpoch == 0)
            Tell(0);
        if (Effects.Any(effect => effect is Effect.Send { Message: Copy { HasStore: false } }))
            JoinOldMove();
        CarryOut(this);
    }

    // Before the first request or page, because a rollback must not continue the move with the other kind of pages.
    private void JoinOldMove()
    {
        if (!hasJoinedOldMove)
            WriteFirst(new OldMoveJoined(), this);
        hasJoinedOldMove = true;
    }

    private void Tell(uint epoch)
    {
        if (told == epoch)
            return;
        told = epoch;
        Context.Parent.Tell(new VotesIn(epoch, HasStore: epoch != 0 && epochs.HasStore));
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
            case PageWanted:
                Context.Parent.Tell(new Relayed(effect));
                break;
            case CopiesArrived page:
                taking[page.Source.Id] = page;
                Context.Parent.Tell(new Relayed(effect));
                break;
            case EpochIsOpen open:
                if (epochs.HasStore)
                    Log.Info("Decisions: this node votes in epoch {0}.", open.Epoch);
                // The epoch may have been sealed again.
                if (epochs.VotingEpoch == open.Epoch)
                    Tell(open.Epoch);
                // The supervisor is told first, so that the acceptors answer when the board names the epoch.
                group.Node.Board.Decisions.PublishEpoch(open.Epoch);
                break;
        }
    }

    public static Props Props(GroupContext group) => JournaledProps.Create(() => new EpochsActor(group));
}
