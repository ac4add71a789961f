using System.Globalization;
using System.Text;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Draws a run for a terminal. Each node has a lane, and time runs downwards.</summary>
internal static class MessageChart
{
    // Longer lines of prose are hard to read.
    private const int MaxLine = 84;

    /// <param name="maxWidth">
    /// The maximum width, in characters. Longer messages are cut. Default: 100, and 20 for each node if there are more than five.
    /// </param>
    public static string Render(ScenarioRun run, int? maxWidth = null)
    {
        var width = maxWidth ?? Math.Max(100, 20 * run.Scenario.Nodes.Count);
        var text = new StringBuilder();
        WriteHead(text, run.Scenario, width);
        new TextDrawing(new ChartLayout(run), width).Write(text);
        text.Append("\nAt the end\n");
        foreach (var line in run.End)
            text.Append("  ").Append(line).Append('\n');
        if (run.Broken is not null)
            text.Append(CultureInfo.InvariantCulture, $"\n{run.Broken}\n");
        return text.ToString();
    }

    internal static void WriteHead(StringBuilder text, Scenario scenario, int width)
    {
        text.Append(scenario.Title).Append("\n\n");
        foreach (var line in Wrapping.Wrap(string.Join(' ', scenario.Introduction), Math.Min(width, MaxLine)))
            text.Append("  ").Append(line).Append('\n');
        text.Append('\n');
    }
}
