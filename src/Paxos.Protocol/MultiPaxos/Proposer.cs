using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Leads the log, or follows a leader. It first gets promises (<see cref="Candidacy"/>), and then proposes entries
/// (<see cref="Leadership"/>). Only the rounds that it has issued must survive a restart.
/// </summary>
internal sealed class Proposer : ILeadingRole
{
    // After this many retries without progress, a candidate steps down. The next attempt has a higher ballot, and perhaps another quorum.
    private const int Patience = 20;

    private readonly NodeId self;
    private readonly Rounds rounds;
    private readonly LeaderContext context;
    private readonly GroupView group;
    private readonly Election election;

    private readonly AnswerTimes pageTimes;

    // Null while this node follows. Otherwise, the node is either a candidate or the leader.
    private OwnBallot? own;
    private Candidacy? candidacy;
    private Leadership? leadership;

    // What this node announced when it last led.
    private Chosen lastMark = new(Ballot.None, 0, 0);

    // The voter that is asked next to lead instead of this node.
    private int turn;
    private NodeId toldLeader;

    public Proposer(NodeId self, Configuration configuration, Rounds rounds, LogOptions options)
    {
        this.self = self;
        this.rounds = rounds;
        context = new LeaderContext(self, configuration, options);
        group = context.Group;
        election = new Election(group, options);
        pageTimes = new AnswerTimes(options.Retry);
    }

    public NodeId Leader => leadership?.Service is null ? election.Leader : self;

    public Ballot Ballot => election.Highest;

    public Configuration Configuration => group.Configuration;

    public Member? Find(NodeId node) => group.Configuration.Find(node);

    public bool IsStanding => own is not null && leadership?.Service is null;

    public string Stage => leadership is not null ? "Leading" : candidacy?.Stage ?? "Following";

    public long QueuedBytes => context.Queue.Bytes;

    public ulong ProposedThrough => leadership?.ProposedThrough ?? 0;

    public ulong ChosenThrough => leadership?.ChosenThrough ?? 0;

    // This node led or stood, and does not any more. The other nodes wait for it as long as they hear it.
    private bool IsInTheWay => own is null && election.Highest.Node == self;

    public void Limit(BatchLimits limits) => context.Limits = limits;

    public void HoldTime(bool holds, Now now, Effects effects) => context.Clock.Hold(holds, now, effects);

    public void Start(Now now, Effects effects)
    {
        effects.SendNow(self, new Observe());
        effects.SendNow(self, new WhenApplied(0));
    }

    public void On(Connectivity view, Now now, Effects effects)
    {
        var before = group.Connectivity;
        group.Connectivity = view;
        election.OnHearing(effects);
        leadership?.FollowQuorum(now, effects);
        if (view.Heard.Keys.Any(node => !before.Hears(node)))
        {
            // Messages to a node that was away may be lost.
            candidacy?.Expire();
            leadership?.Expire();
        }
        leadership?.On(before, now, effects);
        Settle(effects);
    }

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case Promise m when candidacy is not null && m.Ballot == own!.Ballot:
                if (candidacy.On(from, m, now, effects))
                    Lead(candidacy, now, effects);
                break;
            case Accepted m when leadership?.Ballot == m.Ballot:
                if (leadership.On(from, m, now, effects) is { } next)
                    PassFence(leadership, next, now, effects);
                break;
            case Nack m when own?.Ballot == m.Ballot && m.Promised > m.Ballot:
                election.Observe(m.Promised, isLeading: false, isRemembered: false, effects);
                StepDown(effects);
                break;
            case Confirmed m when leadership?.Ballot == m.Ballot:
                leadership.On(from, m, now, effects);
                break;
            case Learned m:
                leadership?.On(from, m, now, effects);
                break;
            case Observed m when from == self:
                election.Observe(m.Ballot, m.IsLeading, m.IsRemembered, effects);
                if (own?.Ballot < m.Ballot)
                    StepDown(effects);
                break;
            case InForce m when from == self && m.Slot > group.ConfigurationSlot:
                Adopt(m, effects);
                break;
            case Applied m when from == self:
                OnApplied(m, now, effects);
                break;
            case Due m when from == self:
                context.Clock.OnDue(m, now, effects);
                break;
            case Submit m:
                leadership?.Wake(from, effects);
                On(from, m, now, effects);
                break;
            case ConfirmRead m when own is null:
                Refuse(from, m.Id, effects);
                break;
            case ConfirmRead m:
                leadership?.Wake(from, effects);
                context.Reads.Add(from, m.Id, isVouched: m.Vouched == own.Ballot);
                leadership?.StartReads(now, effects);
                break;
            case Reconfigure m when leadership?.Service is null:
                Refuse(from, m.Id, effects);
                break;
            case Reconfigure m:
                leadership.On(from, m, now, effects);
                break;
            case Transfer m when leadership?.Service is null:
                Refuse(from, m.Id, effects);
                break;
            case Transfer m:
                leadership.On(from, m, now, effects);
                break;
            case Resign when from == self:
                election.Resign();
                if (own is not null)
                    StepDown(effects);
                break;
            case Reinstate when from == self:
                election.Reinstate(effects);
                break;
            case TakeOver m when own is null && m.Ballot >= election.Highest && election.MayStand:
                Stand(effects);
                break;
        }
        Settle(effects);
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        switch (timer)
        {
            case Timer.Stand when election.OnTimer():
                Stand(effects);
                break;
            case Timer.Retry:
                context.Retry.OnFired();
                OnRetry(now, effects);
                break;
            case Timer.Tick when context.Clock.OnTimer(now, effects):
                leadership!.Propose(now, effects);
                break;
            case Timer.Pace:
                context.Pace.OnFired();
                leadership?.AnnounceToIdle(effects);
                leadership?.StartReads(now, effects);
                leadership?.Propose(now, effects);
                break;
        }
        Settle(effects);
    }

    private void Stand(Effects effects)
    {
        own = new OwnBallot(new Ballot(rounds.Next(election.Highest.Round, effects), self), context.Options.Retry);
        election.IsOwn = true;
        election.Observe(own.Ballot, isLeading: false, isRemembered: false, effects);
        Look(own, effects);
    }

    private void Look(OwnBallot ballot, Effects effects)
    {
        candidacy = new Candidacy(ballot, context, pageTimes);
        candidacy.Begin(effects);
    }

    private void OnApplied(Applied applied, Now now, Effects effects)
    {
        if (candidacy is { IsCatchingUp: true })
            Look(own!, effects);
        else if (candidacy?.OnApplied(applied.Slot) == true)
            Prepare(candidacy, candidacy.From, now, effects);
        else
            leadership?.On(applied, now, effects);
    }

    private void Prepare(Candidacy candidate, ulong from, Now now, Effects effects)
    {
        if (election.HasVote)
            candidate.Prepare(from, now, effects);
        else
            StepDown(effects);
    }

    private void Lead(Candidacy elected, Now now, Effects effects)
    {
        // After a change of the configuration, the leader still claims the slots that it has proposed at this ballot. Otherwise, it must
        // not claim slots of an earlier leader.
        var goesOn = lastMark.Ballot == own!.Ballot && lastMark.Through + 1 == elected.From;
        leadership = new Leadership(own, goesOn ? lastMark.First : elected.From, elected.From, elected.Adopted, context);
        candidacy = null;
        context.Reads.Restart();
        leadership.Propose(now, effects);
        context.Retry.Start(effects);
    }

    // The next slots belong to the new configuration. Its voters may have accepted something there, for a leader that died.
    private void PassFence(Leadership ended, Configuration next, Now now, Effects effects)
    {
        ended.Announce(effects);
        group.Adopt(next, ended.ChosenThrough);
        ended.Announce(effects);
        election.OnConfiguration(effects);
        End(ended);
        context.Reads.Restart();
        if (election.HasVote)
        {
            candidacy = new Candidacy(own!, context, pageTimes);
            candidacy.Prepare(ended.ProposedThrough + 1, now, effects);
            return;
        }
        StepDown(effects);
        MakeWay(effects);
    }

    private void End(Leadership ended)
    {
        lastMark = ended.Mark;
        leadership = null;
        context.Clock.End();
    }

    private void StepDown(Effects effects)
    {
        turn = own!.Retries;
        own = null;
        candidacy = null;
        leadership?.Service?.End(election.Leader, effects);
        if (leadership is not null)
            End(leadership);
        context.Clock.IsTickWanted = false;
        election.IsOwn = false;
        context.Refuse(election.Leader, effects);
        context.Retry.Stop(effects);
        effects.StopTimer(Timer.Tick);
        election.Judge(effects);
    }

    // A leader has already adopted its own configuration, so another node leads.
    private void Adopt(InForce message, Effects effects)
    {
        var wasCatchingUp = candidacy is { IsCatchingUp: true };
        if (leadership is not null || candidacy is { IsPreparing: true })
            StepDown(effects);
        group.Adopt(message.Configuration, message.Slot);
        election.OnConfiguration(effects);
        // The promises were counted in the previous configuration.
        if (wasCatchingUp)
            Look(own!, effects);
    }

    // The other nodes wait for this one, which cannot lead. So it asks the voters in turn to lead, and tells them how long the log is.
    private void MakeWay(Effects effects)
    {
        var voters = group.Configuration.Voters;
        for (var i = 0; i < voters.Length; i++)
        {
            var voter = voters[turn++ % voters.Length].Id;
            if (!group.Connectivity.Hears(voter))
                continue;
            effects.SendNow(voter, new Chosen(Ballot.None, group.ConfigurationSlot + 1, group.ConfigurationSlot));
            effects.SendNow(voter, new TakeOver(election.Highest));
            break;
        }
    }

    private void On(NodeId node, Submit submit, Now now, Effects effects)
    {
        var successor = leadership?.Service?.Successor ?? default;
        if (own is null || successor != default)
            effects.SendNow(node, new Refused(submit.Id, Refusal.NotLeader, successor != default ? successor : Leader));
        else if (context.Queue.TryAdd(node, submit, group, now, effects))
            leadership?.Propose(now, effects);
    }

    private void Refuse(NodeId node, ulong id, Effects effects) => effects.SendNow(node, new Refused(id, Refusal.NotLeader, Leader));

    private void OnRetry(Now now, Effects effects)
    {
        if (own is null)
        {
            if (IsInTheWay)
                MakeWay(effects);
            return;
        }
        if (IsStanding && ++own.Retries > Patience)
        {
            StepDown(effects);
            return;
        }
        candidacy?.OnRetry(lastMark, now, effects);
        leadership?.OnRetry(now, effects);
        if (leadership is not { IsIdle: true })
            context.Retry.Start(effects);
    }

    private void Settle(Effects effects)
    {
        if (IsInTheWay)
            context.Retry.Start(effects);
        context.FollowDistances(Leader, effects);
        if (Leader == toldLeader)
            return;
        toldLeader = Leader;
        effects.SendNow(self, new LeaderIs(toldLeader, Ballot));
    }

    public Event? Checkpoint() => rounds.Reservation;

    public void Recover(Event @event)
    {
        if (@event is RoundsReserved reserved)
            rounds.Recover(reserved);
    }

    public void Write(CanonicalWriter writer)
    {
        context.Write(writer);
        rounds.Write(writer);
        election.Write(writer);
        pageTimes.Write(writer);
        var mark = leadership?.Mark ?? lastMark;
        writer.Ballot(mark.Ballot);
        writer.Number(mark.First);
        writer.Number(mark.Through);
        writer.Number((ulong)(own?.Retries ?? turn));
        writer.Node(toldLeader);
        writer.Flag(own is not null);
        own?.Write(writer);
        writer.Flag(candidacy is not null);
        candidacy?.Write(writer);
        leadership?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        context.Read(ref reader);
        rounds.Read(ref reader);
        election.Read(ref reader);
        pageTimes.Read(ref reader);
        lastMark = new Chosen(reader.Ballot(), reader.Number(), reader.Number());
        turn = (int)reader.Number();
        toldLeader = reader.Node();
        (own, candidacy, leadership) = (null, null, null);
        if (reader.Flag())
        {
            own = new OwnBallot(Ballot.None, context.Options.Retry);
            own.Read(ref reader);
        }
        if (reader.Flag())
        {
            candidacy = new Candidacy(own!, context, pageTimes);
            candidacy.Read(ref reader);
        }
        else if (own is not null)
        {
            leadership = new Leadership(own, 0, 1, null, context);
            leadership.Read(ref reader);
        }
    }
}
