using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

/// <summary>
/// The nodes of a log. Messages arrive at once and in order, and writes are durable at once. A test selects the lost messages and the
/// crashes.
/// </summary>
internal sealed class LogCluster
{
    private readonly Queue<(NodeId From, NodeId To, Message Message)> network = new();
    private readonly SortedDictionary<NodeId, LogNode> nodes = [];
    private readonly HashSet<NodeId> down = [];

    public LogCluster(string names, LogOptions? options = null, Configuration? configuration = null)
    {
        Options = options ?? LogOptions.Default;
        Configuration = configuration ?? Of(1, names);
        foreach (var name in names.Split(' '))
            Add(name);
        HearAll();
    }

    public LogOptions Options { get; }

    public Configuration Configuration { get; }

    // True: the message is lost.
    public Func<NodeId, NodeId, Message, bool> Loses { get; set; } = (_, _, _) => false;

    // The others still see the old process of these restarted nodes.
    public HashSet<NodeId> HeardLate { get; } = [];

    public List<(NodeId From, NodeId To, Message Message)> Delivered { get; } = [];

    public ulong Clock { get; set; }

    public Func<NodeId, ulong> Rules { get; set; } = _ => 0;

    public LogNode this[string name] => nodes[new NodeId(name)];

    public IEnumerable<LogNode> Up => nodes.Values.Where(node => !down.Contains(node.Id));

    public static Configuration Of(uint epoch, string voters, string learners = "") =>
        new(epoch, Members(voters), Members(learners));

    public void Add(string name) => nodes[new NodeId(name)] = new LogNode(this, new NodeId(name), []);

    public void HearAll(params string[] cut)
    {
        bool Linked(NodeId a, NodeId b) =>
            a != b && !down.Contains(a) && !down.Contains(b) && !cut.Contains($"{a}-{b}") && !cut.Contains($"{b}-{a}");

        Pong PongOf(NodeId node, bool withReports) => new(
            0,
            0,
            BootOf(node),
            nodes.Keys.Where(other => Linked(node, other)).ToImmutableArray(),
            withReports
                ? nodes.Keys.Where(other => Linked(node, other)).Select(other => new HeardNode(other, BootOf(other), PongOf(other, false).Hears)).ToImmutableArray()
                : default,
            Rules: Rules(node));

        foreach (var node in Up)
        {
            node.Hear(new Connectivity(nodes.Keys.Where(other => Linked(node.Id, other)).ToImmutableSortedDictionary(other => other, other => PongOf(other, true))) { Rules = Rules(node.Id) });
        }
        Run();
    }

    private ulong BootOf(NodeId node) => (ulong)(nodes[node].Boots - (HeardLate.Contains(node) ? 1 : 0));

    public void Kill(string name)
    {
        down.Add(new NodeId(name));
        HearAll();
    }

    public void Restart(string name)
    {
        var old = this[name];
        down.Remove(old.Id);
        nodes[old.Id] = new LogNode(this, old.Id, old.Journal) { Boots = old.Boots + 1 };
        nodes[old.Id].Start();
        HearAll();
    }

    public void Send(NodeId from, NodeId to, Message message) => network.Enqueue((from, to, message));

    public void Run()
    {
        for (var steps = 0; network.TryDequeue(out var next); steps++)
        {
            Assert.True(steps < 100_000, "The nodes talk without end.");
            var (from, to, message) = next;
            if (down.Contains(from) || down.Contains(to) || !nodes.TryGetValue(to, out var node) || (from != to && Loses(from, to, message)))
                continue;
            Delivered.Add(next);
            node.Receive(from, message);
        }
    }

    public void Fire(string name, Timer timer)
    {
        Wait(timer);
        this[name].Fire(timer);
        Run();
    }

    public void Elect(string name)
    {
        Fire(name, Timer.Stand);
        for (var i = 0; i < 50 && this[name].Proposer.Leader != new NodeId(name); i++)
            FireAll(Timer.Retry);
        Assert.Equal(new NodeId(name), this[name].Proposer.Leader);
    }

    // All unanswered messages are due again.
    private void Wait(Timer timer) => Clock += timer == Timer.Retry ? (ulong)Options.Retry.Max.TotalMilliseconds : 0;

    public void FireAll(Timer timer)
    {
        Wait(timer);
        foreach (var node in Up.ToList())
            node.Fire(timer);
        Run();
    }

    public void Submit(string name, string command) => Submit(name, Value.FromUtf8(command));

    public void Submit(string name, Command command) => Submit(name, command.Encode());

    private void Submit(string name, Value command)
    {
        var node = this[name];
        var leader = node.Proposer.Leader;
        Assert.NotEqual(default, leader);
        Send(node.Id, leader, new Submit(++node.Submitted, ImmutableArray.Create(command)));
        Run();
    }

    private static Member[] Members(string names) =>
        [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => new Member(new NodeId(name), new Incarnation((UInt128)name[0])))];
}

internal sealed class LogNode : ILogConsumer
{
    private readonly LogCluster cluster;
    private readonly HashSet<(string Role, Timer Timer)> timers = [];
    private Connectivity heard = Connectivity.Nobody;

    public LogNode(LogCluster cluster, NodeId id, List<(string Role, Event Event)> journal)
    {
        this.cluster = cluster;
        Id = id;
        Journal = journal;
        Acceptor = new Acceptor(id, cluster.Options);
        Learner = new Learner(id, cluster.Configuration, this, cluster.Options);
        Proposer = new Proposer(id, cluster.Configuration, new Rounds(10), cluster.Options);
        foreach (var (role, @event) in journal)
            (role == "acceptor" ? (IJournaledRole)Acceptor : Proposer).Recover(@event);
        if (journal.Count == 0)
            Start();
    }

    public NodeId Id { get; }

    public Acceptor Acceptor { get; }

    public Learner Learner { get; }

    public Proposer Proposer { get; private set; }

    public List<(string Role, Event Event)> Journal { get; }

    public List<string> Applied { get; } = [];

    public List<Entry> Entries { get; } = [];

    public List<Effect.Told> Told { get; } = [];

    public List<Message> ToClient { get; } = [];

    public int Boots { get; set; } = 1;

    public ulong Submitted { get; set; }

    public ulong TimeMs { get; set; }

    public ulong DueMs { get; set; } = ulong.MaxValue;

    public ulong Rules { get; private set; }

    public ReplicatedSettings? Settings { get; private set; }

    private Now Now => new(cluster.Clock, 0);

    public void Start()
    {
        Do(Learner, (learner, effects) => learner.Start(0, null, effects));
        Do(Proposer, (proposer, effects) => proposer.Start(Now, effects));
    }

    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        Assert.Equal(Applied.Count + 1, (int)slot);
        Applied.Add(entry.ToString());
        Entries.Add(entry);
        if (entry.Kind == EntryKind.Batch)
            (TimeMs, Rules, Settings) = (Batch.Decode(entry.Value).TimeMs, RulesAfter(entry, Rules), SettingsIn(entry) ?? Settings);
    }

    private static ReplicatedSettings? SettingsIn(Entry batch) =>
        Batch.Decode(batch.Value).Commands.Select(Command.Decode).OfType<Command.UseSettings>().LastOrDefault()?.Settings;

    public static ulong RulesAfter(Entry batch, ulong before) =>
        Batch.Decode(batch.Value).Commands.Select(Command.Decode).OfType<Command.UseRules>().Select(next => next.Number).Append(before).Max();

    public void RestartProposer()
    {
        timers.RemoveWhere(timer => timer.Role == "proposer");
        Proposer = new Proposer(Id, cluster.Configuration, new Rounds(10), cluster.Options);
        foreach (var (_, @event) in Journal.Where(each => each.Role == "proposer"))
            Proposer.Recover(@event);
        Do(Proposer, (proposer, effects) => proposer.Start(Now, effects));
        Hear(heard);
    }

    public void Hear(Connectivity view)
    {
        Do(Proposer, (proposer, effects) => proposer.On(view, Now, effects));
        heard = view;
    }


    public void Receive(NodeId from, Message message)
    {
        switch (new MultiPaxosProtocol().ReceiverOf(message, isOwn: from == Id, votes: true))
        {
            case Role.Acceptor:
                Do(Acceptor, (acceptor, effects) => acceptor.On(from, message, Now, effects));
                break;
            case Role.Learner:
                Do(Learner, (learner, effects) => learner.On(from, message, Now, effects));
                break;
            case Role.Proposer:
                Do(Proposer, (proposer, effects) => proposer.On(from, message, Now, effects));
                break;
            default:
                ToClient.Add(message);
                break;
        }
    }

    public void Fire(Timer timer)
    {
        if (timers.Remove(("proposer", timer)))
            Do(Proposer, (proposer, effects) => proposer.OnTimer(timer, Now, effects));
        if (timers.Remove(("learner", timer)))
            Do(Learner, (learner, effects) => learner.OnTimer(timer, Now, effects));
    }

    public bool IsRunning(Timer timer) => timers.Contains(("proposer", timer));

    // A copy of the role that has read its written state must take the next step in the same way.
    private void Do<TRole>(TRole role, Action<TRole, Effects> step)
        where TRole : ILogRole
    {
        var copy = Copy(role);
        var ofCopy = new Effects();
        step(copy, ofCopy);
        var effects = new Effects();
        step(role, effects);
        Assert.Equal<Effect>(effects, ofCopy);
        Assert.Equal(Three.Bytes(role.Write), Three.Bytes(copy.Write));
        CarryOut(role is Acceptor ? "acceptor" : role is Learner ? "learner" : "proposer", effects);
    }

    private TRole Copy<TRole>(TRole role)
        where TRole : ILogRole
    {
        ILogRole copy = role switch
        {
            Acceptor _ => new Acceptor(Id, cluster.Options),
            Learner _ => new Learner(Id, cluster.Configuration, new Twin(this), cluster.Options),
            _ => CopyOf(Proposer),
        };
        var reader = new CanonicalReader(Three.Bytes(role.Write));
        copy.Read(ref reader);
        Assert.Equal(0, reader.Remaining);
        return (TRole)copy;
    }

    // The host tells a proposer which nodes it hears and which configuration is in force.
    private Proposer CopyOf(Proposer proposer)
    {
        var copy = new Proposer(Id, cluster.Configuration, new Rounds(10), cluster.Options);
        copy.On(heard, default, new Effects());
        copy.On(Id, new InForce(proposer.Configuration, 1), default, new Effects());
        return copy;
    }

    private void CarryOut(string role, Effects effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case Effect.Persist persist:
                    Journal.Add((role, persist.Event));
                    break;
                case Effect.Send send:
                    cluster.Send(Id, send.To, send.Message);
                    break;
                case Effect.StartTimer start:
                    timers.Add((role, start.Timer));
                    break;
                case Effect.StopTimer stop:
                    timers.Remove((role, stop.Timer));
                    break;
                case Effect.Told told:
                    Told.Add(told);
                    break;
            }
        }
    }

    private sealed class Twin(LogNode node) : ILogConsumer
    {
        public ulong TimeMs { get; private set; } = node.TimeMs;

        public ulong DueMs => node.DueMs;

        public ulong Rules { get; private set; } = node.Rules;

        public ReplicatedSettings? Settings { get; private set; } = node.Settings;

        public void Apply(ulong slot, Entry entry, Effects effects)
        {
            if (entry.Kind == EntryKind.Batch)
                (TimeMs, Rules, Settings) = (Batch.Decode(entry.Value).TimeMs, RulesAfter(entry, Rules), SettingsIn(entry) ?? Settings);
        }
    }
}
