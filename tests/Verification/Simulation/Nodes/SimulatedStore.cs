using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>Runs a node's store of decisions with its learner and its acceptor. Each role has a journal, and can restart alone.</summary>
internal sealed class SimulatedStore(SimulatedNode node, LogSimulation world)
{
    // Small, so that a copy needs several pages.
    private const int PageNames = 2;
    private const int PageBytes = 200;
    private const int SweepEveryRounds = 5;
    private const int CheckpointEvents = 12;
    private const int RotEveryRounds = 10;

    private readonly MemoryChosenStore store = new();
    private readonly List<ChosenRow> inbox = [];
    private StoreLearner? learner;
    private HoleRepair? repair;
    private OpenInstances? instances;

    // An earlier commit, to which a crash may set the store back if no mark forbids it.
    private StoreContents synced = StoreContents.Empty;
    private bool isAcceptorDue;

    // The number of events before the last checkpoint. Null: a checkpoint is being written.
    private int? deletable = 0;
    private int rounds;

    public SimulatedRole Acceptor { get; } = new(Role.Acceptor, node, world);

    public SimulatedRole Learner { get; } = new(Role.Learner, node, world);

    public StoreContents Contents => store.Contents;

    public bool Lags => learner?.Lags(InForce) != false;

    /// <summary>True if no instance is open, and the store has every chosen value or its range.</summary>
    public bool HasSettled => instances?.Count == 0 && store.Holes.Count == 0
        && store.Marked == store.State.Head && world.Decisions.Names.Where(world.Decisions.IsChosen).All(store.Contents.Has);

    private Configuration InForce => node.Decisions!.InForce;

    private ulong LastMark => Learner.Journal.Events is [.., StoreMarked mark] ? mark.Through : 0;

    public void Start(SimulatedRole role)
    {
        if (role == Learner)
        {
            world.Marks.Hit(store.State.Head > LastMark, StoreMarks.Unmarked);
            learner = new StoreLearner(node.Self, store, PageBytes, other => node.Connectivity.Hears(other), world.Options.Log.BurstPages)
            {
                RoundTripMs = _ => world.Options.RoundTripMs,
                ComparesNames = true,
            };
            repair = new HoleRepair(store);
            role.Start(new OfStoreLearner(learner, store, world), learner.Start);
            return;
        }
        isAcceptorDue = !node.Gate.MayStartAcceptor;
        if (isAcceptorDue)
            return;
        instances = new OpenInstances(store, world.Options.Blocks);
        role.Start(new OfOpenInstances(instances, world.Marks), instances.HandOver);
    }

    public void Crashed(SimulatedRole role)
    {
        if (role == Acceptor)
        {
            world.Marks.Hit(deletable > 0, StoreMarks.HalfCompacted);
            (instances, deletable, isAcceptorDue) = (null, 0, false);
        }
        if (role != Learner)
            return;
        learner = null;
        inbox.Clear();
        if (synced.State.Head < LastMark || world.Random.Next(2) == 0)
            return;
        world.Marks.Hit(store.State.Head > synced.State.Head, StoreMarks.RowsLost);
        store.Contents = synced;
    }

    /// <summary>Returns an action that restores the current store and journals.</summary>
    public Action Copy()
    {
        var contents = store.Contents;
        return Acceptor.Journal.Copy() + Learner.Journal.Copy() + (() => store.Contents = synced = contents);
    }

    public void Clear()
    {
        Acceptor.Journal.Clear();
        Learner.Journal.Clear();
        store.Contents = synced = StoreContents.Empty;
    }

    public void Offer(ChosenRow row)
    {
        if (learner?.WantsValues(InForce) == true)
            inbox.Add(row);
    }

    public void OnRound()
    {
        if (inbox.Count > 0)
            Learner.Act(effects => learner!.Learn(inbox, effects));
        inbox.Clear();
        if (world.Options.Rots && learner is not null)
            Rot();
        if (world.Options.Retires && learner is not null && node.Gate.IsStoreChecked)
            DeleteRow();
        if (node.Gate.IsStoreChecked && InForce.Voters.Contains(node.Self))
        {
            foreach (var other in InForce.Everyone.Where(other => other != node.Id))
                world.Send(Learner, other, new StoreHeartbeat(node.Self, store.Marked));
        }
        world.Marks.Hit(InForce.Joining.Contains(node.Id) && Lags, StoreMarks.Lagged);
        if (instances is null)
            return;
        if (++rounds % SweepEveryRounds == 0)
            Acceptor.Act(Sweep);
        Compact();
    }

    public void Read(PageWanted page) => Later(Acceptor, effects => instances!.Read(page, PageNames, PageBytes, effects));

    public void Take(CopiesArrived page) => Later(Acceptor, effects => instances!.Take(page, effects));

    /// <param name="done">Runs when all values are durable, unless a role crashes before.</param>
    public void Import(IReadOnlyList<InstanceCopy> old, Action done) => Later(Acceptor, effects =>
    {
        // A promise of any epoch must not keep an old vote out.
        instances!.Take(old.Where(copy => copy.Chosen is null), uint.MaxValue, effects);
        effects.Tell(new WhenDurable(() => Later(Learner, next =>
        {
            var chosen = old.Where(copy => copy.Chosen is not null);
            learner!.Learn([.. chosen.Select(copy => new ChosenRow(copy.Name, copy.Chosen!.Value))], next);
            next.Tell(new WhenDurable(() => Later(done)));
        })));
    });

    /// <inheritdoc cref="DecisionChecker.Opened"/>
    public void CheckOpened(uint epoch)
    {
        if (instances is null || node.IsOldCopy)
            return;
        world.Decisions.Opened(node.Id, epoch, name =>
        {
            // The node is silent about a hole, which is as safe as the right answer.
            if (store.Holes.Contains(name))
                return new Chosen(store.Contents.Rows[store.Contents.PositionOf(name) - 1].Value);
            var effects = new Effects();
            instances.On(node.Id, name, new Query(Ballot.None), effects);
            return effects.OfType<Effect.Send>().Single().Message;
        });
    }

    /// <summary>Checks that the journal covers a promise that leaves. A crash would show a forgotten one only rarely.</summary>
    public void CheckDurable(string name, Promise promise)
    {
        var events = Acceptor.Journal.Events;
        var isExact = events.OfType<InstanceChanged>().Any(each => each.Name == name && promise.Ballot <= each.Change switch
        {
            Promised e => e.Ballot,
            ValueAccepted e => e.Ballot,
            ValueCopied e => e.Ballot,
            _ => Ballot.None,
        });
        world.Marks.Hit(isExact ? StoreMarks.PromiseWritten : StoreMarks.PromiseInBlock);
        if (!isExact && !events.OfType<FloorRaised>().Any(raised => raised.Floor >= promise.Ballot))
            world.Invariants.Break(LogInvariant.Promise, $"{name}: {node.Id} sent {promise}, which its journal does not cover");
    }

    public void Told(Effect.Told told)
    {
        switch (told)
        {
            case RowsMarked m:
                OnMarked(m);
                break;
            case RowsLost m:
                world.Invariants.Break(LogInvariant.RefusesRightly, $"the store of {node.Id} has all marked rows, but reports {m}");
                break;
            case HandedOver m:
                world.Marks.Hit(StoreMarks.HandedOverAgain);
                Offer(m.Row);
                break;
            case Abandoned m when InForce.Names(node.Self):
                world.Marks.Hit(StoreMarks.Abandoned);
                Later(() => node.Decisions!.Ask(m.Name, m.Value, _ => { }));
                break;
            case ValueWanted m:
                foreach (var other in InForce.Everyone.Where(other => other != node.Id))
                    world.Send(Learner, other, new OfInstance(m.Name, new Learn()));
                break;
            case ReadWanted m when InForce.Names(node.Self):
                world.Marks.Hit(StoreMarks.HoleRead);
                Later(() => node.Decisions!.Ask(m.Name, value: null, _ => { }));
                break;
            case InstancesRead m:
                world.Marks.Hit(!m.IsLast, StoreMarks.SecondPage);
                Later(() => node.Decisions!.Epochs?.On(m));
                break;
            case InstancesTaken m:
                world.Marks.Hit(store.State.CursorOf(m.Page.Source) < m.Page.StoredThrough, StoreMarks.AwaitedRows);
                Later(Learner, effects => learner!.Await(m.Page, effects));
                break;
            case RowsTaken m:
                Later(() => node.Decisions!.Epochs?.On(m));
                break;
            case RangeMarked m:
                Later(Learner, effects => effects.Send(m.Asker, new RangeStored(m.Id, node.Gate.VotingEpoch)));
                break;
            case WhenDurable m:
                m.Continue();
                break;
        }
    }

    public override string ToString() => $"{instances?.Count} open instances, {store.Marked} marked rows, {store.Holes.Count} holes";

    private void OnMarked(RowsMarked marked)
    {
        (store.Marked, store.MarkedRanges) = (marked.Through, marked.Retired);
        node.Gate.OnStoreChecked();
        if (store.State.Head == marked.Through)
            synced = store.Contents;
        if (isAcceptorDue)
            Later(StartAcceptor);
        if (marked.Items.Count > 0)
            Later(Acceptor, _ => instances!.OnMarked(marked));
    }

    private void StartAcceptor()
    {
        node.Start(Acceptor);
        node.Decisions!.Epochs?.BeginToVote();
    }

    // A row rots only while all voters have it, because nothing can repair the last copy.
    private void Rot()
    {
        if (store.Holes.Count > 0)
            Learner.Act(repair!.OnRetry);
        // Until it has replayed its log, a restarted node has the first configuration, whose voters may have left with their copies.
        var voters = world.Invariants.Newest.Voters;
        if (world.IsCalm || store.Marked == 0 || voters.Length < 3 || world.Random.Next(RotEveryRounds) > 0)
            return;
        var name = store.Contents.Rows[world.Random.Next((int)Math.Min(store.Marked, store.State.Head))].Name;
        var copies = voters.Select(voter => world.Nodes.Find(other => other.Self == voter)?.Decisions?.Store.store);
        if (name is "" || !copies.All(copy => copy?.IsMarked(name) == true && copy.Holes.Count == 0))
            return;
        world.Trace($"fault: the row of {name} rots at {node.Id}");
        world.Marks.Hit(StoreMarks.Rotted);
        (store.Contents, synced) = (store.Contents.Rot(name), synced.Rot(name));
    }

    private void DeleteRow()
    {
        if (store.Deletable.ToList() is not [_, ..] names)
            return;
        world.Marks.Hit(StoreMarks.RowDeleted);
        store.Contents = store.Contents.Delete(names[world.Random.Next(names.Count)]);
        if (store.State.Head == store.Marked)
            synced = store.Contents;
    }

    private void Sweep(Effects effects)
    {
        instances!.Sweep(idleSweeps: 1, effects);
        world.Marks.Hit(effects.Any(effect => effect is Effect.Persist { Event: FloorRaised }), StoreMarks.FloorRaised);
    }

    private void Compact()
    {
        if (deletable is > 0 and var most)
        {
            var count = world.Random.Next(most) + 1;
            Acceptor.Journal.Delete(count);
            deletable -= count;
        }
        else if (deletable == 0 && Acceptor.Journal.Events.Count > CheckpointEvents + (2 * instances!.Count))
        {
            deletable = null;
            Acceptor.Act(effects =>
            {
                instances.Checkpoint(effects);
                var written = effects.Count;
                effects.Tell(new WhenDurable(() => deletable = Acceptor.Journal.Events.Count - written));
            });
        }
    }

    private void Later(SimulatedRole role, Action<Effects> act) => Later(() =>
    {
        if (role.IsUp)
            role.Act(act);
    });

    // A message between two roles survives a restart of either one, but not a crash of the process.
    private void Later(Action what)
    {
        var life = node.Life;
        node.At(world.Schedule.NowUs + world.Random.Next(!world.IsCalm && world.Random.Next(12) == 0 ? 300_000 : 500), () =>
        {
            if (node.Life == life)
                what();
        });
    }
}
