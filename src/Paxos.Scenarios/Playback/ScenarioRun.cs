using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>The result of a scenario.</summary>
/// <param name="End">A line for each node, and the messages that are still in flight.</param>
/// <param name="Broken">The first broken invariant, or null.</param>
internal sealed record ScenarioRun(
    Scenario Scenario,
    IReadOnlyList<PlayedStep> Steps,
    IReadOnlyList<string> End,
    Breach? Broken)
{
    /// <summary>The course, as scenario files have it below the separator.</summary>
    public string Course { get; } = CourseText.Write(Steps, End, Broken);

    /// <summary>True if no invariant is broken, and the course is as in the file. A file without a course accepts any.</summary>
    public bool IsAsExpected => Broken is null && (Scenario.Expected ?? Course) == Course;
}

/// <param name="IsWrong">True if this step broke the first invariant.</param>
internal sealed record PlayedStep(int Number, Step Step, IReadOnlyList<Turn> Turns, bool IsWrong);
