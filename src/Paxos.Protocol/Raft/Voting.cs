using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

/// <summary>The term and the vote of a server, and its elections.</summary>
/// <param name="hasPreVotes">False: the server asks for votes at once.</param>
internal sealed class Voting(GroupView group, ServerLog log, LogOptions options, bool hasPreVotes)
{
    private readonly NodeId self = group.Self;
    private readonly Election election = new(group, log, options);
    private Candidacy? candidacy;

    // This server has led, or may have led before its role restarted, so other nodes may still follow it.
    private bool isInTheWay;

    public ulong Term { get; private set; }

    /// <summary>The candidate that has this server's vote in the current term. It changes only with the term (P 5.2).</summary>
    public NodeId Vote { get; private set; }

    /// <summary>True from the election of this server until the term ends or the server steps down.</summary>
    public bool IsLeading { get; private set; }

    /// <summary>The leader of the term, if it is another server and works.</summary>
    public NodeId Leader => election.Leader;

    public bool IsStanding => candidacy is not null;

    public string Stage => IsLeading ? "Leading" : candidacy is null ? "Following" : candidacy.IsPreVote ? "PreVoting" : "Standing";

    /// <summary>True if this server cannot find out by an election who leads, or if others may wait for it.</summary>
    public bool WantsLeader => !HearsLeader && candidacy is null && group.HearsQuorum && (isInTheWay || !election.MayStand);

    private bool HearsLeader => IsLeading || election.Leader != default;

    public void Start() => isInTheWay = Vote == self;

    public void Recover(ulong term, NodeId vote) => (Term, Vote) = (term, vote);

    public void OnHearing(Effects effects)
    {
        election.OnHearing();
        // Others need not wait for a leader without a majority, and it must not keep clients waiting (T 6.2).
        if (IsLeading && !group.HearsQuorum)
            StepDown(effects);
        Judge(effects);
    }

    public void OnConfiguration(Effects effects)
    {
        election.OnConfiguration();
        Judge(effects);
    }

    public void Resign(Effects effects)
    {
        election.Resign();
        StepDown(effects);
    }

    public void Reinstate(Effects effects)
    {
        election.Reinstate();
        Judge(effects);
    }

    public void StepDown(Effects effects)
    {
        isInTheWay |= IsLeading;
        IsLeading = false;
        Judge(effects);
    }

    /// <summary>Follows the leader of this term. Returns false if its term has ended.</summary>
    public bool Follow(NodeId leader, ulong term, Effects effects)
    {
        if (term < Term)
            return false;
        if (term > Term)
            Begin(term, default, effects);
        Assertion.Holds(!IsLeading, Assertion.ElectionSafety, "Two servers lead in one term.");
        candidacy = null;
        isInTheWay = false;
        election.Follow(leader, effects);
        return true;
    }

    /// <summary>Another server knows a later term. This ends every election and leadership (P 5.1).</summary>
    public void OnLaterTerm(ulong term, Effects effects)
    {
        Begin(term, default, effects);
        Judge(effects);
    }

    /// <summary>
    /// The election timeout is over. The server first asks whether it would be elected. Otherwise, a node that was away would raise the
    /// term, and depose a leader that works (T 9.6).
    /// </summary>
    public void OnTimer(Effects effects)
    {
        candidacy = null;
        if (!election.OnTimer())
            return;
        election.Forget();
        if (Term > 0)
            ReleaseLearners(effects);
        if (!hasPreVotes)
        {
            Stand(isTransfer: false, effects);
            return;
        }
        election.GiveTime(effects);
        candidacy = new Candidacy(Term + 1, isPreVote: true, group.Configuration);
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (voter.Id != self)
                effects.SendNow(voter.Id, new PreVote(candidacy.Term, log.Last, log.LastTerm));
        }
        if (candidacy.Add(self))
            Stand(isTransfer: false, effects);
    }

    public void On(NodeId from, PreVote request, Effects effects)
    {
        // A leader that wants to be elected does not lead any more.
        if (request.Term > Term)
            Unfollow(from, effects);
        var isGranted = request.Term > Term && !HearsLeader && log.Suffices(request.LastSlot, request.LastTerm);
        // A refusal carries the term. Otherwise, a node with a longer log and a node with a higher term could refuse each other for ever.
        effects.SendNow(from, new PreVoted(isGranted ? request.Term : Term, isGranted));
    }

    public void On(NodeId from, PreVoted answer, Effects effects)
    {
        if (!answer.IsGranted && answer.Term > Term)
            OnLaterTerm(answer.Term, effects);
        else if (answer.IsGranted && candidacy is { IsPreVote: true } && candidacy.Term == answer.Term && candidacy.Add(from))
            Stand(isTransfer: false, effects);
    }

    /// <summary>The leader wants this server to take over. So it need not ask first.</summary>
    public void On(TimeoutNow request, Effects effects)
    {
        if (request.Term == Term && !IsLeading && election.MayStand)
            Stand(isTransfer: true, effects);
    }

    public void On(NodeId from, RequestVote request, Effects effects)
    {
        // A server that was removed, or was away, must not depose a leader that works. So its term is ignored too (T 4.2.3).
        if (request.Term > Term && HearsLeader && !request.IsTransfer && from != election.Leader)
            return;
        var isNew = request.Term > Term;
        var isGranted = request.Term >= Term
            && (isNew || Vote == default || Vote == from)
            && log.Suffices(request.LastSlot, request.LastTerm);
        if (isNew)
            Begin(request.Term, isGranted ? from : default, effects);
        else if (isGranted && Vote == default)
            Choose(from, effects);
        if (isGranted)
            effects.Send(from, new Voted(Term, IsGranted: true));
        else
            effects.SendNow(from, new Voted(Term, IsGranted: false));
        Judge(effects);
        if (isGranted && election.IsWaiting)
            election.GiveTime(effects);
    }

    /// <summary>Returns true if a majority has now elected this server.</summary>
    public bool On(NodeId from, Voted answer, Effects effects)
    {
        if (!answer.IsGranted || candidacy is not { IsPreVote: false } || candidacy.Term != answer.Term || !candidacy.Add(from))
            return false;
        candidacy = null;
        isInTheWay = false;
        IsLeading = true;
        Judge(effects);
        return true;
    }

    public void On(NodeId from, LeaderWanted message, Effects effects)
    {
        if (message.Term >= Term || message.Term == 0)
            Unfollow(from, effects);
    }

    public void OnStopped(Effects effects)
    {
        // If the journal cannot be read, this server does not know whether it has led.
        if (IsLeading || isInTheWay || Term == 0)
            AskForLeader(effects);
    }

    public void AskForLeader(Effects effects)
    {
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (voter.Id != self)
                effects.SendNow(voter.Id, new LeaderWanted(Term));
        }
        ReleaseLearners(effects);
    }

    // A learner that still follows this server refuses all votes. Another server may need its vote, because its log has promoted the learner.
    private void ReleaseLearners(Effects effects)
    {
        foreach (var learner in group.Configuration.Learners.AsSpan())
        {
            if (learner.Id != self)
                effects.SendNow(learner.Id, new LeaderWanted(Term));
        }
    }

    private void Stand(bool isTransfer, Effects effects)
    {
        Begin(Term + 1, self, effects);
        election.GiveTime(effects);
        candidacy = new Candidacy(Term, isPreVote: false, group.Configuration);
        // These messages wait until the vote is durable.
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            effects.Send(
                voter.Id, voter.Id == self ? new Voted(Term, IsGranted: true) : new RequestVote(Term, log.Last, log.LastTerm, isTransfer));
        }
    }

    private void Begin(ulong term, NodeId candidate, Effects effects)
    {
        Assertion.Holds(term > Term, Assertion.ElectionSafety, "A term begins again.");
        isInTheWay |= IsLeading;
        IsLeading = false;
        candidacy = null;
        election.Forget();
        Term = term;
        Choose(candidate, effects);
    }

    private void Choose(NodeId candidate, Effects effects)
    {
        Vote = candidate;
        effects.Persist(new TermBegan(Term, Vote));
    }

    private void Unfollow(NodeId node, Effects effects)
    {
        if (election.Forget(node))
            Judge(effects);
    }

    private void Judge(Effects effects)
    {
        election.Judge(IsLeading, effects);
        // An election lasts only as long as its timeout.
        if (!election.IsWaiting)
            candidacy = null;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(Term);
        writer.Node(Vote);
        writer.Flag(IsLeading);
        writer.Flag(isInTheWay);
        election.Write(writer);
        writer.Flag(candidacy is not null);
        candidacy?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        Term = reader.Number();
        Vote = reader.Node();
        IsLeading = reader.Flag();
        isInTheWay = reader.Flag();
        election.Read(ref reader);
        candidacy = reader.Flag() ? Candidacy.Read(ref reader) : null;
    }
}
