using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>Plays a scenario of empty founders, and checks that no two of them take part in different clusters.</summary>
internal sealed class FoundingRunner : ScenarioRunner, IStage
{
    // The order, the genesis, its confirmation and the opening each need one round.
    private const int Rounds = 5;

    private readonly Scenario scenario;
    private readonly Network network;
    private readonly SortedDictionary<NodeId, FounderHost> hosts = [];
    private readonly Dictionary<NodeId, uint> directories = [];
    private Breach? broken;

    public FoundingRunner(Scenario scenario, Network network)
        : base(scenario, network)
    {
        (this.scenario, this.network) = (scenario, network);
        foreach (var node in scenario.Nodes)
            StartEmpty(node);
    }

    TimeSpan IStage.Now => TimeSpan.Zero;

    protected override Breach? Broken => broken ??=
        Running.Where(host => host.Formation.State == FormationState.Open).DistinctBy(host => host.Formation.Genesis).Count() > 1
            ? new BrokenInvariant(Invariant.Agreement, "two clusters have opened")
            : null;

    private IEnumerable<FounderHost> Running => hosts.Values.Where(host => host.IsUp);

    void IStage.PassTo(TimeSpan time) { }

    void IStage.Durable(Place place, Event @event) { }

    void IStage.Break(InvariantException assertion) => broken ??= new BrokenInvariant(Invariant.Agreement, assertion.Message);

    Outcome IStage.Send(RoleHost from, NodeId to, Message message)
    {
        network.Send(new Packet(from.Place.Node, to, message), [Role.Acceptor]);
        return new Outcome.Sends(to, message);
    }

    protected override IEnumerable<Turn> Play(Command command) => command is not FoundingCommand own ? base.Play(command) : own switch
    {
        FoundingCommand.Init c => [Init(Up(c.Node))],
        FoundingCommand.Wipe c => [new Turn(new Cause.Began(StartEmpty(c.Node).Place, "starts with an empty directory"), [])],
        FoundingCommand.Beat c => [new Turn(new Cause.Began(Up(c.Node).Place, "says Hello"), Up(c.Node).Beat())],
        FoundingCommand.Hear => [Hear()],
    };

    protected override IEnumerable<RoleHost> At(NodeId node, Role? role) => [hosts[node]];

    protected override IEnumerable<Turn> Deliver(Selector selector) => Taken(selector).Select(taken => Deliver(taken.Packet));

    protected override IReadOnlyList<Turn> Arrive() => [.. network.TakeDue(_ => true).Select(taken => Deliver(taken.Packet))];

    protected override IEnumerable<Turn> Restart(Command.Restart command) => Down(command).Select(host => new Turn(host.Start(), []));

    protected override ScenarioException NoSuchRole(NodeId node, Role role) => Problem("a founder has no roles");

    protected override string Describe(NodeId node) => hosts[node].IsUp ? hosts[node].Knows : "down";

    protected override Moment Look(Moment moment) => moment;

    protected override NodeState Look(NodeId node) =>
        new(node, hosts[node].IsUp, hosts[node].IsUp ? hosts[node].Knows : null, [], hosts[node].Journal, [], Applied: 0);

    private FounderHost Up(NodeId node) => (FounderHost)Up(hosts[node].Place);

    private FounderHost StartEmpty(NodeId node)
    {
        directories[node] = directories.GetValueOrDefault(node) + 1;
        hosts[node] = new FounderHost(new Member(node, new Incarnation(directories[node])), scenario.Configuration, this);
        hosts[node].Start();
        return hosts[node];
    }

    private Turn Init(FounderHost host) => host.Formation.TakeOrder(founder => hosts[founder.Id].IsUp)
        ? new Turn(new Cause.Began(host.Place, "takes the order"), host.GoOn())
        : Note($"{host.Place.Node} does not take the order");

    private Turn Hear()
    {
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var (from, to) in Running.SelectMany(from => Running.Where(to => to != from).Select(to => (from, to))))
            {
                if (from.HelloTo(to.Place.Node) is { } hello)
                    to.Receive(from.Place.Node, hello);
            }
        }
        return Note(string.Join("; ", scenario.Nodes.GroupBy(Describe).Select(same => $"{string.Join(", ", same)}: {same.Key}")));
    }

    private Turn Deliver(Packet packet)
    {
        if (hosts[packet.To] is not { IsUp: true } host)
            return new Turn(new Cause.Lost(packet), []);
        var (hasChanged, outcomes) = host.Receive(packet.From, packet.Message);
        return new Turn(new Cause.Received(host.Place, packet, hasChanged, Alone: true), outcomes);
    }

    private static Turn Note(string text) => new(new Cause.Noted(text, $"({text}.)"), []);
}
