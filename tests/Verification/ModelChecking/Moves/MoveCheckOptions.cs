namespace Paxos.Verification.ModelChecking;

/// <summary>
/// The bounds of an exhaustive check of one decision whose voters change. The first voters are a, b, and so on. Each change removes the
/// first voter, and adds the node with the next name.
/// </summary>
internal sealed record MoveCheckOptions
{
    /// <summary>The number of voters in the first epoch. 1 to 4.</summary>
    public int Voters { get; init; } = 3;

    /// <summary>The number of changes. 1 or 2. A change may begin before the previous one is complete.</summary>
    public int Changes { get; init; } = 1;

    /// <summary>1: a change only removes a voter.</summary>
    public int Shrinks { get; init; }

    /// <summary>
    /// The number of proposers that begin in the first epoch, on a, b, and so on. Each has one ballot in each epoch that its node hears of.
    /// </summary>
    public int OldProposers { get; init; } = 1;

    /// <summary>The number of proposers that begin in the last epoch, on its last voters. Each has one ballot.</summary>
    public int NewProposers { get; init; } = 1;

    /// <summary>The number of new proposers that only read.</summary>
    public int Readers { get; init; }

    /// <summary>The number of crashes in one run. Any node may crash at any point, and restarts at once.</summary>
    public int Crashes { get; init; }

    /// <summary>The size of a phase-1 quorum in the first epoch. 0: a majority.</summary>
    public int Phase1 { get; init; }

    /// <summary>The check gives up after this many states.</summary>
    public int MaxStates { get; init; } = 10_000_000;

    /// <exception cref="ArgumentException">A number is out of range.</exception>
    public void Validate()
    {
        InRange(Voters, 1, 4, "voters");
        InRange(Changes, 1, 2, "changes");
        InRange(Shrinks, 0, Voters > Changes ? 1 : 0, "for Shrinks");
        InRange(OldProposers, 0, Voters, "old proposers");
        InRange(NewProposers, 0, 2, "new proposers");
        InRange(Readers, 0, NewProposers, "readers, each a new proposer");
        InRange(Crashes, 0, 9, "crashes");
        InRange(Phase1, 0, Voters, "nodes in a phase-1 quorum");
        InRange(MaxStates, 1, 500_000_000, "states at most");
    }

    private static void InRange(int number, int least, int most, string what)
    {
        if (number < least || number > most)
            throw new ArgumentException($"The exhaustive check of changing voters takes {least} to {most} {what}, not {number}.");
    }
}
