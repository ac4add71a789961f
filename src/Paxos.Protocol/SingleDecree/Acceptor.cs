namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// The acceptor of "Paxos Made Simple", section 2.2. Its promise and the last value that it accepted survive every crash, so a chosen value
/// stays chosen.
/// </summary>
internal sealed class Acceptor
{
    private Ballot promised;
    private Proposal? accepted;
    private Value? chosen;

    public Ballot Promised => promised;

    public bool IsChosen => chosen is not null;

    /// <summary>The chosen value, or else the accepted one, or null.</summary>
    public Value? Held => chosen ?? accepted?.Value;

    public void On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case Chosen m:
                On(m, effects);
                break;
            // No ballot can change a chosen value, so it answers every question.
            case Prepare or Accept or Query or Learn when chosen is { } value:
                effects.Send(from, new Chosen(value));
                break;
            case Prepare m:
                On(from, m, effects);
                break;
            case Accept m:
                On(from, m, effects);
                break;
            case Query m:
                effects.Send(from, new Report(m.Ballot, accepted));
                break;
        }
    }

    /// <summary>Phase 1b.</summary>
    private void On(NodeId from, Prepare prepare, Effects effects)
    {
        // The acceptor never lowers its promise. Otherwise, it could accept a value that the proposer of the higher ballot has not seen.
        if (prepare.Ballot < promised)
        {
            effects.Send(from, new Nack(prepare.Ballot, promised));
            return;
        }
        // A repeated Prepare is answered again, because the first Promise may have been lost.
        if (prepare.Ballot > promised)
        {
            promised = prepare.Ballot;
            effects.Persist(new Promised(promised));
        }
        effects.Send(from, new Promise(prepare.Ballot, accepted));
    }

    /// <summary>Phase 2b.</summary>
    private void On(NodeId from, Accept accept, Effects effects)
    {
        // The proposer of the higher ballot relies on this value not being accepted any more.
        if (accept.Ballot < promised)
        {
            effects.Send(from, new Nack(accept.Ballot, promised));
            return;
        }
        if (accepted?.Ballot != accept.Ballot)
        {
            // To accept is also to promise, because this acceptor may not have been in the phase-1 quorum of the ballot.
            promised = accept.Ballot;
            accepted = new Proposal(accept.Ballot, accept.Value);
            effects.Persist(new ValueAccepted(accept.Ballot, accept.Value));
        }
        else
        {
            Assertion.Holds(accepted.Value.Value == accept.Value, Assertion.OneValueABallot, "A proposer has proposed two values at one ballot.");
        }
        effects.Send(from, new Accepted(accept.Ballot));
    }

    private void On(Chosen message, Effects effects)
    {
        if (chosen is { } known)
        {
            Assertion.Holds(known == message.Value, Assertion.Agreement, "Two values are chosen for one name.");
            return;
        }
        Remember(message.Value);
        effects.Persist(new ValueChosen(message.Value));
    }

    /// <summary>Returns what a new voter must take over from this acceptor, or null.</summary>
    public InstanceCopy? Copy(string name) =>
        accepted is null && chosen is null ? null : new InstanceCopy(name, accepted, chosen);

    /// <summary>
    /// Takes over what another acceptor held, because the voters have changed. Only the proposal with the highest ballot can have been
    /// chosen.
    /// </summary>
    /// <param name="epoch">
    /// The new epoch. If this acceptor has promised a ballot there, it already votes, and a late copy would count as a vote. So it ignores
    /// the copy.
    /// </param>
    public void Take(InstanceCopy copy, uint epoch, Effects effects)
    {
        if (copy.Chosen is { } value)
        {
            On(new Chosen(value), effects);
        }
        else if (chosen is null && Epoch.Of(promised) < epoch && copy.Accepted is { } proposal && proposal.Ballot > (accepted?.Ballot ?? Ballot.None))
        {
            Hold(proposal);
            effects.Persist(new ValueCopied(proposal.Ballot, proposal.Value));
        }
    }

    // The acceptor must accept nothing below the proposal that it holds.
    private void Hold(Proposal proposal)
    {
        accepted = proposal;
        if (proposal.Ballot > promised)
            promised = proposal.Ballot;
    }

    // The promise and the accepted proposal can tell a proposer nothing more.
    private void Remember(Value value)
    {
        chosen = value;
        promised = Ballot.None;
        accepted = null;
    }

    /// <summary>Returns events that restore this state, whichever earlier events precede them.</summary>
    public IEnumerable<Event> Restate()
    {
        // Not ValueAccepted, which Recover ignores after a higher promise.
        if (accepted is { } proposal)
            yield return new ValueCopied(proposal.Ballot, proposal.Value);
        yield return chosen is { } value ? new ValueChosen(value) : new Promised(promised);
    }

    public void Recover(Event @event)
    {
        switch (@event)
        {
            case Promised e when chosen is null && e.Ballot > promised:
                promised = e.Ballot;
                break;
            case ValueAccepted e when chosen is null && e.Ballot >= promised:
                promised = e.Ballot;
                accepted = new Proposal(e.Ballot, e.Value);
                break;
            case ValueCopied e when chosen is null && e.Ballot > (accepted?.Ballot ?? Ballot.None):
                Hold(new Proposal(e.Ballot, e.Value));
                break;
            case ValueChosen e:
                Remember(e.Value);
                break;
        }
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Ballot(promised);
        writer.Ballot(accepted?.Ballot ?? Ballot.None);
        writer.Value(accepted?.Value);
        writer.Value(chosen);
    }

    public void Read(ref CanonicalReader reader)
    {
        promised = reader.Ballot();
        var ballot = reader.Ballot();
        accepted = reader.Value() is { } value ? new Proposal(ballot, value) : null;
        chosen = reader.Value();
    }
}
