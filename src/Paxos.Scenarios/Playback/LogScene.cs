using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Virtual;

namespace Paxos.Scenarios.Playback;

/// <summary>The nodes of a replicated log in a scenario, with their network and the invariants.</summary>
internal sealed class LogScene : IStage
{
    private readonly Schedule schedule = new();
    private readonly HashSet<(NodeId, NodeId)> cut = [];
    private int lastKey;

    public LogScene(Scenario scenario, LogSetup setup, RunLimits limits)
    {
        Network = new Network(limits);
        Configuration = scenario.Configuration;
        Setup = setup;
        Protocol = setup.HasPreVotes ? setup.Protocol.Protocol : setup.Protocol.WithoutPreVotes!;
        Options = setup.Options;
        ChunkBytes = setup.ChunkBytes;
        Invariants = new LogInvariants(Configuration, () => schedule.NowUs, setup.Protocol, new Marks());
        Nodes = [.. scenario.Nodes.Select(node => new NodeHost(node, this, !Configuration.Learners.Any(learner => learner.Id == node)))];
        var given = scenario.Steps.Select(step => step.Command).OfType<LogCommand.Given>().ToList();
        foreach (var state in given)
            this[state.Node].Leading.Begin(Invariants.Terms!.Begin(new Member(state.Node, default), StateOf(state)));
        foreach (var state in given)
            Invariants.Terms!.BeginCommitted(new Member(state.Node, default), state.Committed);
        foreach (var node in Nodes)
            node.Start(node.Roles);
        foreach (var state in given.Where(state => state.Committed > 0))
            this[state.Node].BeginApplied(state.Committed, state.Log[(int)state.Committed - 1]);
        // At the start, every node hears all others, and there is no leader.
        foreach (var _ in Hear().ToList()) { }
    }

    public LogSetup Setup { get; }

    public ILogProtocol Protocol { get; }

    public Configuration Configuration { get; }

    public LogOptions Options { get; }

    public int ChunkBytes { get; }

    public LogInvariants Invariants { get; }

    public Network Network { get; }

    public IReadOnlyList<NodeHost> Nodes { get; }

    /// <summary>Numbers the commands that have a key of their own.</summary>
    public int NextKey() => ++lastKey;

    private static TermState StateOf(LogCommand.Given given) => new(given.Term, given.Vote ?? default, [.. given.Log]);

    public TimeSpan Now => TimeSpan.FromMicroseconds(schedule.NowUs);

    public void PassTo(TimeSpan time)
    {
        if (time > Now)
            schedule.Step((long)time.TotalMicroseconds);
    }

    public NodeHost this[NodeId id] => Nodes.First(node => node.Id == id);

    public ulong NumberOf(NodeId id) => (ulong)Nodes.TakeWhile(node => node.Id != id).Count() + 1;

    public Outcome? Send(RoleHost from, NodeId to, Message message)
    {
        Invariants.Sent(from.Place, new Member(from.Place.Node, default), from.Life, to, message);
        return Send(from.Place.Node, to, message);
    }

    public Outcome? Send(NodeId from, NodeId to, Message message)
    {
        if (from == to)
        {
            this[from].Enqueue(message);
            return null;
        }
        var isLost = IsCut(from, to);
        if (!isLost)
            Network.Send(new Packet(from, to, message), this[to].ReceiverOf(from, message) is { } role ? [role] : []);
        return new Outcome.Sends(to, message) { IsLost = isLost };
    }

    public void Writing(Place place, Event @event) => Invariants.Writing(new Member(place.Node, default), @event);

    public void Durable(Place place, Event @event) => Invariants.Durable(new Member(place.Node, default), @event);

    public bool IsCut(NodeId a, NodeId b) => cut.Contains((a, b));

    /// <summary>The nodes between which messages are lost, in both orders.</summary>
    public IReadOnlyCollection<(NodeId From, NodeId To)> CutLinks => cut;

    public bool Cut(NodeId a, NodeId b) => cut.Add((a, b)) && cut.Add((b, a));

    public bool Heal()
    {
        var wasCut = cut.Count > 0;
        cut.Clear();
        return wasCut;
    }

    /// <summary>
    /// Runs heartbeats until every node knows its own connections and those of its peers. Returns the nodes with changes.
    /// </summary>
    public IEnumerable<(NodeHost Node, bool Changed, IReadOnlyList<Outcome> Outcomes)> Hear()
    {
        Beat();
        foreach (var node in Nodes.Where(node => node.IsUp).ToList())
        {
            var (changed, outcomes) = node.Hear();
            if (changed || outcomes.Count > 0)
                yield return (node, changed, outcomes);
        }
    }

    /// <summary>Heartbeats pass, but so far only this node knows the result, and it has missed those of the leader.</summary>
    public IReadOnlyList<Outcome> Miss(NodeHost node, NodeId leader)
    {
        Beat();
        return node.Hear(missed: leader).Outcomes;
    }

    private void Beat()
    {
        var up = Nodes.Where(node => node.IsUp).ToList();
        for (var round = 0; round < NodeHost.Patience + 4; round++)
        {
            foreach (var node in up)
                Beat(node);
        }
    }

    private void Beat(NodeHost node)
    {
        var pings = new Effects();
        node.FailureDetector!.OnRound(pings);
        foreach (var ping in pings.OfType<Effect.Send>())
        {
            if (IsCut(node.Id, ping.To) || this[ping.To].FailureDetector is not { } other)
                continue;
            var pongs = new Effects();
            other.On(node.Id, ping.Message, pongs);
            foreach (var pong in pongs.OfType<Effect.Send>())
                node.FailureDetector.On(ping.To, pong.Message, new Effects());
        }
    }

    public void Break(InvariantException broken) => Invariants.Break(Enum.Parse<LogInvariant>(broken.Invariant), broken.Message);
}
