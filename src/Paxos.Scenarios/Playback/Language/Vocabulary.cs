using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>The commands that all scenarios share.</summary>
/// <param name="roles">The roles of a voter.</param>
/// <param name="retries">The role that asks again, unless the line names another.</param>
internal sealed partial class Vocabulary(
    Configuration configuration,
    IReadOnlyList<NodeId> nodes,
    string[] messages,
    IReadOnlyList<Role> roles,
    Role retries,
    Func<string, ScenarioException> problem)
{
    public const string Commands = "deliver, drop, duplicate, delay, wait, retry, slow, sync, crash, restart";

    private const string Keep = "keep=";

    public ScenarioException Problem(string what) => problem(what);

    public Command? Parse(string verb, string rest) => verb switch
    {
        "deliver" => new Command.Deliver(ParseSelector(verb, rest)),
        "drop" => new Command.Drop(ParseSelector(verb, rest)),
        "duplicate" => new Command.Duplicate(ParseSelector(verb, rest)),
        "delay" => new Command.Delay(ParseSelector(verb, rest)),
        "wait" when rest.Length == 0 => new Command.Wait(),
        "wait" => throw Problem("wait is about all nodes, so no words may follow it"),
        "retry" => ParseRetry(rest),
        "slow" => ParseSlow(rest),
        "sync" => ParseSync(rest),
        "crash" => ParseCrash(rest),
        "restart" => ParseRestart(rest),
        _ => null,
    };

    private Command.Retry ParseRetry(string rest)
    {
        var (node, role) = Roles(Only(rest, "retry a"));
        return new Command.Retry(new Place(node, role ?? (configuration.Learners.Any(learner => learner.Id == node) ? Role.Learner : retries)));
    }

    private Command.Slow ParseSlow(string rest)
    {
        var (node, role) = Roles(Only(rest, "slow a.acceptor"));
        return new Command.Slow(node, role);
    }

    private Command.Sync ParseSync(string rest)
    {
        if (Words(rest) is not [var place, .. { Length: <= 1 } count])
            throw Problem("sync needs a role. If not all of its writes become durable, add their number: sync a.acceptor 1");
        var (node, role) = Roles(place);
        return new Command.Sync(node, role, count is [var text] ? Number(text, 1) : null);
    }

    private Command.Crash ParseCrash(string rest)
    {
        if (Words(rest) is not [var place, .. { Length: <= 1 } keep] || !keep.All(option => option.StartsWith(Keep, StringComparison.Ordinal)))
            throw Problem("crash needs a role. If not all of its pending writes are kept, add their number: crash a.acceptor keep=0");
        var (node, role) = Roles(place);
        return new Command.Crash(node, role, keep is [var text] ? Number(text[Keep.Length..], 0) : null);
    }

    private Command.Restart ParseRestart(string rest)
    {
        var (node, role) = Roles(Only(rest, "restart a.acceptor"));
        return new Command.Restart(node, role);
    }

    private Selector ParseSelector(string verb, string rest)
    {
        var match = SelectorPattern().Match(rest);
        if (!match.Success)
            throw Problem($"{verb} needs a message and its route: {verb} Prepare a->b, or Prepare(1.a) a->b, or * *->b.acceptor");
        var kind = Unless(match.Groups["kind"].Value);
        if (kind is not null && !messages.Contains(kind))
        {
            throw Problem(TestedProtocol.All.FirstOrDefault(protocol => protocol.MessageNames.Contains(kind)) is { } other
                ? $"'{kind}' is a message of {other.Name}, and another protocol is played here"
                : $"'{kind}' is no message. The messages: {string.Join(", ", messages)}");
        }
        var argument = match.Groups["argument"];
        var selector = new Selector(
            kind,
            argument.Success ? argument.Value : null,
            Unless(match.Groups["from"].Value) is { } from ? Node(from) : null,
            Unless(match.Groups["to"].Value) is { } to ? Node(to) : null,
            match.Groups["role"] is { Success: true } role ? ParseRole(role.Value) : null);
        if (match.Groups["place"] is not { Success: true } place)
            return selector;
        return selector.IsOne
            ? selector with { Skipped = Number(place.Value, 1) - 1 }
            : throw Problem($"a number selects one of several equal messages, so the line cannot have a *: {verb} Prepare a->b 2");

        static string? Unless(string text) => text == "*" ? null : text;
    }

    private (NodeId Node, Role? Role) Roles(string place)
    {
        var dot = place.IndexOf('.', StringComparison.Ordinal);
        return dot < 0 ? (Node(place), null) : (Node(place[..dot]), ParseRole(place[(dot + 1)..]));
    }

    private Role ParseRole(string name)
    {
        var byName = roles.ToDictionary(role => role.ToString().ToLowerInvariant());
        return byName.TryGetValue(name, out var found) ? found : throw Problem($"'{name}' is no role. The roles: {string.Join(", ", roles.Order()).ToLowerInvariant()}");
    }

    public NodeId Node(string name)
    {
        foreach (var node in nodes)
        {
            if (node.ToString() == name)
                return node;
        }
        throw Problem($"'{name}' is no node here. The nodes: {string.Join(", ", nodes)}");
    }

    public string Only(string rest, string example) =>
        Words(rest) is [var word] ? word : throw Problem($"exactly one word must follow, as in: {example}");

    public int Number(string text, int least) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least
            ? number
            : throw Problem($"'{text}' is no number from {least} on");

    public static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    [GeneratedRegex(@"^(?<kind>\*|[A-Za-z]+)(\((?<argument>.*)\))?\s+(?<from>\S+?)->(?<to>[^\s.]+)(\.(?<role>\S+))?(\s+(?<place>\d+))?$")]
    private static partial Regex SelectorPattern();
}
