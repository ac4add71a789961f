using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <param name="protocol">The protocol of a log, whatever the file says. Null: the one in the file.</param>
internal sealed partial class ScenarioParser(string fileName, TestedProtocol? protocol)
{
    private const string Begin = "Begin with a line like: nodes a b c (one decision), or: log a b c (a replicated log)";

    private const string Protocol = "protocol=";

    // The time to match the patterns grows with the square of the length.
    public const int MaxLine = 1000;

    private readonly List<string> introduction = [];
    private readonly List<string> comments = [];
    private readonly List<Step> steps = [];
    private Configuration? configuration;
    private LogSetup? log;
    private string head = "";
    private ILanguage language = null!;
    private int line;

    public Scenario Parse(string text)
    {
        var (source, expected) = Split(text.ReplaceLineEndings("\n"));
        foreach (var raw in source.Split('\n'))
        {
            line++;
            ParseLine(raw.Trim());
        }
        if (configuration is null)
            throw Problem($"there is no node. {Begin}");
        return new Scenario(fileName, source)
        {
            Head = head,
            Title = introduction.FirstOrDefault(Path.GetFileNameWithoutExtension(fileName)),
            Introduction = [.. introduction.Skip(1).SkipWhile(comment => comment.Length == 0)],
            Configuration = configuration,
            Log = log,
            IsFounding = language is FoundingLanguage,
            Steps = steps,
            Expected = expected,
        };
    }

    private static (string Source, string? Expected) Split(string text)
    {
        const string between = "\n" + Scenario.Separator + "\n";
        if (!text.EndsWith('\n'))
            text += "\n";
        var at = text.IndexOf(between, StringComparison.Ordinal);
        return at < 0 ? (text, null) : (text[..(at + 1)], text[(at + between.Length)..]);
    }

    private void ParseLine(string text)
    {
        if (text.Length > MaxLine)
            throw Problem($"the line has {text.Length} characters, but at most {MaxLine} are allowed");
        var comment = Comment().Match(text);
        if (comment.Success)
        {
            (configuration is null ? introduction : comments).Add(comment.Groups["text"].Value);
            text = text[..comment.Index];
        }
        if (text.Length == 0)
            return;
        var words = text.Split(' ', 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var rest = words.Length > 1 ? words[1] : "";
        if (words[0] is "nodes" or "log" or "founders")
        {
            if (configuration is not null)
                throw Problem("an earlier line already names the nodes");
            ParseNodes(Vocabulary.Words(rest), isLog: words[0] == "log", isFounding: words[0] == "founders");
            head = text;
            return;
        }
        if (configuration is null)
            throw Problem($"'{words[0]}' comes before the nodes. {Begin}");
        steps.Add(new Step(line, text, [.. comments], language.Parse(words[0], rest)));
        comments.Clear();
    }

    private void ParseNodes(string[] words, bool isLog, bool isFounding)
    {
        var names = isLog ? words.Where(word => !word.Contains('=', StringComparison.Ordinal)).ToArray() : words;
        var outside = isLog ? TakeAfter("outside", ref names) : [];
        var learners = TakeAfter("learners", ref names);
        foreach (var name in names.Concat(learners).Concat(outside))
        {
            if (!NodeId.IsValid(name) || name.Contains('.', StringComparison.Ordinal) || name.Contains("->", StringComparison.Ordinal))
                throw Problem($"'{name}' can't name a node: letters, digits, '-' and '_'");
        }
        try
        {
            configuration = new Configuration(1, names.Select(Member), learners.Select(Member));
        }
        catch (ArgumentException e)
        {
            throw Problem(e.Message);
        }
        NodeId[] nodes = [.. configuration.Everyone, .. outside.Select(name => new NodeId(name))];
        if (nodes.Distinct().Count() != nodes.Length)
            throw Problem("a node is named twice. It is either a member or outside");
        if (isFounding)
        {
            if (protocol is not null)
                throw Problem("the founding needs no protocol for a log, so the scenario has only one course");
            language = new FoundingLanguage(new Vocabulary(configuration, nodes, [nameof(Hello)], [Role.Acceptor], Role.Acceptor, Problem));
            return;
        }
        if (!isLog)
        {
            if (protocol is not null)
                throw Problem("one decision needs no protocol for a log, so the scenario has only one course");
            language = new DecreeLanguage(configuration, new Vocabulary(
                configuration, nodes, MessageKinds.Names, [Role.Acceptor, Role.Proposer, Role.Learner], Role.Proposer, Problem));
            return;
        }
        var spoken = protocol ?? ParseProtocol(words);
        var vocabulary = new Vocabulary(
            configuration, nodes, LogMessageKinds.NamesIn(spoken), spoken.Protocol.Roles(votes: true), spoken.Protocol.Leading, Problem);
        language = new LogLanguage(vocabulary, spoken.HasTerms);
        log = ParseSetup(spoken, words, [.. nodes[configuration.Everyone.Length..]], vocabulary);
    }

    private TestedProtocol ParseProtocol(string[] words)
    {
        var name = words.FirstOrDefault(word => word.StartsWith(Protocol, StringComparison.Ordinal))?[Protocol.Length..];
        return name is null
            ? TestedProtocol.Default
            : TestedProtocol.Find(name) ?? throw Problem($"'{name}' is no protocol. The protocols: {TestedProtocol.Names}");
    }

    private LogSetup ParseSetup(TestedProtocol spoken, string[] words, ImmutableArray<NodeId> outside, Vocabulary vocabulary)
    {
        // Each command gets its own slot while the window has room, so that the file decides which commands share a slot.
        var setup = new LogSetup(spoken, LogOptions.Default with { EagerSlots = int.MaxValue }, outside, ChunkBytes: 4096);
        foreach (var word in words.Where(word => word.Contains('=', StringComparison.Ordinal)))
        {
            var parts = word.Split('=', 2);
            setup = parts[0] switch
            {
                "window" => setup with { Options = setup.Options with { Window = vocabulary.Number(parts[1], 1) } },
                "page" => setup with { Options = setup.Options with { PageBytes = vocabulary.Number(parts[1], 1) } },
                "snapshot" => setup with { Options = setup.Options with { SnapshotEverySlots = vocabulary.Number(parts[1], 1) } },
                "retain" => setup with { Options = setup.Options with { RetainSlots = vocabulary.Number(parts[1], 0) } },
                "chunk" => setup with { ChunkBytes = vocabulary.Number(parts[1], 1) },
                "protocol" => setup,
                "first-rules" => setup with { Options = setup.Options with { PreambleRules = IsOn(word) ? LogRules.Oldest : 0 } },
                "distant" => setup with { IsDistant = IsOn(word) },
                "short-reads" => setup with { Options = setup.Options with { HasShortReads = IsOn(word) } },
                "idle-followers" => setup with { Options = setup.Options with { CanWait = IsOn(word) ? static _ => true : null } },
                "sessions" => setup with { HasSessions = IsOn(word) },
                "pre-vote" when spoken.WithoutPreVotes is not null => setup with { HasPreVotes = IsOn(word) },
                "pre-vote" => throw Problem("only Raft has pre-votes: protocol=raft"),
                _ => throw Problem(
                    $"'{parts[0]}' is no setting. The settings: protocol, window (slots), page (bytes), snapshot (every so many slots), "
                    + "retain (slots), chunk (bytes), sessions (on or off), pre-vote (on or off), first-rules (on or off), "
                    + "distant (on or off), short-reads (on or off), idle-followers (on or off)"),
            };
        }
        return setup;
    }

    private bool IsOn(string word) => word.Split('=', 2) switch
    {
        [_, "on"] => true,
        [_, "off"] => false,
        [var name, var value] => throw Problem($"{name} is on or off, and not '{value}'"),
        _ => throw new InvalidOperationException($"A setting without a value: {word}"),
    };

    // Removes the word and the names after it from the list, and returns these names.
    private static string[] TakeAfter(string word, ref string[] names)
    {
        var at = Array.IndexOf(names, word);
        if (at < 0)
            return [];
        var taken = names[(at + 1)..];
        names = names[..at];
        return taken;
    }

    private static Member Member(string name) => new(new NodeId(name), default);

    private ScenarioException Problem(string problem) => new(fileName, line, problem);

    // Inside the parentheses of a message, # begins the number of a command.
    [GeneratedRegex(@"(^#|\s+#(?![^()]*\)))\s*(?<text>.*)$")]
    private static partial Regex Comment();
}

internal interface ILanguage
{
    /// <exception cref="ScenarioException">The command is unknown or incomplete.</exception>
    Command Parse(string verb, string rest);
}
