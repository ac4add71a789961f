using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

// "P" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version, 2014). "T" is Ongaro's thesis.

/// <summary>An entry with the term in which a leader appended it.</summary>
public readonly record struct Written(ulong Term, Entry Entry)
{
    public override string ToString() => $"{Entry} in term {Term}";
}

/// <summary>An answer with the current term of its sender. If that term is later, a candidate or leader steps down (P 5.1).</summary>
public abstract record Answer(ulong Term) : Message;

/// <summary>Asks whether the receiver would vote for the sender in this term, which has not begun (T 9.6).</summary>
/// <param name="LastSlot">The last slot of the sender's log.</param>
/// <param name="LastTerm">The term of the entry in that slot.</param>
public sealed record PreVote(ulong Term, ulong LastSlot, ulong LastTerm) : Message
{
    public override string ToString() => $"PreVote({Term}, log ends at {LastSlot} in term {LastTerm})";
}

/// <param name="Term">The requested term if the answer is yes. Otherwise the term of the sender.</param>
public sealed record PreVoted(ulong Term, bool IsGranted) : Message
{
    public override string ToString() => $"PreVoted({Term}, {(IsGranted ? "yes" : "no")})";
}

/// <summary>Candidate to voters (P 5.2).</summary>
/// <param name="IsTransfer">The leader has asked the candidate to take over, so the voters need not wait until the leader is gone.</param>
public sealed record RequestVote(ulong Term, ulong LastSlot, ulong LastTerm, bool IsTransfer) : Message
{
    public override string ToString() =>
        $"RequestVote({Term}, log ends at {LastSlot} in term {LastTerm}{(IsTransfer ? ", transfer" : "")})";
}

/// <summary>Answers <see cref="RequestVote"/>.</summary>
public sealed record Voted(ulong Term, bool IsGranted) : Answer(Term)
{
    public override string ToString() => $"Voted({Term}, {(IsGranted ? "yes" : "no")})";
}

/// <summary>Leader to all members. The entries follow the one in <paramref name="PreviousSlot"/> (P 5.3).</summary>
/// <param name="Committed">All slots up to this one are committed.</param>
public sealed record AppendEntries(
    ulong Term, ulong PreviousSlot, ulong PreviousTerm, EquatableArray<Written> Entries, ulong Committed) : Message
{
    /// <summary>The last slot that the receiver can compare with its own log.</summary>
    public ulong Last => PreviousSlot + (ulong)Entries.Count;

    public override string ToString() =>
        $"AppendEntries({Term}, after {PreviousSlot} in term {PreviousTerm}"
        + $"{string.Concat(Entries.Select(each => $", {each}"))}, committed {Committed})";
}

/// <summary>Answers <see cref="AppendEntries"/> and <see cref="InstallSnapshot"/>.</summary>
/// <param name="Term">The term of the sender.</param>
/// <param name="IsMatch">True if the sender has the leader's log up to <paramref name="Slot"/> on its disk.</param>
/// <param name="Slot">If there is no match: the refused <see cref="AppendEntries.PreviousSlot"/>.</param>
/// <param name="HintSlot">
/// If there is no match: the last slot up to the refused one whose term is not higher than the leader's. The logs differ after it, or
/// earlier.
/// </param>
/// <param name="HintTerm">The term of the entry in <paramref name="HintSlot"/>.</param>
/// <param name="Committed">The last slot that the sender knows to be committed.</param>
public sealed record Appended(ulong Term, bool IsMatch, ulong Slot, ulong HintSlot, ulong HintTerm, ulong Committed) : Answer(Term)
{
    public override string ToString() => IsMatch
        ? $"Appended({Term}, through {Slot})"
        : $"Appended({Term}, not {Slot}, perhaps {HintSlot} in term {HintTerm})";
}

/// <summary>Leader to voters. Asks whether this is still the newest term, for a round of reads (T 6.4).</summary>
public sealed record Heartbeat(ulong Term, ulong Round) : Message
{
    public override string ToString() => $"Heartbeat({Term}, {Round})";
}

public sealed record HeartbeatAnswer(ulong Term, ulong Round) : Answer(Term)
{
    public override string ToString() => $"HeartbeatAnswer({Term}, {Round})";
}

/// <summary>
/// Leader to a member that needs entries which the leader has trimmed. The learner of that member fetches the snapshot (P 7).
/// </summary>
/// <param name="Through">The last slot that is trimmed.</param>
/// <param name="ThroughTerm">The term of the entry in that slot.</param>
public sealed record InstallSnapshot(ulong Term, ulong Through, ulong ThroughTerm) : Message
{
    public override string ToString() => $"InstallSnapshot({Term}, through {Through} in term {ThroughTerm})";
}

/// <summary>Leader to its successor. Asks it to start an election at once (T 3.10).</summary>
public sealed record TimeoutNow(ulong Term) : Message
{
    public override string ToString() => $"TimeoutNow({Term})";
}

/// <summary>
/// The sender neither leads nor knows a leader. A follower of the sender stops waiting for it, and a leader answers with an
/// <see cref="AppendEntries"/>. Without periodic messages of the leader, nobody would notice otherwise while the sender's process runs.
/// </summary>
/// <param name="Term">0 if the sender cannot read its journal.</param>
internal sealed record LeaderWanted(ulong Term) : Message
{
    public override string ToString() => $"LeaderWanted({Term})";
}
