using System.Text.RegularExpressions;
using Paxos.Protocol.Charts;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>
/// Two runs of one scenario, step by step. It only has what all protocols have: leaders, applied entries and answers, but no messages or
/// writes.
/// </summary>
internal sealed partial class Comparison
{
    /// <summary>What happened at some nodes in each run. "–" stands for nothing.</summary>
    public sealed record Fact(string Left, string Right)
    {
        public bool Differs => Left != Right;
    }

    /// <param name="Number">0: the state at the end.</param>
    public sealed record Row(int Number, string Text, IReadOnlyList<string> Comments, IReadOnlyList<Fact> Facts)
    {
        public bool Differs => Facts.Any(fact => fact.Differs);
    }

    /// <param name="left">The result of <see cref="FactsOf"/> for the first run.</param>
    public Comparison(Scenario scenario, IReadOnlyList<IReadOnlyList<string>> left, IReadOnlyList<IReadOnlyList<string>> right)
    {
        var rows = new List<Row>();
        for (var i = 0; i < scenario.Steps.Count; i++)
        {
            var step = scenario.Steps[i];
            rows.Add(new Row(i + 1, step.Text, step.Comments, Pair(left[i], right[i])));
        }
        rows.Add(new Row(0, "at the end", [], Pair(left[^1], right[^1])));
        Rows = rows;
    }

    public IReadOnlyList<Row> Rows { get; }

    /// <summary>Returns what happened in each step of the scenario, and then the state at the end.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> FactsOf(ScenarioRun run) =>
        [.. Enumerable.Range(0, run.Scenario.Steps.Count).Select(step => At(run, step)), AtEnd(run)];

    // Compares what each node did. Nodes that did the same in both runs share a line.
    private static IReadOnlyList<Fact> Pair(IReadOnlyList<string> left, IReadOnlyList<string> right)
    {
        var (first, second) = (left.ToDictionary(NodeIn), right.ToDictionary(NodeIn));
        return
        [
            .. first.Keys.Union(second.Keys)
                .GroupBy(node => (Left: TextAt(first, node), Right: TextAt(second, node)))
                .Select(nodes => new Fact(Say(nodes, nodes.Key.Left), Say(nodes, nodes.Key.Right))),
        ];

        static string TextAt(Dictionary<string, string> facts, string node) => facts.TryGetValue(node, out var fact) ? fact[node.Length..] : "";

        static string Say(IEnumerable<string> nodes, string text) => text.Length == 0 ? "–" : string.Join(", ", nodes) + text;
    }

    private static string NodeIn(string fact) => NodePattern().Match(fact).Value;

    private static IReadOnlyList<string> At(ScenarioRun run, int step) =>
        run.Steps[step].IsWrong ? [.. Facts(run.Steps[step]), $"✗ {run.Broken}"] : Facts(run.Steps[step]);

    private static IReadOnlyList<string> AtEnd(ScenarioRun run) =>
        [.. run.End.Take(run.Scenario.Nodes.Count).Select(line => BallotPattern().Replace(line, "leads"))];

    private static IReadOnlyList<string> Facts(PlayedStep step) => step switch
    {
        { Turns: [{ Cause: Cause.Noted { Text: "it is so" } }] } => ["✓"],
        { Turns: [{ Cause: Cause.Noted noted }] } => step.Step.Command switch
        {
            LogCommand.Cut or LogCommand.Heal => [],
            LogCommand.Run => ["nothing happens"],
            _ => [noted.Text.Replace("it is not so:", "✗", StringComparison.Ordinal)],
        },
        _ =>
        [
            .. step.Turns
                // A candidate of Raft waits for its next election at once.
                .SelectMany(turn => turn.Outcomes.Where(outcome => turn.Cause is not Cause.Began || outcome is not Outcome.WaitsToStand)
                    .Select(outcome => (Node: NodeOf(turn.Cause), Outcome: outcome)))
                .GroupBy(each => each.Node, each => each.Outcome)
                .Select(node => (Node: node.Key, Text: Say([.. node])))
                .Where(node => node.Text.Length > 0)
                .Select(node => $"{node.Node}: {node.Text}")
                .Order(StringComparer.Ordinal),
        ],
    };

    private static string NodeOf(Cause cause) => ChartLayout.PlaceOf(cause)?.Node.ToString() ?? "";

    private static string Say(IReadOnlyList<Outcome> outcomes)
    {
        var facts = new List<string>();
        if (outcomes.OfType<Outcome.Follows>().LastOrDefault() is var (node, leader))
            facts.Add(leader == node ? "lead" : leader == default ? "no leader" : $"follow {leader}");
        if (outcomes.OfType<Outcome.WaitsToStand>().Any())
            facts.Add("may stand");
        facts.AddRange(outcomes.OfType<Outcome.Restores>().Select(restored => $"take over the snapshot of slots 1 to {restored.Slot}"));
        if (outcomes.OfType<Outcome.Applies>().ToList() is { Count: > 0 } applied)
            facts.Add($"apply {string.Join(", ", applied.Select(each => $"{each.Slot}: {LogWords.Say(each.Entry)}"))}");
        facts.AddRange(outcomes.OfType<Outcome.Answers>().Select(answer => $"answer {answer.Call}: {answer.Answer}"));
        return SvgStyle.Clean(string.Join("; ", facts));
    }

    [GeneratedRegex(@"^(✗ )?\w+( is broken)?(?=: )")]
    private static partial Regex NodePattern();

    [GeneratedRegex("leads at [^;]+")]
    private static partial Regex BallotPattern();
}
