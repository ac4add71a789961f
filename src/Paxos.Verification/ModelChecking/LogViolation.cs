namespace Paxos.TestKit.Checking;

/// <summary>A broken invariant, and a shortest path to it, one line for each move.</summary>
public sealed record LogViolation(BrokenInvariant Broken, IReadOnlyList<string> Moves)
{
    public Invariant Invariant => Broken.Invariant;

    public override string ToString() => $"{Broken}\nThe shortest way there:\n{string.Join('\n', Moves)}\n";
}
