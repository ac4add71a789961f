using System.Globalization;

namespace Paxos.Verification.ModelChecking;

/// <summary>The result of an exhaustive check of the log.</summary>
/// <param name="States">The number of different states that were visited.</param>
/// <param name="Transitions">The number of moves that were tried, whether or not they led to a new state.</param>
/// <param name="Depth">The number of moves to the most distant state, on a shortest path from the first state.</param>
/// <param name="IsComplete">
/// True if every state within the bounds was visited. Then there is no violation, and the maximum number of states was not reached.
/// </param>
internal sealed record LogCheckResult(
    LogCheckOptions Options,
    int States,
    long Transitions,
    int Depth,
    TimeSpan Elapsed,
    bool IsComplete,
    LogViolation? Violation)
{
    /// <summary>Returns a few lines with the numbers, and with the violation and the path to it.</summary>
    public override string ToString() => CheckResult.Describe(
        Options,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{States:N0} states, {Transitions:N0} transitions, depth {Depth}, {Elapsed.TotalSeconds:F1} s"),
        Violation,
        IsComplete,
        Options.MaxStates);
}
