using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The state of a node with an acceptor, a learner and <see cref="Protocol.SingleDecree.Epochs"/>.</summary>
internal sealed record StoreNode(Member Self, PromiseBlocks? Blocks = null)
{
    /// <inheritdoc cref="StoreLearner.ComparesNames"/>
    public bool ComparesNames { get; init; }

    /// <summary>The acceptor in canonical form. Null: it is empty.</summary>
    public Value? Instances { get; init; }

    public EquatableArray<Event> Journal { get; init; }

    /// <summary>The number of events before the acceptor's last complete checkpoint.</summary>
    public int Deletable { get; init; }

    public StoreContents Store { get; init; } = StoreContents.Empty;

    /// <summary>The store without the commits that wait for a mark.</summary>
    public StoreContents Synced { get; init; } = StoreContents.Empty;

    /// <summary>The last mark in the learner's journal.</summary>
    public ulong DurableMark { get; init; }

    /// <summary>The last mark that the learner has reported.</summary>
    public ulong Marked { get; init; }

    /// <summary>The ranges of that report.</summary>
    public RetiredRanges MarkedRanges { get; init; }

    /// <summary>The first epoch for which the node has sent <see cref="RangeStored"/> as a voter, or 0.</summary>
    public uint StoredRangeIn { get; init; }

    /// <summary>The learner's outbox. If it is not empty, it begins with a mark that is not durable yet.</summary>
    public EquatableArray<Effect> Held { get; init; }

    /// <summary>The pages for which the learner fetches rows.</summary>
    public EquatableArray<CopiesArrived> Awaited { get; init; }

    /// <inheritdoc cref="StoreLearner.RangeCursors"/>
    public EquatableArray<Cursor> RangeCursors { get; init; }

    /// <summary>In canonical form. Null: the role has not started.</summary>
    public Value? Epochs { get; init; }

    public EquatableArray<Event> EpochJournal { get; init; }

    /// <summary>The pages that a retry gives to the acceptor again.</summary>
    public EquatableArray<CopiesArrived> Taking { get; init; }

    public uint VotingEpoch { get; init; }

    /// <summary>True if the node has refused to start.</summary>
    public bool HasStopped { get; init; }
}

/// <summary>The inputs of a node that have no arguments.</summary>
internal enum StoreAction
{
    WriteMark,
    Sweep,
    Checkpoint,
    DeleteEvent,
    MoveOrRetry,
    RestartAcceptor,
    RestartLearner,
    RestartEpochs,
    RestartWithoutUnmarkedRows,
    RestartWithoutRows,
}

/// <summary>A message for the acceptor of one name.</summary>
internal sealed record ForName(string Name, Message Message)
{
    public override string ToString() => $"{Name}: {Message}";
}

/// <summary>The row of this name loses its value, if a mark covers it.</summary>
internal sealed record Rot(string Name)
{
    public override string ToString() => $"the row of {Name} rots";
}

/// <summary>The sweep deletes the row of this name, if a marked range covers it.</summary>
internal sealed record Erase(string Name)
{
    public override string ToString() => $"deletes the row of {Name}";
}

/// <param name="Input">
/// A message, an effect of another role, a <see cref="StoreAction"/>, a <see cref="ForName"/>, or a heartbeat as a <see cref="Cursor"/>.
/// </param>
internal sealed record StoreLetter(NodeId From, NodeId To, object Input)
{
    public override string ToString() => $"{(From == To ? "" : $"{From} -> ")}{To}: " + Input switch
    {
        PageWanted m => $"reads the page for {m.To} after {m.After}",
        InstancesRead m => $"has read {m.Items} and position {m.StoredThrough}",
        CopiesArrived m => $"takes {m.Items} from {m.Source.Id}",
        InstancesTaken m => $"awaits position {m.Page.StoredThrough} of {m.Page.Source.Id}",
        RowsTaken m => $"has taken {m.Page.Items} and position {m.Page.StoredThrough} from {m.Page.Source.Id}",
        Cursor m => $"heartbeat with position {m.Position}",
        _ => Input,
    };
}
