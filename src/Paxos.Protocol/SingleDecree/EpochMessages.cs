namespace Paxos.Protocol.SingleDecree;

/// <summary>A message between nodes while the voters of the decisions change. It concerns all instances at once.</summary>
internal abstract record EpochMessage : Message;

/// <summary>What an acceptor holds for one instance: the chosen value, or the last proposal that it accepted.</summary>
internal sealed record InstanceCopy(string Name, Proposal? Accepted, Value? Chosen)
{
    public override string ToString() => Chosen is { } chosen ? $"{Name}: chosen {chosen}" : $"{Name}: accepted {Accepted}";
}

/// <summary>A new voter asks a node never to vote below this epoch again, and to send a page of its instances.</summary>
/// <param name="After">The previous page ended at this number. 0: the first page.</param>
/// <param name="IsPreceded">
/// True if the sender knows a node that has opened the previous epoch. If it is false, a node that has not opened the previous epoch must
/// not make the promise. Otherwise, no node might be left to open that epoch.
/// </param>
internal sealed record Copy(uint Epoch, ulong After, bool IsPreceded) : EpochMessage
{
    /// <summary>The <see cref="Configuration.HasStore"/> of the epoch.</summary>
    internal bool HasStore { get; init; }

    /// <summary>True if the sender is old, and would ignore <see cref="Copies.StoredThrough"/> in an epoch without a store.</summary>
    internal bool IgnoresStore { get; init; }

    public override string ToString() => $"Copy(epoch {Epoch}, after {After}{(IsPreceded ? ", preceded" : "")})";
}

/// <summary>Answers a <see cref="Copy"/> with a page. The sender does not vote in earlier epochs any more.</summary>
/// <param name="Source">The sender. Only the incarnation that voted counts.</param>
/// <param name="Opened">The last configuration that the sender had opened, or null.</param>
/// <param name="Next">The next page begins after this number.</param>
internal sealed record Copies(
    uint Epoch, Member Source, Configuration? Opened, ulong After, ulong Next, bool IsLast, EquatableArray<InstanceCopy> Items) : EpochMessage
{
    /// <summary>Besides the items, the receiver must copy the sender's store up to this position.</summary>
    internal ulong StoredThrough { get; init; }

    public override string ToString()
    {
        var opened = Opened is null ? "never open" : $"open in {Opened.VoterEpoch}";
        return $"Copies(epoch {Epoch}, {opened}, after {After}{(Items.Count > 0 ? $", {string.Join(", ", Items)}" : "")}{(IsLast ? "" : $", next {Next}")})";
    }
}

/// <summary>The host must read this page, and then call <see cref="Epochs.OnPage"/>.</summary>
internal sealed record PageWanted(NodeId To, uint Epoch, Configuration? Opened, ulong After) : Effect.Told;

/// <summary>The host must pass these to the acceptors. When they are durable, it must call <see cref="Epochs.OnTaken"/>.</summary>
internal sealed record CopiesArrived(uint Epoch, Member Source, ulong After, EquatableArray<InstanceCopy> Items) : Effect.Told
{
    /// <inheritdoc cref="Copies.StoredThrough"/>
    internal ulong StoredThrough { get; init; }

    /// <summary>Tells this page from one that arrived before <see cref="Epochs"/> restarted, and that covers less.</summary>
    internal PageExtent Extent { get; init; }
}

/// <summary>Where a page ends, and which epoch its source had opened.</summary>
internal readonly record struct PageExtent(uint OpenEpoch, ulong Next, bool IsLast);

internal sealed record EpochIsOpen(uint Epoch) : Effect.Told;
