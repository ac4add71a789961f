using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// The acceptor of a node, a persistent actor. It runs an <see cref="Acceptor"/> for each open instance, which is a name whose value is
/// not in the learner's store yet.
/// </summary>
/// <remarks>
/// <para>
/// Takes: Prepare, Accept and Query, once the <see cref="VoteGate"/> has admitted them, and Chosen. The learner's
/// <see cref="RowsMarked"/> says that values are durable in the store, which then answers for these names instead of the votes.
/// </para>
/// <para>
/// Writes: <see cref="ValueAccepted"/> for each vote, and <see cref="Promised"/> for the first few promises. One
/// <see cref="FloorRaised"/> covers the later promises of a whole block of rounds, so most Prepares need no write. A change of the voters
/// adds <see cref="ValueCopied"/> and <see cref="ValueChosen"/>. Concurrent events share one <see cref="AcceptorBatch"/>.
/// </para>
/// <para>Invariant: the acceptor never forgets, because a Promise or an Accepted leaves only when all earlier events are durable.</para>
/// </remarks>
internal sealed class AcceptorActor : JournaledActor
{
    private readonly GroupContext group;
    private readonly KnownValues known;
    private readonly OpenInstances instances;
    private readonly EventBatcher batcher;
    private readonly Checkpoints checkpoints;
    private readonly InstanceSweeps sweeps;
    private readonly InstanceListing listing;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();

    public AcceptorActor(GroupContext group, KnownValues known)
        : base(group.Node, group.PersistenceId(RoleNames.Acceptor))
    {
        (this.group, this.known) = (group, known);
        instances = new OpenInstances(known, PromiseBlocks.Default);
        batcher = new EventBatcher(Self, Persist);
        checkpoints = new Checkpoints(this, instances, Node.Settings);
        sweeps = new InstanceSweeps(Node, instances, Timers);
        listing = new InstanceListing(instances, known, Node.Settings);
    }

    // If the learner cannot keep up or has no room, the acceptor votes on no further names. Its open instances can still be decided.
    private bool MayOpen => instances.ChosenBytes < Node.Settings.Buffers.DecisionsOpen && !Node.Board.Decisions.Store.IsFull;

    public static Props Props(GroupContext group, KnownValues known) => JournaledProps.Create(() => new AcceptorActor(group, known));

    protected override void Recover(Event @event)
    {
        var batch = (AcceptorBatch)@event;
        foreach (var change in batch.Events.AsSpan())
            instances.Recover(change);
        checkpoints.Count(batch);
    }

    protected override void Recovered()
    {
        sweeps.Start();
        instances.HandOver(effects);
        CarryOut();
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Delivery { Message: Prepare or Accept } request when !MayOpen && !instances.IsOpen(request.Name):
                if (known.TryAnswer(request.Name) is { } answer)
                    group.Send(request.From, request.Name, answer);
                break;
            case Delivery { Message: DecisionMessage } request:
                instances.On(request.From, request.Name, request.Message, effects);
                break;
            case Relayed { Told: RowsMarked stored }:
                instances.OnMarked(stored);
                break;
            case Delivery or Relayed or TakeInstances:
                listing.On(message, Sender, effects);
                break;
            case EventBatcher.FlushDue:
                batcher.Flush();
                break;
            case InstanceSweeps.Due due:
                sweeps.On(due, effects);
                break;
            case RenewRecords:
                checkpoints.Begin(effects);
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                checkpoints.Compaction.OnDeletionEnded(message);
                break;
        }
        CarryOut((message as Delivery)?.Name ?? "");
    }

    // The outbox passes each event to the batcher at once, and holds the replies behind it until OnDurable.
    private void CarryOut(string name = "")
    {
        outbox.Add(effects, new InstanceHost(this, name));
        effects.Clear();
        sweeps.CheckMemory();
    }

    private void Persist(AcceptorBatch batch)
    {
        Write(batch, OnDurable);
        checkpoints.Count(batch);
    }

    private void OnDurable(Event batch)
    {
        foreach (var _ in ((AcceptorBatch)batch).Events.AsSpan())
            outbox.Persisted();
        batcher.OnWritten();
        if (!checkpoints.IsDue)
            return;
        checkpoints.Begin(effects);
        CarryOut();
    }

    /// <summary>Performs the effects of one step. It keeps the name of the instance, because a reply may leave in a later step.</summary>
    private sealed class InstanceHost(AcceptorActor actor, string name) : IHost
    {
        public void Persist(Event @event) => actor.batcher.Add(@event);

        public void Send(NodeId to, Message message)
        {
            if (message is NamesListed && to == actor.Node.Self.Id)
                Context.Parent.Tell(new Delivery(to, name, message));
            else
                actor.group.Send(to, name, message);
        }

        public void Tell(Effect.Told told)
        {
            if (told is HandedOver chosen)
                actor.known.Offer(chosen.Row);
            else if (told is Checkpoints.Written checkpoint)
                actor.checkpoints.On(checkpoint);
            else if (told is Answered answered)
                answered.To.Tell(answered.Answer);
            else
                Context.Parent.Tell(new Relayed(told));
        }
    }
}
