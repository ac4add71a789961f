namespace Paxos.Verification.ModelChecking;

/// <summary>
/// The bounds of an exhaustive check of the log. The check visits every state within them. Nodes a, b and c vote. If the configuration
/// changes, there is also a node d. Everything that a leader proposes after the last slot is lost.
/// </summary>
internal sealed record LogCheckOptions
{
    /// <summary>The protocol that keeps the log: its name in the simulator and in scenario files.</summary>
    public string Protocol { get; init; } = "paxos";

    /// <summary>The number of nodes that stand for leader, beginning with a. 1 to 3.</summary>
    public int Proposers { get; init; } = 2;

    /// <summary>How often each of these nodes stands for leader. Crashes do not reset the count. 1 or more.</summary>
    public int Ballots { get; init; } = 1;

    /// <summary>The number of slots in the log. The no-op of a new leader takes the first free slot.</summary>
    public int Slots { get; init; } = 2;

    /// <summary>
    /// The number of commands that each leader is asked to propose, as soon as it accepts commands. Each command takes one slot.
    /// </summary>
    public int Commands { get; init; } = 1;

    /// <summary>The number of slots that a leader may have in progress at the same time.</summary>
    public int Window { get; init; } = 2;

    /// <summary>The number of crashes in one run. Any node may crash at any point, and restarts at once.</summary>
    public int Crashes { get; init; } = 1;

    /// <summary>How often each node writes a snapshot. It may also trim its log each time.</summary>
    public int Snapshots { get; init; }

    /// <summary>
    /// 1: when node a leads, a client asks it to change the voters to a, b and d. Node a proposes its commands after this change.
    /// </summary>
    public int Reconfigurations { get; init; }

    /// <summary>1: a promise is sent in pages of one entry.</summary>
    public int Pages { get; init; }

    /// <summary>1: messages between a node's own proposer and acceptor may be late, like all others. 0: they arrive at once.</summary>
    public int SlowSelf { get; init; }

    /// <summary>True: each leader writes the log rules, as on a node. The log must switch to them before its first command.</summary>
    internal bool HasFirstRules { get; init; }

    /// <summary>
    /// 1: when the last slot is applied, node c begins a read, vouches for it, and asks every node that may lead. If the configuration
    /// changes, c is the voter that is removed, and the other nodes stand only for the last slot. 2: the same, with
    /// <see cref="Paxos.Protocol.Log.LogOptions.HasShortReads"/>.
    /// </summary>
    internal int Reads { get; init; }

    /// <summary>True: each follower votes with "can wait", so the leader holds its Chosen back.</summary>
    internal bool HasIdleFollowers { get; init; }

    /// <summary>The check gives up after this many states.</summary>
    public int MaxStates { get; init; } = 10_000_000;

    /// <summary>Returns the bounds of <c>check --protocol</c>. The leaders only write their first entries, and no commands.</summary>
    public static LogCheckOptions For(string protocol) => new() { Protocol = protocol, Commands = 0 };

    /// <exception cref="ArgumentException">A number is out of range. The message says which.</exception>
    public void Validate()
    {
        InRange(Proposers, 1, 3, "proposers");
        InRange(Ballots, 1, 5, "ballots");
        InRange(Slots, 1, 9, "slots");
        InRange(Commands, 0, 9, "commands");
        InRange(Window, 1, 9, "slots under way");
        InRange(Crashes, 0, 9, "crashes");
        InRange(Snapshots, 0, 9, "snapshots");
        InRange(Reconfigurations, 0, 1, "changes of the configuration");
        InRange(Pages, 0, 1, "for Pages");
        InRange(SlowSelf, 0, 1, "for SlowSelf");
        InRange(MaxStates, 1, 500_000_000, "states at most");
    }

    private static void InRange(int number, int least, int most, string what)
    {
        if (number < least || number > most)
            throw new ArgumentException($"The exhaustive check of the log takes {least} to {most} {what}, not {number}.");
    }
}
