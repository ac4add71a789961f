namespace Paxos.Protocol.SingleDecree;

// The two messages are EpochMessages, because a removed voter must still serve its rows.

/// <summary>Asks a learner for the rows of its store after a position.</summary>
internal sealed record FetchRows(ulong After) : EpochMessage
{
    /// <summary>How many more pages than one the sender asks for.</summary>
    public int MorePages { get; init; }

    /// <summary>The sender has the store's ranges up to this position, and up to <see cref="After"/>.</summary>
    public ulong RangesAfter { get; init; }

    /// <summary>True if the sender probably has the rows, so that <see cref="Rows.Names"/> may answer.</summary>
    public bool WantsNames { get; init; }

    public override string ToString() => $"FetchRows(after {After}{(WantsNames ? ", names" : "")})";
}

/// <summary>Answers a <see cref="FetchRows"/> with consecutive rows. A durable mark covers all of <paramref name="State"/>.</summary>
/// <param name="State">Has only the ranges after <paramref name="After"/> and <see cref="RangesAfter"/>.</param>
internal sealed record Rows(Member Source, ulong After, EquatableArray<ChosenRow> Items, StoreState State) : EpochMessage
{
    /// <summary>The number of positions in the page that have no item, because of the ranges in the state.</summary>
    public ulong Skipped { get; init; }

    /// <summary>The names of consecutive rows. A page with names has no items, and skips no position.</summary>
    public EquatableArray<RowName> Names { get; init; }

    /// <summary>The last position of the page.</summary>
    public ulong End => After + (ulong)Items.Count + Skipped + (ulong)Names.Count;

    /// <summary>The receiver must have the ranges up to this position already.</summary>
    public ulong RangesAfter { get; init; }

    /// <inheritdoc cref="RangePart.Through"/>
    public ulong RangesThrough { get; init; }

    /// <summary>True if further ranges did not fit. The page then has no rows, and moves no cursor.</summary>
    public bool HasMoreRanges { get; init; }

    public Burst Burst { get; init; }

    public override string ToString() => $"Rows(after {After} of {State.Head}, {(Names.Count > 0 ? $"names {Names}" : Items)})";
}

/// <summary>The learner's mark: the store has all rows up to this position. A store that ends earlier has lost rows.</summary>
internal sealed record StoreMarked(ulong Through) : Event
{
    public override string ToString() => $"StoreMarked({Through})";
}

/// <summary>An event of the <see cref="Acceptor"/> of one name.</summary>
internal sealed record InstanceChanged(string Name, Event Change) : Event
{
    public override string ToString() => $"{Name}: {Change}";
}

/// <summary>The acceptor has promised this ballot for all names.</summary>
internal sealed record FloorRaised(Ballot Floor) : Event
{
    public override string ToString() => $"FloorRaised({Floor})";
}

/// <summary>
/// A mark is durable. The host must let <see cref="IKnownValues.IsMarked"/> see it, and then call <see cref="OpenInstances.OnMarked"/>.
/// </summary>
/// <param name="Items">Some of the rows that the mark covers. The acceptor finds the others by itself.</param>
/// <param name="Retired">All ranges that the mark covers. From now on, the host may delete their rows.</param>
internal sealed record RowsMarked(ulong Through, EquatableArray<ChosenRow> Items, RetiredRanges Retired = default) : Effect.Told;

/// <summary>The store ends before the last mark, so the node must not vote.</summary>
internal sealed record RowsLost(ulong Head, ulong Marked) : Effect.Told;

/// <summary>The host must pass this value to <see cref="StoreLearner.Learn"/>. It may collect values first.</summary>
internal sealed record HandedOver(ChosenRow Row) : Effect.Told;

/// <summary>No proposer has finished this instance. The host must propose the accepted value as an ordinary call.</summary>
internal sealed record Abandoned(string Name, Value Value) : Effect.Told;

/// <summary>The host must pass this page of open instances to <see cref="Epochs.OnPage"/>.</summary>
internal sealed record InstancesRead(PageWanted Page, ulong Next, bool IsLast, EquatableArray<InstanceCopy> Items, ulong StoredThrough)
    : Effect.Told;

/// <summary>The instances of the page are durable. The host must call <see cref="StoreLearner.Await"/>.</summary>
internal sealed record InstancesTaken(CopiesArrived Page) : Effect.Told;

/// <summary>The rows that the page refers to are durable and marked too. The host must call <see cref="Epochs.OnTaken"/>.</summary>
internal sealed record RowsTaken(CopiesArrived Page) : Effect.Told;
