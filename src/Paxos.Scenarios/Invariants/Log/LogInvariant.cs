namespace Paxos.Scenarios.Invariants;

/// <summary>The invariants of a replicated log. They must hold in every state that a run can reach.</summary>
internal enum LogInvariant
{
    /// <summary>No two learners learn different entries for one slot, and no node says that a different entry is chosen.</summary>
    Agreement,

    /// <summary>Every chosen entry was asked for, or is a no-op.</summary>
    Validity,

    /// <summary>An acceptor that has promised ballot b never accepts a lower ballot, even after a crash.</summary>
    Promise,

    /// <summary>No two different entries are ever accepted at the same (slot, ballot).</summary>
    OneValueABallot,

    /// <summary>After a quorum has accepted (slot, b, v), every Accept for this slot at a ballot above b contains v.</summary>
    ChosenStaysChosen,

    /// <summary>A proposer that restarts never issues a ballot that it issued before.</summary>
    BallotsAreNotReused,

    /// <summary>A term of Raft has at most one leader, and no server votes for two candidates in it.</summary>
    ElectionSafety,

    /// <summary>A leader of Raft never overwrites or deletes entries in its own log.</summary>
    LeaderAppendOnly,

    /// <summary>If two logs of Raft have an entry with the same slot and term, they are equal up to this slot.</summary>
    LogMatching,

    /// <summary>An entry that was committed in a term of Raft is in the log of every leader of a later term.</summary>
    LeaderCompleteness,

    /// <summary>
    /// Each learner applies slots 1, 2, 3, ... without gaps or repetitions. The state after slot n is the same on every node.
    /// </summary>
    Prefix,

    /// <summary>If a node says that an entry is chosen, a quorum of journals holds it.</summary>
    AcknowledgedIsDurable,

    /// <summary>
    /// A confirmed read sees everything that was learned before the read began. The history of each register is linearizable.
    /// </summary>
    Linearizable,

    /// <summary>A refused command is never proposed, and no copy of a command is proposed twice.</summary>
    RefusedIsNotProposed,

    /// <summary>
    /// No command reaches the machine twice. A command that was reported as done was done for that very call, and a command that was
    /// reported as not applied was not applied.
    /// </summary>
    ExactlyOnce,

    /// <summary>No session and no register expires too early, measured by a clock that no node can read.</summary>
    NothingEndsEarly,

    /// <summary>Between two batches the log's time advances no more than real time, and not at all while there is no quorum.</summary>
    TimeIsNotAhead,

    /// <summary>No two owners rely on the same lease at the same time, and each new holder has a higher fencing token.</summary>
    OneHolder,

    /// <summary>A client never sees an older state than before, also if it takes its session to another server.</summary>
    NeverBackInTime,

    /// <summary>A client gets the replies in the order of its requests.</summary>
    RepliesInOrder,

    /// <summary>A client that watches a node hears of a change before any reply shows it, and only once.</summary>
    EventsBeforeReplies,

    /// <summary>When a session has ended, nothing that belongs to it is left, and no server accepts it any more.</summary>
    NothingOutlivesItsSession,

    /// <summary>
    /// A node with an old copy of its disk refuses to take part if the others remember more. A node with its own disk does not refuse.
    /// </summary>
    RefusesRightly,

    /// <summary>After the last fault, every call is completed within a time limit, and every node learns the result.</summary>
    Progress,

    /// <summary>Self-healing never lowers the number of nodes that vote or are about to, and changes nothing while it is paused.</summary>
    KeepsVoters,

    /// <summary>Empty nodes never form a second cluster while a founder keeps its disk, or a member answers.</summary>
    OneCluster,
}

/// <param name="What">The nodes, slots, ballots and entries that broke the invariant.</param>
internal sealed record BrokenLogInvariant(LogInvariant Invariant, string What) : Breach(What)
{
    public override string ToString() => $"{Invariant} is broken: {What}";
}
