using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

public readonly record struct Proposal(ulong Slot, Ballot Ballot, Entry Entry)
{
    public override string ToString() => $"{Slot}: {Ballot} {Entry}";
}

/// <summary>
/// Phase 1a, proposer to acceptors. Asks the acceptor to accept nothing below this ballot in any slot, and to report what it has accepted.
/// </summary>
/// <param name="From">
/// The first slot to report. 0 asks the local acceptor to begin with the first slot that it does not know to be chosen.
/// </param>
public sealed record Prepare(Ballot Ballot, ulong From) : LogPrepare
{
    public override string ToString() => $"Prepare({Ballot}, from {From})";
}

/// <summary>Phase 1b, acceptor to proposer. A promise, with a page of the entries that the acceptor has accepted.</summary>
/// <param name="Next">The first slot of the next page, or 0.</param>
/// <param name="TrimmedThrough">The acceptor does not have the entries up to this slot any more.</param>
/// <param name="ChosenThrough">All slots up to this one are chosen, and their entries in this page are the chosen ones.</param>
public sealed record Promise(
    Ballot Ballot, ulong From, EquatableArray<Proposal> Accepted, ulong Next, ulong TrimmedThrough, ulong ChosenThrough) : LogPromise
{
    public override string ToString()
    {
        var parts = new List<string> { $"{Ballot}", $"from {From}" };
        if (Accepted.Count > 0)
            parts.Add($"accepted {string.Join(" ", Accepted)}");
        if (Next > 0)
            parts.Add($"next {Next}");
        if (TrimmedThrough > 0)
            parts.Add($"trimmed {TrimmedThrough}");
        if (ChosenThrough > 0)
            parts.Add($"chosen {ChosenThrough}");
        return $"Promise({string.Join(", ", parts)})";
    }
}

/// <summary>Phase 2a, proposer to acceptors. Also says which slots are chosen, like <see cref="Chosen"/>.</summary>
public sealed record Accept(Ballot Ballot, ulong Slot, Entry Entry, ulong First, ulong ChosenThrough) : LogAccept
{
    public override string ToString() =>
        $"Accept({Ballot}, {Slot}: {Entry}{(ChosenThrough >= First ? $", chosen {First}-{ChosenThrough}" : "")})";
}

/// <summary>Phase 2b, acceptor to proposer.</summary>
public sealed record Accepted(Ballot Ballot, ulong Slot) : LogAccepted
{
    /// <summary>True if nobody waits on the sender's node, so the next <see cref="Accept"/> may replace a <see cref="Chosen"/>.</summary>
    internal bool CanWait { get; init; }

    public override string ToString() => $"Accepted({Ballot}, {Slot}{(CanWait ? ", can wait" : "")})";
}

/// <summary>Acceptor to proposer. Refuses this ballot, because the acceptor has promised a higher one.</summary>
public sealed record Nack(Ballot Ballot, Ballot Promised) : LogNack
{
    public override string ToString() => $"Nack({Ballot}, promised {Promised})";
}

/// <summary>
/// Leader to all members. All slots up to <paramref name="Through"/> are chosen. From <paramref name="First"/> on, the leader has proposed
/// them at this ballot. So an entry that an acceptor has accepted there at exactly this ballot is the chosen one.
/// </summary>
/// <param name="Ballot">None: the sender does not lead, and only says how long the log is.</param>
/// <param name="Through">0: no slot is chosen yet.</param>
/// <param name="WantsLearned">Asks for <see cref="Learned"/>.</param>
/// <param name="IsToVote">True if the receiver is to become a voter, and must begin to keep the log on its disk.</param>
public sealed record Chosen(Ballot Ballot, ulong First, ulong Through, bool WantsLearned = false, bool IsToVote = false) : LogChosen
{
    public override string ToString() => $"Chosen({Ballot}, {First}-{Through})";
}

/// <summary>Member to leader. The sender has all chosen entries up to this slot, and a voter has them on disk.</summary>
/// <param name="IsInMemory">True if the sender has no acceptor, so it does not count as a copy of the log.</param>
internal sealed record Learned(ulong Through, bool IsInMemory = false) : Message
{
    public override string ToString() => $"Learned({Through}{(IsInMemory ? ", in memory" : "")})";
}

/// <summary>Leader to acceptors. Asks whether no higher ballot has been promised, for a round of reads.</summary>
public sealed record Confirm(Ballot Ballot, ulong Round) : Message
{
    public override string ToString() => $"Confirm({Ballot}, {Round})";
}

public sealed record Confirmed(Ballot Ballot, ulong Round) : Message
{
    public override string ToString() => $"Confirmed({Ballot}, {Round})";
}

/// <summary>Leader to a voter. Asks it to stand for leader at once.</summary>
public sealed record TakeOver(Ballot Ballot) : Message
{
    public override string ToString() => $"TakeOver({Ballot})";
}

/// <summary>Proposer to local acceptor. Asks for its promise.</summary>
internal sealed record Observe : Message
{
    public override string ToString() => "Observe";
}

/// <summary>Acceptor to local proposer. Reports the highest ballot, and whether its node leads.</summary>
/// <param name="IsRemembered">True if the acceptor read this promise from its journal, and has promised nothing since.</param>
internal sealed record Observed(Ballot Ballot, bool IsLeading, bool IsRemembered = false) : Message
{
    public override string ToString() => $"Observed({Ballot}{(IsLeading ? ", leading" : "")}{(IsRemembered ? ", remembered" : "")})";
}
