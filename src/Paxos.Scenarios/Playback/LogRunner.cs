using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

internal sealed class LogRunner : ScenarioRunner
{
    private readonly LogScene scene;
    private readonly LogExpectations expectations;
    private ulong asked = NodeHost.FirstChange;

    public LogRunner(Scenario scenario, LogSetup setup, RunLimits limits)
        : this(scenario, new LogScene(scenario, setup, limits))
    {
    }

    private LogRunner(Scenario scenario, LogScene scene)
        : base(scenario, scene.Network) => (this.scene, expectations) = (scene, new LogExpectations(scene));

    protected override Breach? Broken => scene.Invariants.Broken;

    protected override IEnumerable<RoleHost> At(NodeId node, Role? role) =>
        scene[node].Roles.Where(host => role is null || host.Place.Role == role);

    protected override IEnumerable<Turn> Play(Command command) => command is not LogCommand own ? base.Play(command) : own switch
    {
        LogCommand.Given c => [Given(c)],
        LogCommand.Miss c => [Miss(c)],
        LogCommand.Stand c => [Stand(c.Node)],
        LogCommand.Submit c => [Call(c.Node, c.Text, client => client.Submit(c.Text))],
        LogCommand.ReadKey c => [Call(c.Node, $"reads {c.Key}", client => client.Read(c.Key))],
        LogCommand.Again c => [Again(UpNode(c.Node))],
        LogCommand.Tick c => [Tick(c.Node)],
        LogCommand.Run => RunOut(),
        LogCommand.Cut c => [Cut(c)],
        LogCommand.Heal => [Heal()],
        LogCommand.Hear => Hear(),
        LogCommand.Transfer c => [Say(c.Node, $"is to make way for {c.To}", new Transfer(++asked, c.To))],
        LogCommand.Members c => [Change(c)],
        LogCommand.Expectation c => [Expect(c)],
    };

    private Place Leading(NodeId node) => new(node, scene.Protocol.Leading);

    // The scene has begun with these journals.
    private static Turn Given(LogCommand.Given given) => new(
        new Cause.Noted(
            "it begins with this journal",
            $"{given.Node} begins in term {given.Term}, with {LogExpectations.Say(given.Log)}."),
        []);

    private Turn Miss(LogCommand.Miss command)
    {
        var outcomes = scene.Miss(UpNode(command.Node), command.Leader);
        return outcomes.Count > 0
            ? new Turn(new Cause.Heard(command.Node, [.. scene.Nodes.Select(node => node.Id).Where(scene[command.Node].Hears)]), outcomes)
            : throw Problem($"{command.Node} does not wait for {command.Leader}, or hears too few others");
    }

    private Turn Stand(NodeId node)
    {
        var outcomes = scene[node].Fire(Up(Leading(node)), Timer.Stand)
            ?? throw Problem($"{node} does not wait to stand");
        return new Turn(new Cause.Began(Leading(node), "stands"), outcomes);
    }

    private Turn Tick(NodeId node)
    {
        var outcomes = scene[node].Fire(Up(Leading(node)), Timer.Tick)
            ?? throw Problem($"{node} does not lead, or its log waits for no deadline");
        return new Turn(new Cause.Began(Leading(node), "sees that something is due"), outcomes);
    }

    private Turn Call(NodeId node, string what, Action<ScenarioClient> call) =>
        new(new Cause.Began(Leading(node), what), UpNode(node).Call(call));

    private Turn Again(NodeHost node)
    {
        if (node.ClientDue is null)
            throw Problem($"the client of {node.Id} has no unanswered call");
        return AskAgain(node) is { Outcomes.Count: > 0 } turn
            ? turn
            : throw Problem($"the client of {node.Id} has nothing to send, or nobody to send it to");
    }

    private Turn AskAgain(NodeHost node) => new(new Cause.Began(Leading(node.Id), "asks again"), node.FireClient()!);

    private Turn Say(NodeId node, string what, Message message)
    {
        var proposer = Up(Leading(node));
        return new Turn(new Cause.Began(proposer.Place, what), scene[node].Say(message));
    }

    private Turn Change(LogCommand.Members command)
    {
        var now = UpNode(command.Node).Configuration;
        Configuration next;
        try
        {
            next = command.Action switch
            {
                "add" => now.Add(new Member(command.Member, default), $"{command.Member}:1"),
                "promote" => now.Promote(command.Member),
                _ => now.Remove(command.Member),
            };
        }
        catch (ArgumentException e)
        {
            throw Problem(e.Message);
        }
        scene.Invariants.Submitted(next);
        // The leader promotes the new member on its own.
        if (command.Action == "add")
            scene.Invariants.Submitted(next.Promote(command.Member));
        return Say(command.Node, $"is to {command.Action} {command.Member}", new Reconfigure(++asked, next));
    }

    protected override IEnumerable<Turn> Deliver(Selector selector)
    {
        foreach (var (packet, _) in Taken(selector))
            yield return Deliver(packet) ?? throw Problem($"nobody at {packet.To} takes {packet.Message}: it is down. Drop it");
    }

    private Turn? Deliver(Packet packet)
    {
        var node = scene[packet.To];
        if (node.Take(packet) is not var (changed, outcomes))
            return null;
        return new Turn(new Cause.Received(new Place(node.Id, node.ReceiverOf(packet.From, packet.Message) ?? scene.Protocol.Leading), packet, changed, Alone: true), outcomes);
    }

    // Messages on a cut link stay in flight, because they may still arrive late. Messages to a node that is down are lost.
    protected override IReadOnlyList<Turn> Arrive() =>
    [
        .. scene.Network.TakeDue(packet => !scene.IsCut(packet.From, packet.To))
            .Select(due => Deliver(due.Packet) ?? new Turn(new Cause.Lost(due.Packet), [])),
    ];

    private IEnumerable<Turn> RunOut()
    {
        var came = scene.Nodes.ToDictionary(node => node.Id, _ => new List<Outcome>());
        var hasArrived = false;
        while (Arrive() is { Count: > 0 } turns)
        {
            hasArrived = true;
            Show(turns, "wait");
            foreach (var turn in turns)
            {
                if (turn.Cause is Cause.Received received)
                    came[received.Place.Node].AddRange(turn.Outcomes.Where(IsWorthTelling));
            }
        }
        if (!hasArrived)
            throw Problem("nothing is in flight that could arrive");
        return came.Where(each => each.Value.Count > 0).Select(each => new Turn(new Cause.Ran(each.Key), Last(each.Value)));
    }

    private static bool IsWorthTelling(Outcome outcome) => outcome is not (Outcome.Sends or Outcome.Persists or Outcome.HoldsBack);

    // Only the last leader is reported. Waits for an election are left out.
    private static List<Outcome> Last(List<Outcome> outcomes)
    {
        var follows = outcomes.FindLastIndex(outcome => outcome is Outcome.Follows);
        return [.. outcomes.Where((outcome, i) => outcome is Outcome.Follows ? i == follows : outcome is not Outcome.WaitsToStand)];
    }

    private Turn Cut(LogCommand.Cut command)
    {
        var cut = command.Others.Where(other => scene.Cut(command.Node, other)).ToList();
        return cut.Count > 0
            ? Noted($"no way any more between {command.Node} and {string.Join(", ", cut)}")
            : throw Problem("these links are already cut");
    }

    private Turn Heal() => scene.Heal()
        ? Noted("every way is open again")
        : throw Problem("nothing is cut");

    private IReadOnlyList<Turn> Hear() => Beat() is { Count: > 0 } turns ? turns : throw Problem("every node hears the same nodes as before");

    protected override IReadOnlyList<Turn> Beat() =>
    [
        .. scene.Hear()
            .Select(heard => new Turn(new Cause.Heard(heard.Node.Id, [.. heard.Node.FailureDetector!.View.Heard.Keys]), heard.Outcomes)),
    ];

    // The log's own deadlines are left out, because they only end sessions.
    protected override IEnumerable<DueTimer> Timers => base.Timers
        .Concat(scene.Nodes.Where(node => node.IsUp && node.WaitsToStand)
            .Select(node => new DueTimer(node.Leading.DueOf(Timer.Stand), () => Stand(node.Id))))
        .Concat(scene.Nodes.Where(node => node.IsUp && node.ClientDue is not null)
            .Select(node => new DueTimer(node.ClientDue!.Value, () => AskAgain(node))));

    private static Turn Noted(string text) => new(new Cause.Noted(text, $"({char.ToUpperInvariant(text[0])}{text[1..]}.)"), []);

    private Turn Expect(LogCommand.Expectation command) => expectations.Refute(command) is { } instead
        ? throw NotSo(instead)
        : new Turn(new Cause.Noted("it is so", $"✓ {Step.Text["expect ".Length..]}"), []);

    protected override IReadOnlyList<Outcome> Settle(Place place, IReadOnlyList<Outcome> outcomes) => scene[place.Node].Settle(outcomes);

    protected override IReadOnlyList<Cause.Crashed> Crash(Command.Crash command)
    {
        var crashed = base.Crash(command);
        if (!crashed[0].WholeNode)
            return crashed;
        scene[command.Node].Stop();
        // One line for the whole node is enough if at most one role has something to report.
        var telling = crashed.Where(cause => cause.Kept.Count + cause.Forgotten.Count + cause.Unsaid.Count > 0).ToList();
        return telling.Count > 1 ? telling : [(telling.Count == 1 ? telling[0] : crashed[0]) with { Together = true }];
    }

    protected override IEnumerable<Turn> Restart(Command.Restart command)
    {
        if (command.Role is not null)
            UpNode(command.Node);
        return scene[command.Node].Start(Down(command))
            .Where(back => back.Cause.Recovered.Count > 0 || back.Outcomes.Count > 0 || command.Role is not null)
            .Select(back => new Turn(back.Cause, back.Outcomes));
    }

    private NodeHost UpNode(NodeId node) =>
        scene[node].IsUp ? scene[node] : throw Problem($"{node} is down. Restart it first: restart {node}");

    protected override ScenarioException NoSuchRole(NodeId node, Role role) =>
        Problem($"{node} has no {role.ToString().ToLowerInvariant()}: it only learns");

    protected override Moment Look(Moment moment) =>
        moment with { ChosenAt = slot => scene.Invariants.ChosenAt(slot)?.Entry, CutLinks = scene.CutLinks };

    protected override NodeState Look(NodeId id)
    {
        var node = scene[id];
        var keeps = node.Find(scene.Protocol.Storing) ?? node.Learner;
        return new NodeState(
            id,
            node.IsUp,
            node.IsUp ? node.Standing : null,
            node.IsUp ? [.. node.Registers.Select(row => new Fact(row.Key, $"{row.Value}"))] : [],
            keeps.Journal,
            keeps.Pending,
            node.IsUp ? node.Applied : 0);
    }

    protected override string Describe(NodeId id)
    {
        var node = scene[id];
        if (!node.IsUp)
            return "down";
        var facts = new List<string>();
        if (node.Leads)
            facts.Add($"leads at {node.Ballot}");
        facts.Add($"applied {node.Applied}");
        if (node.Trimmed > 0)
            facts.Add($"trimmed {node.Trimmed}");
        facts.AddRange(node.Registers.Select(row => $"{row.Key}={row.Value} (version {row.Version})"));
        facts.AddRange(node.Roles.Where(role => !role.IsUp).Select(role => $"{role.Place.Role.ToString().ToLowerInvariant()} down"));
        return string.Join("; ", facts);
    }
}
