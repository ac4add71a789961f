using System.Diagnostics.CodeAnalysis;

namespace Paxos.Protocol;

/// <summary>
/// An invariant of the protocol is broken, because of a defect or because a node lost data. The role must stop, because it could lose
/// decisions.
/// </summary>
/// <param name="invariant">The name of the invariant. The simulator uses the same names.</param>
internal sealed class InvariantException(string invariant, string message) : Exception(message)
{
    public string Invariant => invariant;
}

/// <summary>Checks invariants of the protocol, also in release builds. Each check must be cheap.</summary>
internal static class Assertion
{
    public const string Agreement = nameof(Agreement);
    public const string OneValueABallot = nameof(OneValueABallot);
    public const string ChosenStaysChosen = nameof(ChosenStaysChosen);
    public const string ElectionSafety = nameof(ElectionSafety);
    public const string LogMatching = nameof(LogMatching);
    public const string Linearizable = nameof(Linearizable);
    public const string RefusedIsNotProposed = nameof(RefusedIsNotProposed);
    public const string ExactlyOnce = nameof(ExactlyOnce);
    public const string Progress = nameof(Progress);
    public const string OneCluster = nameof(OneCluster);

    public static void Holds([DoesNotReturnIf(false)] bool condition, string invariant, string message)
    {
        if (!condition)
            throw new InvariantException(invariant, message);
    }
}
