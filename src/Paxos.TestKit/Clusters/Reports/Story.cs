using System.Text.RegularExpressions;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

internal enum LineKind
{
    /// <summary>A call or a message of the app.</summary>
    Routine,

    /// <summary>A failed call, a lost lock, a lost update or an error.</summary>
    Notable,

    /// <summary>A line of the app's log.</summary>
    Logged,

    /// <summary>The beginning or the end of a fault.</summary>
    Fault,

    /// <summary>A downing, or the move of a singleton or a shard.</summary>
    ClusterChange,

    /// <summary>A warning of Paxos or Akka.NET.</summary>
    Library,
}

internal sealed class StoryLine(RunEvent what, LineKind kind)
{
    public RunEvent Event => what;

    public LineKind Kind => kind;

    /// <summary>True for the beginning of a call whose outcome follows at once.</summary>
    public bool IsSuperseded { get; set; }
}

/// <summary>Keeps what the app did in a run, and chooses the lines that may explain a failure.</summary>
internal sealed partial class Story
{
    private const int MaxKept = 200_000;
    private const int MaxWhole = 60;
    private const int MaxFaults = 30;
    private const int MaxLogged = 20;
    private const int MaxLibraryLines = 4;
    private const int FaultsWithContext = 6;
    private const int NotablesWithContext = 5;
    private const int MaxMentions = 20;
    private const int Last = 5;

    private readonly Queue<StoryLine> lines = new();

    public StoryLine Add(RunEvent next, LineKind kind)
    {
        if (lines.Count == MaxKept)
            lines.Dequeue();
        var line = new StoryLine(next, kind);
        lines.Enqueue(line);
        return line;
    }

    /// <param name="failure">The message of the failure.</param>
    public string Render(string failure)
    {
        // With many lines of the app, those of the library would only distract.
        var isShort = lines.Count(line => !line.IsSuperseded && line.Kind != LineKind.Library) <= MaxWhole;
        var warnings = lines.Where(line => line.Kind == LineKind.Library).TakeLast(isShort ? MaxLibraryLines : 0).ToHashSet();
        List<StoryLine> all = [.. lines.Where(line => !line.IsSuperseded && (line.Kind != LineKind.Library || warnings.Contains(line)))];
        if (all.Count == 0)
            return "";
        var parts = new List<(IReadOnlyList<RunEvent>, string?)>();
        var (part, next) = (new List<RunEvent>(), 0);
        foreach (var index in isShort ? Enumerable.Range(0, all.Count) : Choose(all, failure).Distinct().Order())
        {
            // A remark would be as long as a single line that it replaces.
            if (index == next + 1)
            {
                part.Add(all[next].Event);
            }
            else if (index > next)
            {
                parts.Add((part, $"{index - next} lines are left out"));
                part = [];
            }
            part.Add(all[index].Event);
            next = index + 1;
        }
        parts.Add((part, null));
        return $"\nThe faults, and the app's calls and log. PAXOS_TRACE=1 prints all events.\n{EventChart.Render(parts)}";
    }

    private static IEnumerable<int> Choose(List<StoryLine> all, string failure)
    {
        var faults = Find(line => line.Kind == LineKind.Fault && line.Event.At > TimeSpan.Zero);
        var mentions = SearchesFor(failure.Split('\n')[0])
            .Select(matches => Find(line => line.Kind != LineKind.Fault && matches($"{line.Event.What}")))
            .Where(found => found.Count > 0)
            .MinBy(found => found.Count > MaxMentions) ?? [];
        if (mentions.Count > MaxMentions)
        {
            var notable = mentions.Index().Where(each => all[each.Item].Kind == LineKind.Notable).Select(each => each.Index);
            var samples = notable.DistinctBy(at => WordingOf(all[mentions[at]])).Take(NotablesWithContext);
            mentions = [.. samples.SelectMany(at => mentions.Skip(at - Last).Take(2 * Last)), .. mentions.TakeLast(Last)];
        }
        // The lines about the thing that has gone wrong say more than the context of other events.
        var context = mentions.Count > 1 ? 1 : 3;
        return
        [
            .. mentions.GroupBy(index => (all[index].Event.From, all[index].Event.What))
                .SelectMany(same => (int[])[same.First(), same.Last()]),
            .. faults.TakeLast(MaxFaults),
            .. faults.TakeLast(FaultsWithContext).SelectMany(Around),
            .. Samples(LineKind.Notable, NotablesWithContext).SelectMany(Around),
            .. Samples(LineKind.Logged, MaxLogged),
            // Many shards move at once, and must not hide the other changes.
            .. Find(line => line.Kind == LineKind.ClusterChange).GroupBy(at => WordingOf(all[at])).SelectMany(same => same.TakeLast(Last)),
            .. Enumerable.Range(all.Count - Last, Last),
        ];

        List<int> Find(Predicate<StoryLine> matches) => [.. Enumerable.Range(0, all.Count).Where(index => matches(all[index]))];

        // If there are too many, the first line of each wording stands for the others. Rare wordings come first.
        IEnumerable<int> Samples(LineKind kind, int max) => Find(line => line.Kind == kind) is var found && found.Count <= max
            ? found
            : found.GroupBy(index => WordingOf(all[index])).OrderBy(same => same.Count()).Select(same => same.First()).Take(max);

        // The neighbors of a line, and those in its own process, which may be far away if the process was paused.
        IEnumerable<int> Around(int center)
        {
            var own = Find(line => line.Event.From == all[center].Event.From && line.Kind != LineKind.Fault);
            return own.Where(index => index < center).TakeLast(context)
                .Concat(own.Where(index => index > center).Take(context))
                .Concat(Enumerable.Range(0, all.Count).Skip(center - context + 1).Take((2 * context) - 1));
        }
    }

    // Of a call, only the outcome counts.
    private static string WordingOf(StoryLine line) => Wording.Of($"{line.Event.What}".Split('→')[^1]);

    // Any other word may be a key too. It matches only in quotes, as the chart writes keys, because it may also be plain English.
    private static IEnumerable<Predicate<string>> SearchesFor(string failure)
    {
        foreach (Match name in Names().Matches(failure))
            yield return text => Mentions(text, name);
        foreach (var quoted in Words().Matches(failure).Select(word => $"'{word.Value}'").Distinct())
            yield return text => text.Contains(quoted, StringComparison.Ordinal);
    }

    // A small number occurs everywhere, so "order 17" matches only lines that also say "order".
    private static bool Mentions(string text, Match name) =>
        name.Groups["id"].Value is var id && text.Contains(id, StringComparison.Ordinal)
        && Regex.IsMatch(text, $@"(?<![\w.]){Regex.Escape(id)}(?!\w)")
        && (id.Length > 3 || id.Any(char.IsLetter)
            || (name.Groups["noun"].Success && text.Contains(name.Groups["noun"].Value, StringComparison.OrdinalIgnoreCase)));

    // A word with a digit or a slash, such as "order-17" or "workers/c", and the word before it.
    [GeneratedRegex(@"((?<noun>\p{L}{4,}) )?(?<id>(\w+[-/])*(\w*\d\w*|\w+/\w+)([-/]\w+)*)")]
    private static partial Regex Names();

    [GeneratedRegex(@"/?\w+([-/.:]\w+)*")]
    private static partial Regex Words();
}
