using System.Globalization;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The result of an exhaustive check.</summary>
/// <param name="States">The number of states. States that differ only in the acceptors' names count as one.</param>
/// <param name="Transitions">The number of moves that were tried.</param>
/// <param name="Depth">The number of moves on a shortest path to the most distant state.</param>
/// <param name="IsComplete">True if every state within the bounds was visited, and all invariants hold.</param>
internal sealed record CheckResult(
    CheckOptions Options,
    int States,
    long Transitions,
    int Depth,
    TimeSpan Elapsed,
    bool IsComplete,
    Violation? Violation)
{
    public override string ToString() => Describe(
        Options,
        string.Create(CultureInfo.InvariantCulture, $"{States:N0} states, {Transitions:N0} transitions, depth {Depth}, {Elapsed.TotalSeconds:F1} s"),
        Violation,
        IsComplete,
        Options.MaxStates);

    internal static string Describe(object options, string figures, object? violation, bool isComplete, int maxStates)
    {
        var outcome = violation?.ToString() ?? (isComplete
            ? "Every invariant holds in every state.\n"
            : string.Create(CultureInfo.InvariantCulture, $"Gave up at {maxStates:N0} states, so the check proves nothing.\n"));
        return $"{options}\n{figures}\n{outcome}";
    }
}

/// <summary>A broken invariant, and a shortest path to it.</summary>
/// <param name="Scenario">The path as a scenario file, which breaks the same invariant.</param>
internal sealed record Violation(BrokenInvariant Broken, int Moves, string Scenario)
{
    public Invariant Invariant => Broken.Invariant;

    public override string ToString() => $"{Broken}\nThe shortest way there, as a scenario:\n\n{Scenario}";
}

/// <summary>The progress of an exhaustive check.</summary>
/// <param name="Waiting">The number of states that still have to be expanded.</param>
internal readonly record struct CheckProgress(int States, int Waiting, int Depth);
