using System.Globalization;

namespace Paxos.Verification.ModelChecking;

/// <summary>The result of an exhaustive check in which the voters change.</summary>
/// <param name="Transitions">The number of moves that were tried.</param>
/// <param name="Depth">The number of moves on a shortest path to the most distant state.</param>
/// <param name="LastOpened">
/// The number of states in which a quorum has opened the last epoch. 0: the check proves nothing about changes of voters.
/// </param>
/// <param name="IsComplete">True if every state within the bounds was visited, and all invariants hold.</param>
internal sealed record MoveCheckResult(
    MoveCheckOptions Options,
    int States,
    long Transitions,
    int Depth,
    int LastOpened,
    TimeSpan Elapsed,
    bool IsComplete,
    LogViolation? Violation)
{
    public override string ToString() => CheckResult.Describe(
        Options,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{States:N0} states, {LastOpened:N0} in the last epoch, {Transitions:N0} transitions, depth {Depth}, {Elapsed.TotalSeconds:F1} s"),
        Violation,
        IsComplete,
        Options.MaxStates);
}
