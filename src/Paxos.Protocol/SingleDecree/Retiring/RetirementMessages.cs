namespace Paxos.Protocol.SingleDecree;

/// <summary>Answers every request for a name in this range. It is no vote, so one such answer ends a call, in any epoch.</summary>
internal sealed record Retired(RetiredRange Range) : DecisionMessage
{
    public override string ToString() => $"Retired({Range})";
}

/// <summary>Asks a member to store a range.</summary>
/// <param name="Id">Random, so that a late answer matches no other request.</param>
internal sealed record StoreRange(ulong Id, RetiredRange Range) : EpochMessage
{
    public override string ToString() => $"StoreRange({Range})";
}

/// <summary>A durable mark covers the range.</summary>
/// <param name="VotingEpoch">The epoch in which the sender has voted after it had the mark, or 0.</param>
internal sealed record RangeStored(ulong Id, uint VotingEpoch) : EpochMessage
{
    public override string ToString() => $"RangeStored(epoch {VotingEpoch})";
}

/// <summary>The host must send <see cref="RangeStored"/>, with the epoch in which the node votes at that moment.</summary>
internal sealed record RangeMarked(NodeId Asker, ulong Id) : Effect.Told;

/// <summary>The proposer has ended. A value that it has proposed may have been chosen before.</summary>
internal sealed record NameRetired(RetiredRange Range) : Effect.Told;
