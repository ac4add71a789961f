using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// The learner of a node, a persistent actor. It runs a <see cref="StoreLearner"/>, which keeps the chosen values in the store (a SQLite
/// file), and fetches missed values from other nodes. It waits for the disk, so it has a dispatcher of its own.
/// </summary>
/// <remarks>
/// <para>
/// Takes: the value of each Chosen, which waits in <see cref="KnownValues"/> so that reads find it at once, and the other learners'
/// FetchRows and Rows. The router answers a Learn from there or from the store. No caller of a decision waits for the learner.
/// </para>
/// <para>Writes: the values to the store, and then a mark to the journal: <see cref="StoreMarked"/> names the store's last row.</para>
/// <para>
/// Invariant: the acceptor may drop its vote only after <see cref="RowsMarked"/>, which leaves when the mark is durable. A store that ends
/// before its mark has lost values, and stops the node.
/// </para>
/// </remarks>
internal sealed class LearnerActor : JournaledActor, IHost
{
    private readonly GroupContext group;
    private readonly KnownValues known;
    private readonly StoreLearner learner;
    private readonly StoreGuard guard;
    private readonly StoreIntake intake;
    private readonly StoreChores chores;
    private readonly JournalCompaction compaction;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private bool isRenewing;

    public LearnerActor(GroupContext group, DataDirectory directory, ChosenStore store, KnownValues known)
        : base(group.Node, group.PersistenceId(RoleNames.Learner))
    {
        (this.group, this.known) = (group, known);
        learner = new StoreLearner(Node.Self, store, Node.Settings.DecisionPageBytes, Node.Board.Peers.HasRecentHeartbeat, Node.BurstPages)
        {
            RoundTripMs = peer => Node.Board.Hearing.RoundTripMs(peer),
            ComparesNames = true,
            Unstored = known.FindWaiting,
        };
        var limit = new CopyLimit(group, Log);
        var report = new StoreReport(group, learner, known, limit, Log);
        guard = new StoreGuard(Node, directory, store, known, report, Context);
        intake = new StoreIntake(group, directory, learner, store, known, limit);
        chores = new StoreChores(group, store, known, limit, report, Context, Timers);
        compaction = new JournalCompaction(this);
    }

    public static Props Props(GroupContext group, DataDirectory directory, ChosenStore store, KnownValues known) =>
        JournaledProps.Create(() => new LearnerActor(group, directory, store, known)).WithDispatcher("paxos.journal-dispatcher");

    protected override void Recover(Event @event) => learner.Recover(@event);

    protected override void Recovered() => Step(() =>
    {
        guard.Open(learner, mayCreate: LastSequenceNr == 0, effects);
        chores.Start();
    });

    protected override void OnCommand(object message)
    {
        if (message is DeleteMessagesSuccess or DeleteMessagesFailure)
            compaction.OnDeletionEnded(message);
        else if (guard.Admits(message))
            Step(() => Handle(message));
    }

    // After an orderly restart, the node knows what it knew before. The next start writes the mark.
    protected override void PostStop()
    {
        chores.Stop();
        guard.RunAtStop(() => intake.CommitChosenValues(effects));
        base.PostStop();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case Chore.Commit:
                intake.CommitChosenValues(effects);
                break;
            case StoreAnnounced announced:
                intake.FetchMissing(announced.Head, effects);
                break;
            case Delivery { Message: Rows page } delivery:
                intake.TakePage(delivery.From, page, effects);
                break;
            case Delivery request:
                learner.On(request.From, request.Message, effects);
                break;
            case Relayed { Told: InstancesTaken taken }:
                learner.Await(taken.Page, effects);
                break;
            case TakeInstances imported:
                if (intake.TryImport(imported, effects))
                    effects.Tell(new Answered(Sender, imported));
                break;
            case RenewRecords:
                isRenewing = true;
                effects.Persist(new StoreMarked(known.State.Head));
                break;
            case Chore chore:
                chores.Do(chore, effects);
                break;
        }
    }

    // The outbox begins the write of a mark at once, and holds RowsMarked and the replies behind it until OnDurable.
    private void Step(Action useStore)
    {
        if (!guard.TryRun(useStore))
            return;
        chores.ContinueRepair(effects);
        outbox.Add(effects, this);
        effects.Clear();
        if (guard.IsOpen)
            chores.AfterStep();
    }

    void IHost.Persist(Event @event) => Write(@event, OnDurable);

    private void OnDurable(Event mark)
    {
        outbox.Persisted();
        compaction.KeepLastEvent(isUrgent: isRenewing);
        isRenewing = false;
    }

    void IHost.Send(NodeId to, Message message)
    {
        guard.OnSending(message);
        group.Send(to, "", message);
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case RowsMarked marked:
                chores.OnMarked(marked);
                known.OnMarked(marked);
                Context.Parent.Tell(new Relayed(marked));
                break;
            case RowsLost lost:
                guard.OnRowsLost(lost);
                break;
            case ValueWanted damaged:
                chores.AskPeersFor(damaged.Name);
                break;
            case Answered answered:
                answered.To.Tell(answered.Answer);
                break;
            default:
                Context.Parent.Tell(new Relayed(told));
                break;
        }
    }
}
