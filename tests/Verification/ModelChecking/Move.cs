namespace Paxos.Verification.ModelChecking;

internal enum MoveKind
{
    Begin,
    Retry,
    Deliver,
    Crash,
}

/// <summary>One move of the system.</summary>
/// <param name="Who">The number of the role. The acceptors have the first numbers, and the players have the next.</param>
/// <param name="From">The sender of the letter. -1: <see cref="Letter.Anyone"/>.</param>
/// <param name="Kept">If the move dooms the role: the number of its writes that survive the coming crash.</param>
internal readonly record struct Move(
    MoveKind Kind,
    int Who,
    int From = -1,
    int Letter = -1,
    int? Kept = null,
    bool CrashesAtOnce = false,
    Step Step = null!);
