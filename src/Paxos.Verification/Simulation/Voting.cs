using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.TestKit.Simulation;

/// <summary>
/// Runs the acceptors of all decisions of a node. They share a journal, so their messages leave in the order of their writes.
/// In an epoch with a store, it runs only <see cref="Epochs"/>, and passes votes and pages to the <see cref="SimulatedStore"/>.
/// </summary>
internal sealed class Voting : IRunning
{
    // Small, so that a move to another epoch needs several pages.
    private const int PageNames = 3;
    private const int MaxHeldVotes = 8;

    private readonly SimulatedRole role;
    private readonly LogSimulation world;
    private readonly Action<Configuration> remember;
    private readonly Epochs epochs;
    private readonly Dictionary<string, Instance> instances = new(StringComparer.Ordinal);

    // The decisions for which this node has a value, in the order of the journal.
    private readonly List<string> names = [];

    private readonly VoteGate gate;
    private readonly List<(NodeId From, OfInstance Vote)> held = [];
    private readonly List<CopiesArrived> taking = [];
    private bool isImported;

    // An epoch with a store, before which all epochs are durably sealed. 0: the import must not begin yet.
    private uint importEpoch;

    public Voting(SimulatedRole role, Configuration first, Action<Configuration> remember, LogSimulation world)
    {
        this.role = role;
        this.remember = remember;
        this.world = world;
        epochs = new Epochs(role.Member, first, RetryDelays.Default);
        gate = role.Node.Gate;
        if (first.HasStore)
            OnImported();
    }

    private SimulatedStore? Store => role.Node.Decisions!.Store;

    public uint OpenEpoch => epochs.OpenEpoch;

    public uint VotingEpoch => gate.OpenEpoch;

    public void Start(Effects effects) => epochs.Start(effects);

    public void Move(Configuration next) => Act(effects => epochs.Move(next, effects));

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        if (message is OfInstance vote && (isImported || epochs.HasStore))
            Vote(from, vote);
        else if (message is OfInstance { Name: var name, Message: var inner })
            Find(name).On(from, VoteGate.Admit(inner, gate.OpenEpoch));
        else
            epochs.On(from, message, effects);
        Seal();
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        epochs.OnRetry(effects);
        taking.RemoveAll(page => !epochs.IsTaking(page));
        world.Marks.Hit(taking.Count > 0, StoreMarks.PageRepeated);
        taking.ForEach(page => Store!.Take(page));
    }

    public void On(InstancesRead read) =>
        Act(effects => epochs.OnPage(read.Page, read.Next, read.IsLast, read.Items, effects, read.StoredThrough));

    public void On(RowsTaken taken) => Act(effects => epochs.OnTaken(taken.Page, effects));

    /// <summary>Begins the import of the old format if it is due. It is repeated, because each role may crash in the middle.</summary>
    public void Import()
    {
        if (isImported || importEpoch == 0)
            return;
        var life = role.Life;
        Store!.Import([.. names.Select(name => Find(name).Acceptor.Copy(name)!)], importEpoch, () =>
        {
            if (role.Life != life || isImported)
                return;
            OnImported();
            Act(effects => effects.Persist(new OldFormatImported()));
            BeginToVote();
        });
    }

    private void Vote(NodeId from, OfInstance vote)
    {
        // A message that asks for no vote passes.
        var verdict = VoteGate.EpochOf(vote.Message) is { } epoch
            ? gate.Judge(epoch, role.Node.Decisions!.InForce.VoterEpoch)
            : VoteVerdict.Vote;
        if (verdict == VoteVerdict.Hold && held.Count < MaxHeldVotes)
            held.Add((from, vote));
        Store!.Acceptor.Take(from, verdict == VoteVerdict.Vote ? vote : vote with { Message = new Learn() });
    }

    private void OnImported()
    {
        isImported = true;
        gate.OnImported();
    }

    /// <summary>Judges the held requests again if the gate has opened.</summary>
    public void BeginToVote()
    {
        if (gate.VotingEpoch == 0)
            return;
        Store!.CheckOpened(gate.VotingEpoch);
        var votes = held.ToList();
        held.Clear();
        world.Marks.Hit(votes.Count > 0, StoreMarks.VoteHeld);
        votes.ForEach(each => Vote(each.From, each.Vote));
    }

    public void Recover(Event @event)
    {
        if (@event is InstanceEvent { Name: var name, Event: var inner })
            Find(name).Recover(inner);
        else
            epochs.Recover(@event);
        if (@event is EpochOpened { Configuration: var opened })
            remember(opened);
        if (@event is OldFormatImported)
            OnImported();
    }

    public void Told(Effect.Told told)
    {
        switch (told)
        {
            case EpochIsOpen m when m.Epoch == epochs.VotingEpoch:
                gate.Open(m.Epoch, epochs.HasStore);
                importEpoch = epochs.HasStore ? m.Epoch : 0;
                BeginToVote();
                break;
            case PageWanted { HasStore: true } m:
                importEpoch = m.Epoch;
                if (isImported)
                    Store!.Read(m);
                break;
            case CopiesArrived { HasStore: true } m:
                taking.Add(m);
                Store!.Take(m);
                break;
            case PageWanted m:
                Later(() => Read(m));
                break;
            case CopiesArrived m:
                world.Marks.Hit(DecisionMarks.Copied);
                world.Marks.Hit(m.After > 0, DecisionMarks.Page);
                Later(() => Take(m));
                break;
            case CopiesTaken m:
                Later(() => Act(effects => epochs.OnTaken(m.Page, effects)));
                break;
        }
    }

    private void Act(Action<Effects> act)
    {
        role.Act(act);
        Seal();
    }

    private void Seal()
    {
        if (epochs.VotingEpoch == 0)
            gate.Close();
    }

    // These effects come in the middle of a step, so the host acts later. Sometimes it acts much later, as a real host does while a role is
    // down.
    private void Later(Action what)
    {
        var life = role.Life;
        role.Node.At(world.Schedule.NowUs + world.Random.Next(world.Random.Next(5) == 0 ? 300_000 : 500), () =>
        {
            if (role.Life == life)
                what();
        });
    }

    private void Read(PageWanted page)
    {
        var items = new List<InstanceCopy>();
        var next = (int)page.After;
        for (; next < names.Count && items.Count < PageNames; next++)
        {
            if (Find(names[next]).Acceptor.Copy(names[next]) is { } copy)
                items.Add(copy);
        }
        Act(effects => epochs.OnPage(page, (ulong)next, next == names.Count, new([.. items]), effects));
    }

    private void Take(CopiesArrived page)
    {
        foreach (var item in page.Items)
            Find(item.Name).Take(item, page.Epoch);
        Act(effects => effects.Tell(new CopiesTaken(page)));
    }

    private Instance Find(string name)
    {
        if (!instances.TryGetValue(name, out var instance))
            instances.Add(name, instance = new Instance(name, this));
        return instance;
    }

    private sealed class Instance(string name, Voting owner) : IHost
    {
        private readonly Effects effects = new();
        private bool isNamed;

        public Acceptor Acceptor { get; } = new();

        public void On(NodeId from, Message message)
        {
            Acceptor.On(from, message, effects);
            CarryOut();
        }

        public void Take(InstanceCopy copy, uint epoch)
        {
            Acceptor.Take(copy, epoch, effects);
            CarryOut();
        }

        public void Recover(Event @event)
        {
            Acceptor.Recover(@event);
            Name(@event);
        }

        public void Persist(Event @event)
        {
            Name(@event);
            owner.role.Write(new InstanceEvent(name, @event));
        }

        public void Send(NodeId to, Message message) => owner.world.Send(owner.role, to, new OfInstance(name, (InstanceMessage)message));

        public void StartTimer(Timer timer, TimeSpan min, TimeSpan max) => throw new NotSupportedException("An acceptor waits for nothing.");

        public void StopTimer(Timer timer) => throw new NotSupportedException("An acceptor waits for nothing.");

        public void Tell(Effect.Told told) => throw new NotSupportedException("An acceptor tells its host nothing.");

        private void CarryOut()
        {
            owner.role.CarryOut(effects, this);
            effects.Clear();
        }

        // A decision with only a promise need not be copied.
        private void Name(Event @event)
        {
            if (isNamed || @event is not (ValueAccepted or ValueCopied or ValueChosen))
                return;
            isNamed = true;
            owner.names.Add(name);
        }
    }
}
