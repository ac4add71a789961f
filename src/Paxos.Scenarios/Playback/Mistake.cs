using System.Text;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// A mistake in a log protocol, and the recorded run of a scenario with it. The protocol does not have the mistake. A test adds it to a copy
/// of the sources, and records the run.
/// </summary>
/// <param name="Name">For example <c>commit-old-term</c>.</param>
/// <param name="Text">One sentence that says what is wrong.</param>
/// <param name="Source">The projects that had this mistake, or the text that it contradicts.</param>
/// <param name="Scenario">The name of the built-in scenario that shows it.</param>
internal sealed record Mistake(string Name, string Text, string Source, string Scenario)
{
    private const string Indent = "    ";
    private const string Step = "-";

    /// <summary>What happened in each step of the scenario, and then the state at the end.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> Course { get; init; }

    internal static Mistake Parse(string name, string file)
    {
        var lines = file.Split('\n');
        var course = new List<List<string>>();
        foreach (var line in lines.Skip(3))
        {
            if (line.StartsWith(Step, StringComparison.Ordinal))
                course.Add([]);
            else if (line.StartsWith(Indent, StringComparison.Ordinal))
                course[^1].Add(line[Indent.Length..]);
        }
        return new Mistake(name, lines[0], lines[1], lines[2]) { Course = course };
    }

    /// <summary>Returns the text of the file with the recorded run.</summary>
    internal string Write()
    {
        var text = new StringBuilder($"{Text}\n{Source}\n{Scenario}\n");
        var steps = ScenarioLibrary.Open(Scenario)!.Steps;
        for (var i = 0; i < Course.Count; i++)
        {
            text.Append($"{Step} {(i < steps.Count ? steps[i].Text : "at the end")}\n");
            foreach (var fact in Course[i])
                text.Append(Indent).Append(fact).Append('\n');
        }
        return text.ToString();
    }
}
