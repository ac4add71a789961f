using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

internal sealed class SimulatedFormation
{
    private readonly SimulatedNode node;
    private readonly LogSimulation world;
    private readonly Configuration settings;
    private readonly bool joins;
    private readonly List<Event> journal = [];

    // Nodes that said Hello since the last round and are not members.
    private readonly HashSet<NodeId> strangers = [];
    private readonly HashSet<Member> admitted = [];

    // The last epoch of decisions that each node says it has opened.
    private readonly Dictionary<Member, uint> openEpochs = [];
    private IReadOnlyList<Member> listened = [];
    private ulong process;
    private ulong began;
    private Formation? formation;
    private Event? writing;

    public SimulatedFormation(SimulatedNode node, Configuration settings, bool joins, LogSimulation world)
    {
        this.node = node;
        this.world = world;
        this.settings = settings;
        this.joins = joins;
    }

    /// <summary>The first configuration that names this node. Its roles begin with it.</summary>
    public Configuration? First { get; private set; }

    public Configuration? Current { get; private set; }

    public Configuration? Newest { get; private set; }

    public bool IsOpen => formation?.State == FormationState.Open;

    private Identity Identity => new("storm", node.Id, node.Self.Incarnation);

    /// <param name="inLog">The configuration of the log that asks. It may still name former members.</param>
    public Member? Find(NodeId id, Configuration? inLog) =>
        Current?.Find(id)
        ?? (inLog ?? First)?.Find(id)
        ?? listened.Where(member => member.Id == id).Select(member => (Member?)member).FirstOrDefault();

    public bool Listens(Member sender) => admitted.Contains(sender);

    public IEnumerable<NodeId> Peers => listened.Select(member => member.Id);

    public uint OpenEpochOf(Member other) => openEpochs.GetValueOrDefault(other);

    public uint OpenEpochFor(NodeId peer, uint openEpoch) => formation?.OpenEpochFor(peer, openEpoch) ?? openEpoch;

    /// <summary>The number of events in the other node's journal, as far as this node has heard.</summary>
    public ulong HeardOf(Member other) =>
        formation?.HelloTo(other.Id, 0)?.Heard is { } heard && heard.Incarnation == other.Incarnation ? heard.Journal : 0;

    /// <summary>Writes the journal of a founder whose cluster was formed before the run.</summary>
    public void Inherit()
    {
        Keep(new Born(Identity));
        Keep(new GenesisAgreed(settings));
        Keep(new Opened());
    }

    public void Start()
    {
        (process, began) = (world.NextId(), node.Disk.Written);
        openEpochs.Clear();
        Begin();
    }

    // An actor that restarts alone forgets what it has heard of other nodes.
    private void Begin()
    {
        admitted.Clear();
        strangers.Clear();
        formation = new Formation(
            Identity, journal.Count > 0, settings.Voters.Select(voter => voter.Id), settings.Learners.Select(learner => learner.Id), settings.Rule, joins, process, began)
        {
            Rules = LogRules.Newest,
            Search = world.Options.Heals ? new ClusterSearch(node.Self) : null,
            HasAskedEveryone = true,
            HasStandingOrder = !world.Options.FoundsByOrder,
        };
        foreach (var @event in journal)
            formation.Recover(@event);
        // The actor may have crashed before it wrote these configurations.
        if (node.InForce.Count > 0)
            formation.Adopt(node.InForce);
        GoOn();
    }

    public void Crash()
    {
        if (writing is not null && world.Random.Next(2) == 0)
            Keep(writing);
        (formation, writing) = (null, null);
    }

    /// <summary>Returns an action that restores the current journal.</summary>
    public Action Copy()
    {
        Event[] copy = [.. journal];
        return () =>
        {
            journal.Clear();
            journal.AddRange(copy);
        };
    }

    public void Adopt()
    {
        formation?.Adopt(node.InForce);
        GoOn();
    }

    public void OnRound()
    {
        if (formation is not null && world.Options.FoundsByOrder && world.Random.Next(4) == 0)
            Order(formation);
        if (formation is null)
            return;
        foreach (var peer in formation.Peers.Union(strangers).ToList())
        {
            if ((!formation.IsLetGo(peer) || strangers.Contains(peer)) && formation.HelloTo(peer, node.Disk.Written) is { } hello)
                world.Say(node, peer, hello);
        }
        strangers.Clear();
    }

    public void On(Member from, Hello hello, uint openEpoch)
    {
        if (formation is null)
            return;
        if (formation.On(from, hello, node.Disk.Written, openEpoch) is null)
            openEpochs[from] = openEpoch;
        node.Members?.OnHello(from, hello);
        if (formation.Stranger(from.Id) == from)
            strangers.Add(from.Id);
        GoOn();
        if (hello.Heard is null && formation?.HelloTo(from.Id, node.Disk.Written) is { Heard: not null } answer)
            world.Say(node, from.Id, answer);
    }

    private void Order(Formation its)
    {
        world.Marks.Hit(its.Genesis is null && world.Nodes.Exists(other => other.Membership.IsOpen), FoundingMarks.ToWiped);
        var wasOrdered = its.IsOrdered;
        if (!its.TakeOrder(_ => true))
            return;
        world.Trace($"{node.Id} is ordered to found the cluster");
        world.Marks.Hit(wasOrdered, FoundingMarks.Repeated);
        // A crash of the storm would rarely hit this moment.
        if (world.Random.Next(3) == 0 && !world.IsCalm)
        {
            world.Marks.Hit(!wasOrdered, FoundingMarks.Lost);
            node.Crash();
            world.Schedule.In(world.Random.Next(100_000), node.Start);
            return;
        }
        GoOn();
    }

    private void GoOn()
    {
        if (formation is not { } its)
            return;
        if (its.Next() is { } @event)
        {
            writing = @event;
            node.At(world.Schedule.NowUs + node.Disk.DrawWriteUs(), () => Written(its, @event));
        }
        var (known, peers) = ((First, Current, Newest), listened);
        First = its.Genesis;
        Current = its.Current;
        Newest = its.Newest;
        listened = [.. its.Listened];
        admitted.Clear();
        admitted.UnionWith(listened.Where(its.TakesPartWith));
        if (node.IsOldCopy && admitted.FirstOrDefault(other => other != node.Self) is { Id: { } heeded } && heeded != default)
            world.Invariants.Break(LogInvariant.RefusesRightly, $"{node.Id} has an old copy of its disk, and listens to {heeded}");
        if (its.Reason is { } reason)
            node.Refuse(reason);
        // Most Hellos change nothing.
        else if (node.Front is null || known != (First, Current, Newest) || !peers.SequenceEqual(listened))
            node.TakePart();
    }

    private void Written(Formation its, Event @event)
    {
        if (formation != its)
            return;
        if (node.Disk.Fails(SimulatedDisk.Event))
        {
            Crash();
            world.Administrator.Forgotten(node);
            node.Again(Begin);
            return;
        }
        writing = null;
        Keep(@event);
        its.Recover(@event);
        GoOn();
    }

    private void Keep(Event @event)
    {
        journal.Add(@event);
        node.Disk.Written++;
        if (@event is GenesisAgreed { Genesis: { Epoch: Configuration.FirstEpoch } genesis } && !genesis.Equals(world.Configuration))
            world.Invariants.Break(LogInvariant.Agreement, $"{node.Id} holds the genesis {genesis}, and there is {world.Configuration}");
    }
}
