namespace Paxos.Protocol.Membership;

/// <param name="Journal">The number of events that the other node had durably written.</param>
internal readonly record struct Heard(Incarnation Incarnation, ulong Journal, ulong Process = 0);

/// <summary>
/// Tells another node who the sender is and what it knows about the members. The receiver handles it even if it was meant for another
/// incarnation, because the sender may not know the current one.
/// </summary>
/// <param name="IsOpen">True if the sender knows that all members durably hold this genesis.</param>
/// <param name="Journal">The number of events that the sender has ever durably written, or 0 if it does not count them.</param>
/// <param name="Heard">What the sender has heard from the receiver.</param>
/// <param name="Current">The newest configuration that the sender knows, if it is not the genesis.</param>
/// <param name="Began">The number of events in the journal when the process started.</param>
internal sealed record Hello(
    Configuration? Genesis, bool IsOpen, ulong Journal, Heard? Heard, Configuration? Current = null, ulong Process = 0, ulong Began = 0) : Message
{
    /// <summary>The newest <see cref="Log.LogRules"/> that the sender supports, or 0.</summary>
    public ulong Rules { get; init; }

    /// <summary>True if the sender asks self-healing to make it a member.</summary>
    public bool IsApplicant { get; init; }

    /// <summary>The incarnations that the sender was ordered to found the cluster with. Null: it has no order.</summary>
    public Configuration? Order { get; init; }

    /// <summary>The newest configuration that names the sender, or null.</summary>
    public Configuration? Newest => Current ?? Genesis;
}

/// <summary>The first event of a new node. From then on, a journal without this event does not belong to the data directory.</summary>
internal sealed record Born(Identity Identity) : Event;

/// <summary>This node has adopted this genesis. It never adopts another one.</summary>
internal sealed record GenesisAgreed(Configuration Genesis) : Event;

/// <summary>All members hold this node's genesis, so the node may take part.</summary>
internal sealed record Opened : Event;

/// <summary>The newest configuration that the node knows. It only helps the node to find the other members after a restart.</summary>
internal sealed record ConfigurationKnown(Configuration Configuration) : Event;
