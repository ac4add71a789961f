using System.Globalization;
using System.Text;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Shows two runs of one scenario side by side, and marks the steps in which they differ.</summary>
internal static class ComparisonChart
{
    // The column with the step numbers.
    private const int Gutter = 5;

    private const string Right = "As it should be";
    private const string Wrong = "With the mistake";
    private const string Same = "   ";
    private const string Different = " ≠ ";

    /// <param name="left">The first run, and its name.</param>
    /// <param name="right">The second run of the same scenario, and its name.</param>
    /// <param name="width">The maximum width, in characters.</param>
    public static string Render((string Name, ScenarioRun Run) left, (string Name, ScenarioRun Run) right, int width = 110) =>
        Render(left.Run.Scenario, left.Name, right.Name, Compare(left.Run, right.Run), width);

    /// <summary>Shows a run next to the recorded one with a mistake in the protocol.</summary>
    /// <param name="run">A run of the scenario that the mistake names.</param>
    /// <param name="mistake">The mistake, with the recorded run.</param>
    /// <param name="width">The maximum width, in characters.</param>
    public static string Render(ScenarioRun run, Mistake mistake, int width = 110) =>
        Render(run.Scenario, Right, Wrong, Compare(run, mistake), width);

    private static string Render(Scenario scenario, string left, string right, Comparison comparison, int width)
    {
        var text = new StringBuilder();
        MessageChart.WriteHead(text, scenario, width);
        var column = (width - Gutter - Different.Length) / 2;
        WriteLine(text, left, Same, right, column);
        WriteLine(text, new string('─', column), "───", new string('─', column), column);
        var rows = comparison.Rows;
        foreach (var row in rows)
        {
            foreach (var comment in Wrapping.Wrap(string.Join(' ', row.Comments), width - Gutter - 2))
                text.Append(' ', Gutter).Append("# ").Append(comment).Append('\n');
            var number = row.Number == 0 ? "\n     " : string.Create(CultureInfo.InvariantCulture, $"{row.Number,3}  ");
            text.Append(number).Append(row.Text).Append('\n');
            foreach (var line in Lines(row, column))
                WriteLine(text, line.Left, line.IsMarked ? Different : Same, line.Right, column);
        }
        var count = rows.Count(row => row.Differs && row.Number > 0);
        return count == 0
            ? text.Append("\nThe two runs are equal.\n").ToString()
            : text.Append(CultureInfo.InvariantCulture, $"\n≠ marks the differences. The runs differ in {count} of {rows.Count - 1} steps.\n").ToString();
    }

    /// <summary>Draws the same as an SVG picture with a light and a dark theme.</summary>
    public static string RenderSvg((string Name, ScenarioRun Run) left, (string Name, ScenarioRun Run) right) =>
        new SvgComparison(left.Run.Scenario.Title, left.Name, right.Name, Compare(left.Run, right.Run)).Draw();

    /// <inheritdoc cref="Render(ScenarioRun, Mistake, int)"/>
    public static string RenderSvg(ScenarioRun run, Mistake mistake) =>
        new SvgComparison(run.Scenario.Title, Right, Wrong, Compare(run, mistake)).Draw();

    private static Comparison Compare(ScenarioRun left, ScenarioRun right) =>
        new(left.Scenario, Comparison.FactsOf(left), Comparison.FactsOf(right));

    private static Comparison Compare(ScenarioRun run, Mistake mistake) => new(run.Scenario, Comparison.FactsOf(run), mistake.Course);

    /// <summary>Returns the facts of a row as lines. Only the first line of a fact is marked, and further lines are indented.</summary>
    internal static IEnumerable<(string Left, bool IsMarked, string Right)> Lines(Comparison.Row row, int width)
    {
        foreach (var fact in row.Facts)
        {
            var (left, right) = (Wrap(fact.Left, width), Wrap(fact.Right, width));
            for (var i = 0; i < Math.Max(left.Count, right.Count); i++)
                yield return (left.ElementAtOrDefault(i) ?? "", i == 0 && fact.Differs, right.ElementAtOrDefault(i) ?? "");
        }
    }

    private static List<string> Wrap(string fact, int width) =>
        [.. Wrapping.Wrap(fact, width - 4).Select((line, i) => i == 0 ? $"  {line}" : $"    {line}")];

    private static void WriteLine(StringBuilder text, string left, string mark, string right, int column) =>
        text.Append(($"{new string(' ', Gutter)}{left.PadRight(column)}{mark}{right}").TrimEnd()).Append('\n');
}
