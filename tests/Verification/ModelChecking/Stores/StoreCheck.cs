using System.Globalization;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.ModelChecking;

/// <summary>The bounds of an exhaustive check of the store of decisions. Each limit counts the events of one run on all nodes.</summary>
internal sealed record StoreCheckOptions
{
    /// <summary>1: the hand-over on one node (<see cref="HandOverSearch"/>). 2 or 3: copies (<see cref="CopySearch"/>).</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>1: the voters change. 0: the stores only replicate each other.</summary>
    public int Changes { get; init; } = 1;

    /// <summary>1: each node copies only from the one before it, and only the last one restarts.</summary>
    public int Relays { get; init; }

    /// <summary>The restarts of one role or of a whole node.</summary>
    public int Crashes { get; init; }

    /// <summary>Only for one node.</summary>
    public int Sweeps { get; init; }

    /// <summary>Only for one node.</summary>
    public int Checkpoints { get; init; }

    /// <summary>How often a learner gets a chosen value directly, and not from another store. One node has no such limit.</summary>
    public int Learns { get; init; }

    /// <summary>1: as on a node, a heartbeat makes a learner ask for names first.</summary>
    public int Names { get; init; }

    /// <summary>How often a marked row loses its value. Only a chosen value that arrives later can fill the hole.</summary>
    public int Rots { get; init; }

    /// <summary>How often a node is asked to retire the name x. Once it has marked the range, it may delete the row at any time.</summary>
    public int Retires { get; init; }

    /// <summary>The number of rounds that one stored promise covers. It is a power of two, or 0 to store each promise.</summary>
    public int Block { get; init; }

    /// <summary>The names whose promises are written after each start, before the blocks begin.</summary>
    public int ExactNames { get; init; }

    public int Heartbeats { get; init; }

    /// <summary>The messages or marks that are put aside for any length of time, one after the other.</summary>
    public int Delays { get; init; }

    /// <summary>The check gives up after this many states.</summary>
    public int MaxStates { get; init; } = 10_000_000;

    public PromiseBlocks? Blocks() => Block == 0 ? null : new((ulong)Block, ExactNames);
}

/// <param name="Goals">The number of states in which the hand-over or the copy is complete. 0: the check proves nothing.</param>
internal sealed record StoreCheckResult(
    StoreCheckOptions Options, int States, int Depth, int Goals, TimeSpan Elapsed, bool IsComplete, LogViolation? Violation)
{
    public override string ToString() => CheckResult.Describe(
        Options,
        string.Create(CultureInfo.InvariantCulture, $"{States:N0} states, {Goals:N0} goals, depth {Depth}, {Elapsed.TotalSeconds:F1} s"),
        Violation,
        IsComplete,
        Options.MaxStates);
}

/// <summary>Visits every state that the production classes of the store of decisions can reach within a bound.</summary>
internal static class StoreCheck
{
    public static StoreCheckResult Run(StoreCheckOptions options, IProgress<CheckProgress>? progress = null) => options.Nodes switch
    {
        1 => new HandOverSearch(options, progress).Run(),
        2 or 3 => new CopySearch(options, progress).Run(),
        _ => throw new ArgumentException($"The exhaustive check of the store takes 1 to 3 nodes, not {options.Nodes}.", nameof(options)),
    };
}
