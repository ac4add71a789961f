using System.Globalization;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Charts;

namespace Paxos.TestKit.Runtime;

/// <summary>Draws the events of a run for a terminal. Each process has a lane, time runs downwards, and the texts are on the right.</summary>
internal static class EventChart
{
    private const int Spacing = 8;
    private const int MaxNote = 300;
    private const int MaxOfApp = 120;

    public static string Render(IReadOnlyList<RunEvent> earlier, IReadOnlyList<RunEvent> latest) =>
        Render([(earlier, earlier.Count == 0 ? null : "above this line, messages that arrived are left out"), (latest, null)]);

    /// <param name="parts">Each has a remark on what is left out after it, or null.</param>
    public static string Render(IReadOnlyList<(IReadOnlyList<RunEvent> Events, string? Gap)> parts)
    {
        var names = parts.SelectMany(part => part.Events).SelectMany(each => (string[])[each.From, each.To ?? each.From]);
        List<string> lanes = [.. names.Distinct().Order(StringComparer.Ordinal)];
        return $"  time in s  {string.Concat(lanes.Select(Heading)).TrimEnd()}\n" + string.Concat(parts.Select(
            part => string.Concat(part.Events.Select(Row)) + (part.Gap is null ? "" : $"          ⋮  {part.Gap}\n")));

        string Row(RunEvent each)
        {
            var line = string.Concat(lanes.Select(_ => "│".PadRight(Spacing))).ToCharArray();
            Draw(line, lanes.IndexOf(each.From) * Spacing, lanes.IndexOf(each.To ?? each.From) * Spacing, each);
            return $"{TimeOf(each)}  {line.AsSpan()[..^(Spacing - 3)]}{TextOf(each)}\n";
        }
    }

    /// <summary>Returns the event as one line without lanes.</summary>
    public static string Describe(RunEvent each) =>
        $"{TimeOf(each)}  {each.From}{(each.To is null ? "" : $" {(each.IsLost ? '✗' : '→')} {each.To}")}: {TextOf(each)}";

    /// <summary>Returns a message or an event of an app as one short line.</summary>
    public static string Say(object ofApp)
    {
        try
        {
            return ChartWords.Cut($"{ofApp}".ReplaceLineEndings(" "), MaxOfApp);
        }
        // A bug in the app's ToString must not fail the run, because production may never call it.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return ofApp.GetType().Name;
        }
    }

    private static string Heading(string lane) => lane[..Math.Min(lane.Length, Spacing - 1)].PadRight(Spacing);

    private static string TimeOf(RunEvent each) => string.Create(CultureInfo.InvariantCulture, $"{each.At.TotalSeconds,11:0.0000}");

    private static void Draw(char[] line, int from, int to, RunEvent each)
    {
        if (from == to)
        {
            line[from] = each.To is null ? '●' : each.IsLost ? '✗' : '↺';
            return;
        }

        for (var x = Math.Min(from, to) + 1; x < Math.Max(from, to); x++)
            line[x] = line[x] is ' ' ? (each.IsLost ? '╌' : '─') : '┼';
        line[to + Math.Sign(from - to)] = each.IsLost ? '✗' : to < from ? '◀' : '▶';
    }

    private static string TextOf(RunEvent each) => each.What switch
    {
        string note when each.To is null => ChartWords.Cut(note.ReplaceLineEndings(" "), MaxNote),
        NodeEnvelope { Name.Length: > 0 } envelope => $"{ChartWords.Say(envelope.Message)} for '{ChartWords.Cut(envelope.Name)}'",
        NodeEnvelope envelope => ChartWords.Say(envelope.Message) + (envelope.Group == GroupId.Default ? "" : $" in {envelope.Group}"),
        Calls calls => $"Calls({string.Join(", ", calls.Content.Items.Take(3).Select(call => call.CallCase))})",
        Replies replies => $"Replies({string.Join(", ", replies.Content.Items.Take(3).Select(reply => reply.OutcomeCase))})",
        var other => Say(other),
    };
}
