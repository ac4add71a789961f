using System.Collections.Immutable;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>A protocol that keeps a replicated log, such as Multi-Paxos.</summary>
internal interface ILogProtocol
{
    /// <summary>The roles of a node. Each can restart alone.</summary>
    ImmutableArray<Role> Roles(bool votes);

    /// <summary>The role that takes part in elections. It is an <see cref="ILeadingRole"/>.</summary>
    Role Leading { get; }

    /// <summary>The role whose journal has the log.</summary>
    Role Storing { get; }

    IJournaledRole Create(Role role, NodeId self, Configuration first, LogOptions options);

    Learner CreateLearner(NodeId self, Configuration first, ILogConsumer consumer, LogOptions options, bool votes);

    /// <summary>Returns the role that takes the message, or null if it is for the node's clients.</summary>
    /// <param name="isOwn">True if another role of the same node sent it.</param>
    Role? ReceiverOf(Message message, bool isOwn, bool votes);

    /// <summary>
    /// Returns true if the receiver counts the message as a vote. The host drops it unless the sender has the incarnation of that member,
    /// because an empty node must not pass for a lost voter.
    /// </summary>
    bool IsVote(Message message);

    /// <summary>Returns true if the message makes the receiver stand for leader at once.</summary>
    bool StartsElection(Message message);

    /// <summary>Returns the slot and the entry that the message asks a voter to store, or null.</summary>
    (ulong Slot, Entry Entry)? ProposalIn(Message message);

    /// <summary>Returns the slot up to which the sender holds the log, if the message says it.</summary>
    ulong? HeldThrough(Message message);

    /// <summary>Returns the slot up to which the message says that entries are chosen, or null.</summary>
    ulong? ChosenIn(Message message);

    ulong? SlotOf(Event @event);

    /// <summary>Returns the size of the entries that the message asks the <see cref="Storing"/> role to store.</summary>
    long EntryBytesIn(Message message) => ProposalIn(message)?.Entry.Size ?? 0;

    /// <summary>Returns the size of the entry that the event stores, or 0.</summary>
    int EntryBytesOf(Event @event) => 0;

    /// <summary>
    /// Returns the slot up to which this event trims the log. The event replaces all earlier events, except those with entries of later
    /// slots.
    /// </summary>
    ulong? TrimmedThrough(Event @event);

    /// <summary>Returns true if the event shows that the log has, or had, an entry.</summary>
    bool HasEntry(Event @event) => SlotOf(@event) is not null || TrimmedThrough(@event) > 0;

    /// <summary>
    /// Returns the first events of the <see cref="Storing"/> role in a new cluster that begins with the state of an old one.
    /// </summary>
    /// <param name="slot">A snapshot has the state after this slot. 0: there is no snapshot.</param>
    /// <param name="at">The highest ballot of the batches up to that slot.</param>
    /// <param name="first">The configuration with which the new cluster was formed.</param>
    /// <param name="entries">The entries of the next slots. They are chosen, and their ballots never decrease.</param>
    IEnumerable<Event> Begin(ulong slot, Ballot at, Configuration first, IEnumerable<StoredEntry> entries);
}

/// <summary>An entry in the journal of one node.</summary>
/// <param name="Ballot">The ballot at which it was accepted, or None if it was only learned. With Raft, it has no node.</param>
internal readonly record struct StoredEntry(ulong Slot, Ballot Ballot, Entry Entry);

/// <summary>What the journal of one node says about a log, for a node that is not running.</summary>
internal interface IStoredLog
{
    /// <summary>Only snapshots have the slots up to this one.</summary>
    ulong TrimmedThrough { get; }

    /// <summary>
    /// The entries up to this slot certainly belong together. A later one may not have been chosen, although the entry after it was.
    /// </summary>
    ulong CertainThrough { get; }

    /// <summary>Returns the entries that follow a snapshot of this slot, without a gap.</summary>
    /// <param name="at">The highest ballot of the batches in the snapshot.</param>
    IEnumerable<StoredEntry> After(ulong slot, Ballot at);

    /// <summary>Returns the last slot with an entry that a gap separates from this slot, or 0.</summary>
    ulong Detached(ulong slot);
}

internal interface ILogRole
{
    /// <param name="from">The sender. If it is this node, another of its roles sent the message.</param>
    void On(NodeId from, Message message, Now now, Effects effects);

    void OnTimer(Timer timer, Now now, Effects effects);

    /// <summary>For scenarios and the exhaustive check.</summary>
    void Write(CanonicalWriter writer);

    void Read(ref CanonicalReader reader);
}

/// <summary>A role that gets its events back after a restart.</summary>
internal interface IJournaledRole : ILogRole
{
    /// <summary>A repeated event changes nothing.</summary>
    void Recover(Event @event);

    /// <summary>Called once, after the whole journal was read.</summary>
    void Start(Now now, Effects effects);

    /// <summary>
    /// Returns one event that replaces all earlier ones except entries. Null: the role has no such event before its first trimming.
    /// </summary>
    Event? Checkpoint();
}

/// <summary>
/// The role that leads the log or follows a leader. It takes the requests of clients on every node, and answers those that it refuses.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>When <see cref="Leader"/> changes, the role sends <see cref="LeaderIs"/> to its own node.</item>
/// <item>A new leader first gets a no-op chosen, and asks the local learner for <see cref="Applied"/>. Then it creates a
/// <see cref="LeaderService"/>, starts the <see cref="LogClock"/> and accepts commands.</item>
/// <item>It gives every <see cref="Due"/> and <see cref="Connectivity"/> to the <see cref="LogClock"/>.</item>
/// <item>Before it proposes, it calls <see cref="CommandQueue.RefuseOverdue"/>.</item>
/// </list>
/// </remarks>
internal interface ILeadingRole : IJournaledRole
{
    void On(Connectivity view, Now now, Effects effects);

    /// <summary>
    /// The role stops, for example because its disk has failed. Its process may go on, so a leader tells the others not to wait for it. The
    /// effects are only messages that wait for no write.
    /// </summary>
    void OnStopped(Effects effects) { }

    /// <summary>The leader, or default. This node is the leader only if it accepts commands.</summary>
    NodeId Leader { get; }

    /// <summary>The ballot of this node while it stands or leads. Otherwise the highest known one.</summary>
    Ballot Ballot { get; }

    Configuration Configuration { get; }

    /// <summary>
    /// Returns the member of this name. The host sends the role's messages only to that incarnation, because a replacement does not know
    /// the promises of the lost node.
    /// </summary>
    Member? Find(NodeId node);

    /// <summary>True if this node stands for leader, but does not accept commands yet.</summary>
    bool IsStanding { get; }

    /// <summary>How close this node is to leading, as a word for the log file.</summary>
    string Stage { get; }

    long QueuedBytes { get; }

    /// <summary>Sets the limits of the next batches.</summary>
    void Limit(BatchLimits limits) { }

    /// <summary>Stops the log's time while the host lets no commands through, because clients cannot renew their sessions then.</summary>
    void HoldTime(bool holds, Now now, Effects effects) { }

    /// <summary>The last slot that this node has proposed as the leader, or 0.</summary>
    ulong ProposedThrough { get; }

    /// <summary>The last slot that this node, as the leader, knows to be chosen, or 0.</summary>
    ulong ChosenThrough { get; }
}

/// <summary>Applies the chosen entries of a log. It gets every entry once, in order.</summary>
internal interface ILogConsumer
{
    void Apply(ulong slot, Entry entry, Effects effects);

    /// <summary>
    /// The highest time of all batches so far, in milliseconds. A batch does not count if an earlier slot holds a batch with a higher
    /// ballot.
    /// </summary>
    ulong TimeMs { get; }

    /// <summary>The highest ballot of all batches so far.</summary>
    Ballot Ballot => Ballot.None;

    /// <summary>The next deadline in the log's time, in milliseconds.</summary>
    ulong DueMs { get; }

    /// <summary>
    /// True while the state machine or an app's session waits for a deadline, however far. Idempotency keys and the sessions of nodes do
    /// not count, because nobody waits for their end.
    /// </summary>
    bool HasUserDeadline => false;

    ulong Rules => 0;

    /// <summary>The settings in force. Null: the consumer has none.</summary>
    ReplicatedSettings? Settings => null;

    /// <summary>The version of the state machine that is in force.</summary>
    int Version => 0;
}
