namespace Paxos.Protocol.Log;

// The messages that do not depend on the protocol that keeps the log. "Local" means on the same node.

/// <summary>Client to leader. Asks to get these commands chosen, in this order.</summary>
/// <param name="Id">For <see cref="Refused"/>.</param>
/// <param name="Commands">Each encoded by <see cref="Command.Encode"/>.</param>
public sealed record Submit(ulong Id, EquatableArray<Value> Commands) : Message
{
    public override string ToString() => $"Submit({string.Join(" + ", Commands.Select(Command.Describe))})";
}

/// <summary>Client to leader. Asks which slot a node must have applied to answer a read that begins now.</summary>
public sealed record ConfirmRead(ulong Id) : Message
{
    /// <summary>The ballot that the sender had promised after the read began, see <see cref="Vouch"/>. None: it does not say.</summary>
    internal Ballot Vouched { get; init; }

    internal bool IsVouched => Vouched != Ballot.None;

    public override string ToString() => $"ConfirmRead({Id}{(IsVouched ? $", vouched {Vouched}" : "")})";
}

/// <summary>
/// Client to local acceptor. Asks it to send the <see cref="ConfirmRead"/>, together with its promise. If this node and the leader are a
/// quorum, the leader then needs no other node's answer, and the read takes one round trip.
/// </summary>
internal sealed record Vouch(ulong Id, NodeId Leader) : Message
{
    public override string ToString() => $"Vouch({Id}, to {Leader})";
}

/// <summary>Proposer to local clients. Says how their reads get the fastest answer. Safety does not depend on it.</summary>
/// <param name="RoundTripMs">About how long a round of reads takes. 0: the voters are near.</param>
/// <param name="Vouches">True if reads are to take the way of a <see cref="Vouch"/>.</param>
internal sealed record ReadRoute(ulong RoundTripMs, bool Vouches) : Message
{
    public static readonly ReadRoute Near = new(0, Vouches: false);
}

/// <summary>Any node that has applied this slot may answer the read.</summary>
public sealed record ReadConfirmed(ulong Id, ulong Slot) : Message
{
    public override string ToString() => $"ReadConfirmed({Id}, {Slot})";
}

internal enum Refusal : byte
{
    NotLeader,

    /// <summary>The leader's queue is full, or the command has waited too long.</summary>
    Overloaded,

    /// <summary>The leader does not hear enough voters, or does not hear the target of a <see cref="Transfer"/>.</summary>
    NoQuorum,

    /// <summary>Another change is under way or came first, or the target of a <see cref="Transfer"/> has no vote.</summary>
    Conflict,

    /// <summary>Some nodes have not caught up, so the loss of one disk could lose acknowledged entries.</summary>
    Behind,

    /// <summary>The configuration is in force already, and a quorum of its voters holds the log up to it.</summary>
    Settled,
}

/// <summary>Answers a request that the sender has not proposed and never will.</summary>
/// <param name="Leader">The leader, if the sender knows one.</param>
/// <param name="Lacking">The nodes that have not caught up, for <see cref="Refusal.Behind"/>.</param>
internal sealed record Refused(ulong Id, Refusal Why, NodeId Leader, EquatableArray<NodeId> Lacking = default) : Message
{
    public override string ToString() =>
        $"Refused({Id}, {Why}{(Lacking.Count == 0 ? "" : $": {string.Join(", ", Lacking)}")}{(Leader == default ? "" : $", leader {Leader}")})";
}

/// <summary>Asks the leader to make this the next configuration, or whether the change to it is done.</summary>
internal sealed record Reconfigure(ulong Id, Configuration Next) : Message
{
    public override string ToString() => $"Reconfigure({Id}, {Next})";
}

/// <summary>Asks the leader to let this voter lead.</summary>
internal sealed record Transfer(ulong Id, NodeId To) : Message
{
    public override string ToString() => $"Transfer({To})";
}

/// <summary>To the local proposer. This node must not lead, because its replica has diverged or stopped.</summary>
internal sealed record Resign : Message
{
    public override string ToString() => "Resign";
}

/// <summary>To the local proposer. It ends a <see cref="Resign"/>, because the node has a replica again.</summary>
internal sealed record Reinstate : Message
{
    public override string ToString() => "Reinstate";
}

/// <summary>To the local clients. Default: there is no leader, or it is unreachable.</summary>
internal sealed record LeaderIs(NodeId Leader, Ballot Ballot) : Message
{
    public override string ToString() => $"LeaderIs({(Leader == default ? "nobody" : Leader)})";
}

/// <summary>Chosen entries without a gap, for the local learner or as the answer to a <see cref="Fetch"/>.</summary>
public sealed record Entries(ulong First, EquatableArray<Entry> Items) : Message
{
    public ulong Last => First + (ulong)Items.Count - 1;

    /// <summary>Its end is a slot.</summary>
    internal Burst Burst { get; init; }

    public override string ToString() => $"Entries({First}: {string.Join(", ", Items)})";
}

/// <summary>Learner to local acceptor. A durable snapshot contains everything up to this slot.</summary>
/// <param name="At">The highest ballot of the batches in the snapshot. None: the log has the slot.</param>
internal sealed record Trim(ulong Through, Ballot At = default) : Message
{
    public override string ToString() => $"Trim({Through})";
}

/// <summary>Proposer to local learner. Asks for <see cref="Applied"/> when this slot is applied.</summary>
internal sealed record WhenApplied(ulong Slot) : Message
{
    public override string ToString() => $"WhenApplied({Slot})";
}

/// <summary>Learner to local proposer, after <see cref="WhenApplied"/>.</summary>
/// <param name="TimeMs">The log's time after that slot, in milliseconds. A new leader continues from it.</param>
/// <param name="Rules">The <see cref="LogRules"/> after that slot.</param>
/// <param name="At">The highest ballot of all batches up to that slot.</param>
internal sealed record Applied(ulong Slot, ulong TimeMs, ulong Rules = 0, Ballot At = default) : Message
{
    /// <inheritdoc cref="ILogConsumer.Settings"/>
    internal ReplicatedSettings? Settings { get; init; }

    /// <inheritdoc cref="ILogConsumer.Version"/>
    internal int Version { get; init; }

    public override string ToString() => $"Applied({Slot}, {TimeMs})";
}

/// <summary>Learner to local proposer. The configuration is in force after this slot, which holds its entry.</summary>
internal sealed record InForce(Configuration Configuration, ulong Slot) : Message
{
    public override string ToString() => $"InForce({Configuration}, since {Slot})";
}

/// <summary>
/// Learner to local proposer. At this deadline, the leader must propose an entry, because only entries move the log's time.
/// </summary>
/// <param name="TimeMs">In the log's time, in milliseconds. <see cref="ulong.MaxValue"/>: there is no deadline.</param>
internal sealed record Due(ulong TimeMs) : Message
{
    /// <inheritdoc cref="ILogConsumer.HasUserDeadline"/>
    internal bool HasUserDeadline { get; init; }

    public override string ToString() => $"Due({TimeMs})";
}

/// <summary>Acceptor to local learner. The acceptor lacks chosen entries.</summary>
/// <param name="From">The first slot without its entry.</param>
/// <param name="Through">Everything up to this slot is chosen.</param>
/// <param name="At">The node that reported this.</param>
internal sealed record Missing(ulong From, ulong Through, NodeId At) : Message
{
    /// <summary>
    /// True if the proposer sends this in phase 1. Then <see cref="From"/> is the slot of its Prepare, and the log may be longer by now.
    /// </summary>
    internal bool IsOfCandidate { get; init; }

    public override string ToString() => $"Missing({From}-{Through}, at {At})";
}

/// <summary>Acceptor to local learner. The journal is read, with chosen entries up to this slot. Earlier requests may be lost.</summary>
internal sealed record LogIsRead(ulong Through) : Message
{
    public override string ToString() => $"LogIsRead({Through})";
}

/// <summary>Acceptor to local learner. A page of fetched entries is written, so the learner may ask for the next.</summary>
internal sealed record Kept : Message
{
    /// <summary>The last slot of the page.</summary>
    internal ulong Last { get; init; }

    internal Burst Burst { get; init; }

    public override string ToString() => "Kept";
}

/// <summary>Learner to acceptor. Asks for the chosen entries from this slot on.</summary>
public sealed record Fetch(ulong From) : Message
{
    /// <summary>How many more pages than one the sender asks for.</summary>
    internal int MorePages { get; init; }

    public override string ToString() => $"Fetch({From})";
}

/// <summary>Answers a <see cref="Fetch"/> of trimmed entries. The learner on the sender's node has a snapshot of them.</summary>
internal sealed record Trimmed(ulong Through) : Message
{
    public override string ToString() => $"Trimmed({Through})";
}

/// <summary>Learner to learner. Asks for a piece of a snapshot.</summary>
/// <param name="Slot">0: the newest snapshot.</param>
/// <param name="Offset">The number of bytes before the piece.</param>
public sealed record FetchSnapshot(ulong Slot, ulong Offset) : Message
{
    /// <inheritdoc cref="Fetch.MorePages"/>
    internal int MorePages { get; init; }

    public override string ToString() => $"FetchSnapshot({Slot}, {Offset})";
}

/// <summary>A piece of the snapshot of this slot. If it is newer than the requested one, the receiver begins again.</summary>
/// <param name="Total">The size of the whole snapshot in bytes.</param>
public sealed record SnapshotChunk(ulong Slot, ulong Offset, ulong Total, Value Bytes) : Message
{
    internal ulong End => Offset + (ulong)Bytes.Bytes.Length;

    /// <summary>Its end is an offset.</summary>
    internal Burst Burst { get; init; }

    public override string ToString() => $"SnapshotChunk({Slot}, {Offset}+{Bytes.Bytes.Length} of {Total})";
}

/// <summary>The receivers inside a node that are the same for every log protocol.</summary>
internal static class SharedMessages
{
    /// <summary>
    /// True if the node's learner takes the message. <see cref="Entries"/> of other nodes go to the role that stores the log, if there is
    /// one.
    /// </summary>
    public static bool IsForLearner(Message message) =>
        message is Missing or LogIsRead or Kept or Trimmed or FetchSnapshot or SnapshotChunk or WhenApplied;

    public static bool IsForClients(Message message) => message is Refused or ReadConfirmed or LeaderIs or ReadRoute;
}
