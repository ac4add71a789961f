using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>A sentence about a node. If several nodes do the same, they share a sentence.</summary>
/// <param name="Who">Default: the sentence has no node as its subject.</param>
/// <param name="Does">The verb for one node.</param>
/// <param name="Do">The verb for several nodes.</param>
/// <param name="What">The rest of the sentence. It must be right for one node and for several.</param>
internal readonly record struct Statement(NodeId Who, string Does, string Do, string What);

/// <summary>Says in plain English what has happened, and why.</summary>
internal abstract class Narrator
{
    public static Narrator For(Scenario scenario) => scenario.Protocol switch
    {
        null when scenario.IsFounding => new FoundingNarrator(),
        null => new DecreeNarrator(scenario.Configuration),
        "raft" => new RaftNarrator(),
        _ => new MultiPaxosNarrator(),
    };

    /// <summary>The nodes of the majority on which a node has relied in the last moment.</summary>
    public IReadOnlyCollection<NodeId> Majority { get; protected set; } = [];

    /// <summary>The moment that is told.</summary>
    protected Moment Now { get; private set; } = null!;

    public IReadOnlyList<string> Tell(Moment moment)
    {
        Now = moment;
        Majority = [];
        if (moment.Number == 0)
            return [$"{List(moment.Nodes.Select(node => node.Node))} have started{(moment.Nodes.All(node => node.Journal.Count == 0) ? ", with empty disks" : "")}."];
        var statements = moment.Turns.SelectMany(turn => Tell(turn).ToList()).Concat(TellLost(moment)).Concat(TellMore().ToList()).ToList();
        if (statements.Count == 0)
            statements.AddRange(TellQuiet(moment));
        return [.. Sentences(statements)];
    }

    /// <summary>Says how things stand after the last moment that was told.</summary>
    public string TellResult()
    {
        var down = Now.Nodes.Where(node => !node.IsUp).Select(node => Say(node.Node, "is", "are", " down."));
        return $"The result: {string.Join(' ', Sentences(Result().Concat(down)))}";
    }

    private static IEnumerable<string> Sentences(IEnumerable<Statement> statements) => statements
        .GroupBy(each => (IsAboutNodes: each.Who != default, each.Does, each.Do, each.What), each => each.Who)
        .Select(same => same.Key.IsAboutNodes
            ? $"{List(same.Distinct())} {(same.Distinct().Count() == 1 ? same.Key.Does : same.Key.Do)}{same.Key.What}"
            : same.Key.What);

    // Messages without a visible effect. Only a candidate is known to wait for more: a leader may have had its majority before.
    private static IEnumerable<Statement> TellQuiet(Moment moment)
    {
        foreach (var all in moment.Turns.Select(turn => turn.Cause).OfType<Cause.Received>().GroupBy(each => each.Place.Node))
        {
            var messages = string.Join(" and ", all
                .GroupBy(each => Name(each.Packet), each => each.Packet.From)
                .Select(senders => $"the {senders.Key} from {List(senders.Distinct())}"));
            var isCandidate = moment.Nodes.Any(node => node.Node == all.Key && node.Standing == "wants to lead");
            yield return !all.Any(each => each.Changed) ? Say(all.Key, "learns", "learn", $" nothing new from {messages}.")
                : isCandidate ? Say(all.Key, "notes", "note", $" {messages}, but cannot lead yet.")
                : Say(all.Key, "notes", "note", $" {messages}.");
        }
    }

    /// <summary>Tells what the nodes have achieved so far.</summary>
    protected virtual IEnumerable<Statement> Result() =>
        [Say(Now.Decision is { } decision ? $"{Short(decision.Value)} is chosen." : "no value is chosen.")];

    /// <summary>Tells what a node has done with a message.</summary>
    protected abstract IEnumerable<Statement> Tell(Cause.Received received, Turn turn);

    /// <summary>Tells what a node has begun on its own or for a caller.</summary>
    protected abstract IEnumerable<Statement> Tell(Cause.Began began, Turn turn);

    /// <summary>Tells what no single turn shows.</summary>
    protected virtual IEnumerable<Statement> TellMore() => [];

    private IEnumerable<Statement> Tell(Turn turn) => turn.Cause switch
    {
        Cause.Received c => Tell(c, turn),
        Cause.Began c => Tell(c, turn),
        Cause.Retried c => TellRetry(c, turn),
        Cause.Slowed c => [Say(c.Place.Node, "has", "have", " a slow disk from now on. No answer leaves before its write is on disk.")],
        Cause.Synced c => [Say(c.Place.Node, "has", "have", $" finished writing{Then(turn)}.")],
        Cause.Crashed c => TellCrash(c),
        Cause.Restarted c => [Say(c.Place.Node, "restarts", "restart", ", and still knows what is on disk.")],
        Cause.Delayed c => [Say($"The {Name(c.Packet)} from {c.Packet.From} to {c.Packet.To} is delayed. It stays on its way until you deliver it.")],
        Cause.Duplicated c => [Say($"The network delivers the {Name(c.Packet)} from {c.Packet.From} to {c.Packet.To} twice.")],
        Cause.Noted c => [Say(Sentence(c.Text))],
        Cause.Heard c => [TellHeard(c)],
        _ => [],
    };

    private Statement TellHeard(Cause.Heard heard)
    {
        var missing = Now.Nodes.Select(node => node.Node).Where(node => node != heard.Node && !heard.Nodes.Contains(node)).ToList();
        return missing.Count == 0
            ? Say(heard.Node, "hears", "hear", " all others.")
            : Say(heard.Node, "does", "do", $" not hear {List(missing)} any more.");
    }

    protected virtual IEnumerable<Statement> TellRetry(Cause.Retried retried, Turn turn)
    {
        var sent = turn.Outcomes.OfType<Outcome.Sends>().ToList();
        yield return sent.Count == 0
            ? Say(retried.Place.Node, "has", "have", " waited long enough, and goes on.")
            : Say(retried.Place.Node, "has", "have", $" waited too long for answers, and asks again: {List(sent.Select(each => each.To).Distinct())}.");
    }

    private static IEnumerable<Statement> TellCrash(Cause.Crashed crashed)
    {
        var node = crashed.Place.Node;
        if (!crashed.WholeNode)
            yield return Say($"The {crashed.Place.Role.ToString().ToLowerInvariant()} of {node} crashes.");
        else
            yield return Say(node, "crashes", "crash", ". Only what is on disk survives.");
        if (crashed.Forgotten.Count > 0)
            yield return Say($"{node} never finished writing: {string.Join(", ", crashed.Forgotten.Select(ChartWords.Say))}.");
    }

    private static IEnumerable<Statement> TellLost(Moment moment)
    {
        var down = moment.Nodes.Where(node => !node.IsUp).Select(node => node.Node).ToHashSet();
        return moment.Turns.Select(turn => turn.Cause).OfType<Cause.Lost>()
            .GroupBy(lost => (Kind: Name(lost.Packet), lost.Packet.From, IsDown: down.Contains(lost.Packet.To)), lost => lost.Packet.To)
            .Select(lost => (lost.Key, To: lost.Distinct().ToList()))
            .Select(lost => lost.Key.IsDown
                ? Say($"The {lost.Key.Kind} from {lost.Key.From} does not reach {List(lost.To)}, because {List(lost.To)} {(lost.To.Count == 1 ? "is" : "are")} down.")
                : Say($"The {lost.Key.Kind} from {lost.Key.From} to {List(lost.To)} is lost."));
    }

    protected static Statement Say(NodeId who, string does, string @do, string what) => new(who, does, @do, what);

    protected static Statement Say(string sentence) => new(default, "", "", sentence);

    protected static string Name(Packet packet) => packet.Kind;

    /// <summary>Returns for example "a, b and c".</summary>
    protected static string List(IEnumerable<NodeId> nodes)
    {
        string[] names = [.. nodes.Select(node => $"{node}")];
        return names.Length < 2 ? string.Concat(names) : $"{string.Join(", ", names[..^1])} and {names[^1]}";
    }

    protected static T? Sent<T>(Turn turn)
        where T : Message => turn.Outcomes.OfType<Outcome.Sends>().Select(sends => sends.Message).OfType<T>().FirstOrDefault();

    protected static string Short(object? text) => ChartWords.Cut($"{text}");

    private static string Then(Turn turn) =>
        turn.Outcomes.OfType<Outcome.Sends>().FirstOrDefault() is { } sends ? $", so the {sends.Message.GetType().Name} can leave" : "";

    private static string Sentence(string text) => $"{char.ToUpperInvariant(text[0])}{text[1..].TrimEnd('.')}.";
}
