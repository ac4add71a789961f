namespace Paxos.Verification.ModelChecking;

/// <summary>The bounds of an exhaustive check. The check visits every state within them.</summary>
internal sealed record CheckOptions
{
    public const int MaxAcceptors = 5;

    /// <summary>The number of acceptors. 1 to <see cref="MaxAcceptors"/>.</summary>
    public int Acceptors { get; init; } = 3;

    /// <summary>The number of proposers, each with its own value. Each shares a node with an acceptor.</summary>
    public int Proposers { get; init; } = 2;

    /// <summary>The number of ballots that each proposer or reader may issue, even after crashes. 1 to 5.</summary>
    public int Rounds { get; init; } = 2;

    /// <summary>The number of crashes in one run. Any role may crash at any point, and restarts at once.</summary>
    public int Crashes { get; init; } = 1;

    /// <summary>The number of proposers that only read.</summary>
    public int Readers { get; init; }

    /// <summary>The number of nodes without a vote.</summary>
    public int Learners { get; init; }

    /// <summary>The check gives up after this many states, each of about 60 bytes.</summary>
    public int MaxStates { get; init; } = 20_000_000;

    /// <exception cref="ArgumentException">A number is out of range.</exception>
    public void Validate()
    {
        InRange(Acceptors, 1, MaxAcceptors, "acceptors");
        InRange(Proposers, 0, Acceptors, "proposers");
        InRange(Readers, 0, Acceptors - Proposers, "readers, each on a node with an acceptor and without a proposer");
        InRange(Proposers + Readers, 1, Acceptors, "proposers and readers");
        InRange(Rounds, 1, 5, "rounds");
        InRange(Crashes, 0, 9, "crashes");
        InRange(Learners, 0, 3, "learners");
        InRange(MaxStates, 1, 500_000_000, "states at most");
    }

    private static void InRange(int number, int least, int most, string what)
    {
        if (number < least || number > most)
            throw new ArgumentException($"The exhaustive check takes {least} to {most} {what}, not {number}.");
    }

    public override string ToString()
    {
        (int Number, string What)[] parts =
            [(Acceptors, "acceptor"), (Proposers, "proposer"), (Readers, "reader"), (Learners, "learner"), (Crashes, "crash")];
        var who = parts.Where(part => part.Number > 0).Select(part => Count(part.Number, part.What));
        return $"{string.Join(", ", who)}, {Count(Rounds, "round")} each";
    }

    private static string Count(int number, string what) =>
        number == 1 ? $"1 {what}" : what == "crash" ? $"{number} crashes" : $"{number} {what}s";
}
