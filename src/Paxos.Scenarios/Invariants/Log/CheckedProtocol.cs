using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// What the exhaustive check must know about a log protocol: which facts its messages and events stand for, the invariants that only this
/// protocol has, and the messages that the check need not deliver.
/// </summary>
/// <remarks>
/// The invariants of the log follow from the facts. So <see cref="Sent"/> and <see cref="Durable"/> must report every entry that is
/// proposed or accepted. The other methods only make the check faster. A method that is not overridden is always safe.
/// </remarks>
internal abstract class CheckedProtocol
{
    /// <summary>A message leaves a role, for another node or for another role of the same node.</summary>
    public abstract void Sent(ICheckedNode node, Message message);

    /// <summary>An event is in the journal of a role.</summary>
    public abstract void Durable(ICheckedNode node, Event @event);

    /// <summary>False: a message may contain several entries, as in production. True: the check must limit it to one.</summary>
    public virtual bool NeedsPages => false;

    /// <summary>False: the check can neither take snapshots nor change the members.</summary>
    public virtual bool KnowsSnapshots => true;

    /// <summary>
    /// True: the nodes do not know of a leader that it works, so each of them may vote and stand for leader at any time. A leader that stands
    /// has stepped down before, because it heard no quorum.
    /// </summary>
    public virtual bool IgnoresLeaders => false;

    /// <summary>
    /// Returns true if the message only says that the receiver's own message was refused. Such messages save time, and are never delivered.
    /// </summary>
    /// <param name="cause">The message that the node has received. Null: it acts on its own.</param>
    public virtual bool IsRefusal(Message message, Message? cause) => false;

    /// <summary>Returns true if the check may lose this message to another node, because it tells the receiver nothing new.</summary>
    /// <param name="willVote">True if the receiver votes in the last configuration of the check.</param>
    public virtual bool IsNeedless(Message message, bool willVote) => false;

    /// <summary>
    /// Returns true if the message may arrive late even if the node sends it to itself. This is only asked if the check has slow nodes.
    /// </summary>
    public virtual bool MayBeLate(Message message) => true;

    /// <summary>
    /// Returns true if the message can never have an effect on its receiver, whatever happens next. Then the network forgets it.
    /// </summary>
    public virtual bool IsDead(ICheckedLetter letter) => false;
}

/// <summary>
/// What the invariants of one protocol must remember about a node. A crash changes nothing here. Two values are equal if their texts are.
/// </summary>
internal abstract record CheckedHistory;

/// <summary>A node of the exhaustive check during a move. It takes the facts that the protocol reports.</summary>
internal interface ICheckedNode
{
    NodeId Id { get; }

    /// <summary>True if the node was told to stand for leader in this move.</summary>
    bool Stands { get; }

    /// <summary>Null: nothing was remembered yet.</summary>
    CheckedHistory? History { get; set; }

    /// <summary>The node uses a ballot that must be new.</summary>
    void Issued(Ballot ballot);

    /// <summary>The node proposes an entry.</summary>
    void Proposed(ulong slot, Ballot ballot, Entry entry);

    /// <summary>The journal of the node has an entry. It is chosen when the journals of a quorum have it at the same ballot.</summary>
    void Accepted(ulong slot, Ballot ballot, Entry entry);

    void Break(Invariant invariant, string what);
}

/// <summary>A message of the exhaustive check that may still arrive, and its receiver.</summary>
internal interface ICheckedLetter
{
    Message Message { get; }

    /// <summary>The message would not change the receiver now.</summary>
    bool IsIgnored { get; }

    /// <summary>The message would not change the receiver if it restarted from its journal.</summary>
    bool IsIgnoredAfterCrash { get; }

    /// <summary>The ballot of the receiver, as in <see cref="ILeadingRole.Ballot"/>. Null: the receiver never stands for leader.</summary>
    Ballot? Ballot { get; }

    /// <summary>The receiver has proposed the next configuration.</summary>
    bool HasProposedChange { get; }

    /// <summary>Each message holds only one entry, so an answer may have several pages.</summary>
    bool HasPages { get; }

    /// <summary>Messages between the roles of a node may be late.</summary>
    bool IsSelfSlow { get; }
}
