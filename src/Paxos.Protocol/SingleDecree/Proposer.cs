namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// Gets a value chosen, or finds out which value is chosen ("Paxos Made Simple", section 2.2). It serves one call. Its state may be lost in
/// a crash, because the node remembers the rounds.
/// </summary>
internal sealed class Proposer(NodeId self, Configuration configuration, Rounds rounds, RetryDelays delays)
{
    private enum Phase
    {
        Idle,
        Querying,
        Preparing,
        Accepting,
        Done,
    }

    private Phase phase;
    private Quorum answered = new(configuration);

    // The value that the caller wants to be chosen. Null for a read.
    private Value? wish;

    // The highest proposal that was reported in this phase. Phase 2 must propose its value.
    private Proposal? adopted;

    // In a read round: all acceptors that have answered report the same proposal.
    private bool unanimous;

    // The highest ballot that a nack has reported.
    private Ballot outbid;
    private TimeSpan patience = delays.Base;

    public Ballot Ballot { get; private set; }

    /// <summary>True if an Accept was sent. From then on, the value may be chosen, even if no node ever learns that.</summary>
    public bool MayHaveHappened { get; private set; }

    /// <summary>The host calls this for each nack, also if its call has ended.</summary>
    /// <remarks>
    /// A restarted acceptor refuses all names below its floor. It would otherwise not vote for as long as the others are a quorum.
    /// </remarks>
    public static void LiftRounds(Rounds rounds, Nack nack, Configuration inForce)
    {
        if (Epoch.Of(nack.Promised) == inForce.VoterEpoch)
            rounds.Skip(nack.Promised.Round);
    }

    public void Propose(Value value, Effects effects)
    {
        wish = value;
        Prepare(effects);
    }

    /// <summary>
    /// Asks a quorum what it has accepted. If it has accepted nothing, the instance is undecided. If all have accepted the same proposal,
    /// its value is chosen. In all other cases a value may be chosen, so the proposer first gets one chosen.
    /// </summary>
    public void Read(Effects effects) => Begin(Phase.Querying, effects);

    public void On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case Promise m when phase == Phase.Preparing && m.Ballot == Ballot:
                OnPromise(from, m, effects);
                break;
            case Accepted m when phase == Phase.Accepting && m.Ballot == Ballot:
                OnAccepted(from, effects);
                break;
            case Report m when phase == Phase.Querying && m.Ballot == Ballot:
                OnReport(from, m, effects);
                break;
            case Nack m when phase is Phase.Preparing or Phase.Accepting && m.Ballot == Ballot:
                OnNack(m, effects);
                break;
            case Chosen m when phase is not (Phase.Idle or Phase.Done):
                Finish(effects);
                effects.Tell(new Effect.Chosen(m.Value));
                break;
            case Retired m when phase is not (Phase.Idle or Phase.Done):
                Finish(effects);
                effects.Tell(new NameRetired(m.Range));
                break;
        }
    }

    private void OnPromise(NodeId from, Promise promise, Effects effects)
    {
        if (!answered.Add(from))
            return;
        Adopt(promise.Accepted);
        if (!answered.CompletesPhase1)
            return;
        // This is the core of Paxos. If a value was chosen at a lower ballot, an acceptor of this quorum has accepted it, and it is the
        // value of the highest reported proposal. The proposer may propose its own value only if the quorum has accepted nothing.
        if ((adopted?.Value ?? wish) is { } value)
            Accept(value, effects);
        else
            FinishUndecided(effects);
    }

    private void OnAccepted(NodeId from, Effects effects)
    {
        if (answered.Add(from) && answered.HasJustCompletedPhase2)
            FinishChosen(adopted!.Value.Value, effects);
    }

    private void OnReport(NodeId from, Report report, Effects effects)
    {
        if (!answered.Add(from))
            return;
        unanimous = answered.Count == 1 || (unanimous && report.Accepted == adopted);
        Adopt(report.Accepted);
        // A proposal of an earlier epoch was copied to the new voters, and copies do not count as votes.
        var isOfNow = adopted is { } highest && Epoch.Of(highest.Ballot) == configuration.VoterEpoch;
        if (unanimous && isOfNow && adopted is { } proposal && answered.CompletesPhase2)
            FinishChosen(proposal.Value, effects);
        else if (answered.CompletesPhase1 && adopted is null)
            FinishUndecided(effects);
        else if (answered.CompletesPhase1)
            Prepare(effects);
    }

    // An ordinary nack does not end the round, because a quorum may still answer.
    private void OnNack(Nack nack, Effects effects)
    {
        var first = outbid <= Ballot;
        if (nack.Promised > outbid)
            outbid = nack.Promised;
        // The end of a block is the floor of a restarted acceptor, so there is no other proposer to wait for.
        if (outbid > Ballot && outbid == PromiseBlocks.Default.EndOf(outbid) && Epoch.Of(outbid) == configuration.VoterEpoch)
            Prepare(effects);
        // The random delay begins at zero, so one of two competing proposers soon gets ahead of the other.
        else if (first && outbid > Ballot)
            effects.StartTimer(Timer.Retry, TimeSpan.Zero, patience);
    }

    public void OnRetry(Effects effects)
    {
        if (phase is Phase.Idle or Phase.Done)
            return;
        patience = delays.After(patience);
        if (outbid > Ballot)
            Prepare(effects);
        else
            SendToSilent(effects);
    }

    private void Prepare(Effects effects) => Begin(Phase.Preparing, effects);

    private void Begin(Phase next, Effects effects)
    {
        // An earlier node of the same name may have issued ballots in this epoch, and their record is lost with its disk. A new epoch
        // begins when this node gets its vote, so it issues no ballot before then.
        if (configuration.Joining.Contains(self))
        {
            phase = Phase.Idle;
            return;
        }
        var above = Math.Max(Math.Max(outbid.Round, Ballot.Round), Epoch.Floor(configuration.VoterEpoch));
        var round = rounds.Next(above, effects);
        // This node has issued ballots of a later epoch. A ballot must not be used with the voters of another epoch, so the proposer waits
        // for the next configuration.
        if (Epoch.Of(round) != configuration.VoterEpoch)
        {
            phase = Phase.Idle;
            return;
        }
        Ballot = new Ballot(round, self);
        adopted = null;
        Enter(next, effects);
    }

    /// <summary>If the voters have changed, the round begins again. The new voters have taken over what was accepted.</summary>
    public void Move(Configuration next, Effects effects)
    {
        var changes = next.VoterEpoch > configuration.VoterEpoch;
        configuration = next;
        if (!changes || phase == Phase.Done)
            return;
        patience = delays.Base;
        Begin(wish is null ? Phase.Querying : Phase.Preparing, effects);
    }

    private void Accept(Value value, Effects effects)
    {
        adopted = new Proposal(Ballot, value);
        MayHaveHappened = true;
        Enter(Phase.Accepting, effects);
    }

    private void Enter(Phase next, Effects effects)
    {
        phase = next;
        answered = new Quorum(configuration);
        SendToSilent(effects);
    }

    private void SendToSilent(Effects effects)
    {
        Message message = phase switch
        {
            Phase.Querying => new Query(Ballot),
            Phase.Preparing => new Prepare(Ballot),
            _ => new Accept(Ballot, adopted!.Value.Value),
        };
        foreach (var voter in configuration.Voters)
        {
            if (!answered.Contains(voter.Id))
                effects.Send(voter.Id, message);
        }
        effects.StartTimer(Timer.Retry, patience, patience * 1.5);
    }

    private void Adopt(Proposal? reported)
    {
        if (reported is { } proposal && proposal.Ballot > (adopted?.Ballot ?? Ballot.None))
            adopted = proposal;
    }

    private void FinishChosen(Value value, Effects effects)
    {
        Finish(effects);
        foreach (var node in configuration.Everyone)
            effects.Send(node, new Chosen(value));
        effects.Tell(new Effect.Chosen(value));
    }

    private void FinishUndecided(Effects effects)
    {
        Finish(effects);
        effects.Tell(new Effect.Undecided());
    }

    private void Finish(Effects effects)
    {
        phase = Phase.Done;
        effects.StopTimer(Timer.Retry);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)phase);
        answered.Write(writer);
        writer.Value(wish);
        writer.Ballot(adopted?.Ballot ?? Ballot.None);
        writer.Value(adopted?.Value);
        writer.Flag(unanimous);
        writer.Ballot(outbid);
        writer.Duration(patience);
        writer.Ballot(Ballot);
        writer.Flag(MayHaveHappened);
    }

    public void Read(ref CanonicalReader reader)
    {
        phase = (Phase)reader.Number();
        answered = Quorum.Read(configuration, ref reader);
        wish = reader.Value();
        var ballot = reader.Ballot();
        adopted = reader.Value() is { } value ? new Proposal(ballot, value) : null;
        unanimous = reader.Flag();
        outbid = reader.Ballot();
        patience = reader.Duration();
        Ballot = reader.Ballot();
        MayHaveHappened = reader.Flag();
    }
}
