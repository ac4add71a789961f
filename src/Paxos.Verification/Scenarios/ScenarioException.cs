namespace Paxos.TestKit.Scenarios;

/// <summary>A scenario file is invalid, or a step has no effect. The message names the file and the line.</summary>
public class ScenarioException(string fileName, int line, string problem) : Exception($"{fileName}:{line}: {problem}")
{
    public string FileName { get; } = fileName;

    public int Line { get; } = line;

    /// <summary>The message without the file, the line and the command.</summary>
    public string Reason { get; init; } = problem;
}

/// <summary>An expectation of a scenario is not met.</summary>
public sealed class ExpectationException(string fileName, int line, string problem) : ScenarioException(fileName, line, problem);
