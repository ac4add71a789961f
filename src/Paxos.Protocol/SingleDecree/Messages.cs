namespace Paxos.Protocol.SingleDecree;

/// <summary>A message between the roles of one decision.</summary>
public abstract record DecisionMessage : Message;

public readonly record struct Proposal(Ballot Ballot, Value Value)
{
    public override string ToString() => $"{Ballot} {Value}";
}

/// <summary>Phase 1a: asks an acceptor to accept nothing below this ballot, and to report what it has accepted.</summary>
public sealed record Prepare(Ballot Ballot) : DecisionPrepare
{
    public override string ToString() => $"Prepare({Ballot})";
}

/// <summary>Phase 1b: the acceptor has promised, and reports the last proposal that it has accepted.</summary>
public sealed record Promise(Ballot Ballot, Proposal? Accepted) : DecisionPromise
{
    public override string ToString() => Accepted is { } accepted ? $"Promise({Ballot}, accepted {accepted})" : $"Promise({Ballot})";
}

/// <summary>Phase 2a: asks an acceptor to accept this value.</summary>
public sealed record Accept(Ballot Ballot, Value Value) : DecisionAccept
{
    public override string ToString() => $"Accept({Ballot}, {Value})";
}

/// <summary>Phase 2b: the acceptor has accepted the value.</summary>
public sealed record Accepted(Ballot Ballot) : DecisionAccepted
{
    public override string ToString() => $"Accepted({Ballot})";
}

/// <summary>
/// An acceptor refuses this ballot, because it has promised a higher one. If the message is lost, the proposer only loses time.
/// </summary>
public sealed record Nack(Ballot Ballot, Ballot Promised) : DecisionNack
{
    public override string ToString() => $"Nack({Ballot}, promised {Promised})";
}

/// <summary>Asks an acceptor what it has accepted, for a read. It needs no promise, so it does not disturb proposers.</summary>
/// <param name="Ballot">Identifies the read round.</param>
public sealed record Query(Ballot Ballot) : DecisionMessage
{
    public override string ToString() => $"Query({Ballot})";
}

/// <summary>Answers a <see cref="Query"/>.</summary>
public sealed record Report(Ballot Ballot, Proposal? Accepted) : DecisionMessage
{
    public override string ToString() => Accepted is { } accepted ? $"Report({Ballot}, accepted {accepted})" : $"Report({Ballot})";
}

/// <summary>Asks a node for the chosen value. A node that does not know it does not answer.</summary>
public sealed record Learn : DecisionMessage
{
    public override string ToString() => "Learn";
}

public sealed record Chosen(Value Value) : DecisionChosen
{
    public override string ToString() => $"Chosen({Value})";
}
