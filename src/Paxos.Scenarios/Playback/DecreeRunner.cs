using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

internal sealed class DecreeRunner : ScenarioRunner
{
    private readonly Scene scene;

    public DecreeRunner(Scenario scenario, RunLimits limits)
        : this(scenario, new Scene(scenario, limits))
    {
    }

    private DecreeRunner(Scenario scenario, Scene scene)
        : base(scenario, scene.Network) => this.scene = scene;

    protected override Breach? Broken => scene.Invariants.Broken;

    protected override IEnumerable<RoleHost> At(NodeId node, Role? role) => scene.At(node, role);

    protected override IEnumerable<Turn> Play(Command command) => command is not Command.OfDecree own ? base.Play(command) : own switch
    {
        Command.Decide c => [Decide(c)],
        Command.Read c => [Read(c)],
        Command.Learn c => [Learn(c)],
        Command.Change c => Change(c),
    };

    private Turn Decide(Command.Decide command)
    {
        var proposer = IdleProposer(command.Node);
        return new Turn(new Cause.Began(proposer.Place, $"proposes {command.Value}"), proposer.Propose(command.Value));
    }

    private Turn Read(Command.Read command)
    {
        var proposer = IdleProposer(command.Node);
        return new Turn(new Cause.Began(proposer.Place, "reads"), proposer.Read());
    }

    private Turn Learn(Command.Learn command)
    {
        var learner = (LearnerHost)Up(new Place(command.Node, Role.Learner));
        return new Turn(new Cause.Began(learner.Place, "asks"), learner.Ask());
    }

    private List<Turn> Change(Command.Change command)
    {
        var what = $"voters {string.Join(' ', command.Next.Voters.Select(voter => voter.Id))}";
        var turns = new List<Turn>();
        foreach (var host in scene.At(command.Node, null).Where(host => host.IsUp))
        {
            if (host.Move(command.Next) is { Count: > 0 } outcomes)
                turns.Add(new Turn(new Cause.Began(host.Place, what), outcomes));
        }
        return turns.Count > 0 ? turns : throw Problem($"these voters change nothing for {command.Node}");
    }

    protected override IEnumerable<Turn> Deliver(Selector selector)
    {
        foreach (var (packet, receivers) in Taken(selector))
        {
            var turns = Deliver(packet, receivers);
            if (turns.Count == 0)
            {
                var deaf = string.Join(", ", receivers).ToLowerInvariant();
                throw Problem($"nobody at {packet.To} takes {packet.Message}: {deaf} down or idle. Drop it");
            }
            foreach (var turn in turns)
                yield return turn;
        }
    }

    // Returns nothing if none of these roles takes the message.
    private List<Turn> Deliver(Packet packet, IEnumerable<Role> receivers)
    {
        var taken = receivers
            .Select(role => scene.Find(new Place(packet.To, role))!)
            .Where(role => role.IsListening).ToList()
            .ConvertAll(role => (role.Place, Took: role.Receive(packet.From, packet.Message)));
        var concerned = taken.FindAll(receiver => receiver.Took.Changed || receiver.Took.Outcomes.Count > 0);
        return (concerned.Count > 0 ? concerned : taken[..Math.Min(1, taken.Count)])
            .ConvertAll(each => new Turn(new Cause.Received(each.Place, packet, each.Took.Changed, Alone: concerned.Count <= 1), each.Took.Outcomes));
    }

    protected override IReadOnlyList<Turn> Arrive()
    {
        var turns = new List<Turn>();
        foreach (var (packet, receivers) in scene.Network.TakeDue(_ => true))
            turns.AddRange(Deliver(packet, receivers) is { Count: > 0 } taken ? taken : [new Turn(new Cause.Lost(packet), [])]);
        return turns;
    }

    protected override IEnumerable<Turn> Restart(Command.Restart command) =>
        Down(command).Select(role => new Turn(role.Start(), []));

    private ProposerHost IdleProposer(NodeId node)
    {
        var proposer = (ProposerHost)Up(new Place(node, Role.Proposer));
        return proposer.IsBusy ? throw Problem($"the proposer at {node} is busy; it serves one call at a time") : proposer;
    }

    protected override ScenarioException NoSuchRole(NodeId node, Role role) => Problem(
        $"the scenario gives {node} no {role.ToString().ToLowerInvariant()}: decide and read make a proposer, learn makes a learner");

    protected override string Describe(NodeId node)
    {
        var roles = scene.At(node, null).ToList();
        var known = roles.Exists(role => role.IsUp)
            ? roles.Select(Describe).OfType<string>().DefaultIfEmpty("knows nothing")
            : ["down"];
        return string.Join("; ", known);
    }

    protected override Moment Look(Moment moment) => moment with { Decision = scene.Invariants.Decision };

    protected override NodeState Look(NodeId node)
    {
        var roles = scene.At(node, null).ToList();
        var keeps = roles.Find(role => role.Place.Role == Role.Acceptor) ?? roles.Find(role => role.Place.Role == Role.Learner)!;
        return new NodeState(
            node,
            IsUp: roles.Exists(role => role.IsUp),
            Standing: null,
            [.. roles.Where(role => role.IsUp).SelectMany(role => role.Memory)],
            keeps.Journal,
            keeps.Pending,
            Applied: 0);
    }

    private static string? Describe(DecreeHost role)
    {
        var name = role.Place.Role.ToString().ToLowerInvariant();
        return role.IsUp ? role.Knows is { } knows ? $"{name} {knows}" : null : $"{name} down";
    }
}
