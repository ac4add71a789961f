using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Raft;

/// <summary>
/// Stores the log of one node, votes and leads. Term, vote and log are in one journal, because they must change together.
/// </summary>
internal sealed class Server : ILeadingRole, IStoredLog
{
    private readonly NodeId self;
    private readonly LeaderContext context;
    private readonly GroupView group;
    private readonly ServerLog log;
    private readonly CommittedEntries committed;
    private readonly Voting voting;
    private readonly ReceivedEntries received;

    // Exists while voting.IsLeading.
    private Leadership? leadership;

    private NodeId toldLeader;

    /// <exception cref="ArgumentException">The quorums are not majorities.</exception>
    public Server(NodeId self, Configuration first, LogOptions options, bool hasPreVotes = true)
    {
        if (first.Rule != QuorumRule.Majority(first.Voters.Length))
            throw new ArgumentException("Raft needs majorities, because several candidates of one term may ask for votes.", nameof(first));
        this.self = self;
        context = new LeaderContext(self, first, options);
        group = context.Group;
        log = new ServerLog(first);
        voting = new Voting(group, log, options, hasPreVotes);
        committed = new CommittedEntries(self, log, voting, options);
        received = new ReceivedEntries(group, log, committed, voting);
    }

    public NodeId Leader => leadership is null ? voting.Leader : leadership.Service is null ? default : self;

    public Ballot Ballot => new(voting.Term, leadership is not null ? self : voting.Leader != default ? voting.Leader : voting.Vote);

    public Configuration Configuration => group.Configuration;

    public Member? Find(NodeId node) => group.Configuration.Find(node);

    public bool IsStanding => voting.IsStanding || leadership is { Service: null };

    public string Stage => voting.Stage;

    public long QueuedBytes => context.Queue.Bytes;

    public ulong ProposedThrough => leadership is null ? 0 : log.Last;

    public ulong ChosenThrough => leadership is null ? 0 : log.Committed;

    ulong IStoredLog.TrimmedThrough => log.TrimmedThrough;

    // The log was once equal to that of a leader (P 5.3).
    ulong IStoredLog.CertainThrough => log.Last;

    // This log has no gaps.
    ulong IStoredLog.Detached(ulong slot) => 0;

    IEnumerable<StoredEntry> IStoredLog.After(ulong slot, Ballot at)
    {
        // If the log has another entry in the last slot of the snapshot, its later entries are those of a leader that lost them (P 5.3).
        if (slot != log.TrimmedThrough && !log.Has(slot, at.Round))
            yield break;
        for (var next = slot + 1; next <= log.Last; next++)
            yield return new StoredEntry(next, new Ballot(log.TermAt(next), default), log.From(next, maxBytes: 0)[0].Entry);
    }

    public void Limit(BatchLimits limits) => context.Limits = limits;

    public void HoldTime(bool holds, Now now, Effects effects) => context.Clock.Hold(holds, now, effects);

    public void Start(Now now, Effects effects)
    {
        voting.Start();
        received.FollowConfiguration(effects);
        effects.SendNow(self, new LogIsRead(log.Committed));
        effects.SendNow(self, new WhenApplied(0));
    }

    public void On(Connectivity view, Now now, Effects effects)
    {
        var before = group.Connectivity;
        group.Connectivity = view;
        voting.OnHearing(effects);
        EndLeadership(effects);
        leadership?.On(before, now, effects);
        Settle(effects);
    }

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case Answer { Term: var later } when later > voting.Term:
                voting.OnLaterTerm(later, effects);
                break;
            case AppendEntries m:
                received.On(from, m, effects);
                break;
            case InstallSnapshot m:
                received.On(from, m, effects);
                break;
            case Appended m when leadership?.Term == m.Term:
                leadership.On(from, m, now, effects);
                break;
            case Heartbeat m:
                // The answer is true even if the term is not durable yet, so it need not wait for the write.
                voting.Follow(from, m.Term, effects);
                // The sender may lead the later term too, and have begun to number its rounds again after a restart.
                effects.SendNow(from, new HeartbeatAnswer(voting.Term, m.Term == voting.Term ? m.Round : 0));
                break;
            case HeartbeatAnswer m when leadership?.Term == m.Term:
                leadership.On(from, m, now, effects);
                break;
            case Vouch m when from == self:
                effects.SendNow(m.Leader, new ConfirmRead(m.Id) { Vouched = new Ballot(voting.Term, m.Leader) });
                break;
            case PreVote m:
                voting.On(from, m, effects);
                leadership?.Replication.Announce(from, now, effects);
                break;
            case PreVoted m:
                voting.On(from, m, effects);
                break;
            case RequestVote m:
                voting.On(from, m, effects);
                if (voting.IsLeading)
                    leadership!.Replication.Announce(from, now, effects);
                break;
            case Voted m:
                if (voting.On(from, m, effects))
                    Lead(now, effects);
                break;
            case TimeoutNow m:
                voting.On(m, effects);
                break;
            case LeaderWanted m:
                voting.On(from, m, effects);
                leadership?.Replication.Announce(from, now, effects);
                break;
            case Fetch m:
                committed.On(from, m, effects);
                break;
            case Entries m:
                committed.On(m, effects);
                break;
            case Trim m when from == self:
                received.On(m, effects);
                break;
            case InForce m when from == self:
                received.On(m);
                break;
            case Applied m when from == self:
                // After a restart, only the learner knows what is committed.
                if (log.Has(m.Slot, m.At.Round))
                    committed.Commit(m.Slot, effects);
                leadership?.On(m, now, effects);
                break;
            case Due m when from == self:
                context.Clock.OnDue(m, now, effects);
                break;
            case Resign when from == self:
                voting.Resign(effects);
                break;
            case Reinstate when from == self:
                voting.Reinstate(effects);
                break;
            default:
                OnRequest(from, message, now, effects);
                break;
        }
        EndLeadership(effects);
        Settle(effects);
    }

    public void OnStopped(Effects effects) => voting.OnStopped(effects);

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        switch (timer)
        {
            case Timer.Stand:
                voting.OnTimer(effects);
                break;
            case Timer.Retry:
                context.Retry.OnFired();
                leadership?.OnRetry(now, effects);
                if (voting.WantsLeader)
                    voting.AskForLeader(effects);
                break;
            case Timer.Tick when context.Clock.OnTimer(now, effects):
                leadership!.Propose(now, effects);
                break;
            case Timer.Pace:
                context.Pace.OnFired();
                leadership?.StartReads(now, effects);
                leadership?.Propose(now, effects);
                break;
        }
        Settle(effects);
    }

    private void OnRequest(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case Submit m when leadership is null:
                Refuse(from, m.Id, Leader, effects);
                break;
            case Submit m when leadership.Service is { Successor: var successor } && successor != default:
                Refuse(from, m.Id, successor, effects);
                break;
            case Submit m:
                if (context.Queue.TryAdd(from, m, group, now, effects))
                    leadership.Propose(now, effects);
                break;
            case ConfirmRead m when leadership is null:
                Refuse(from, m.Id, Leader, effects);
                break;
            case ConfirmRead m:
                context.Reads.Add(from, m.Id, isVouched: m.Vouched.Round == leadership.Term);
                leadership.StartReads(now, effects);
                break;
            case Reconfigure m when leadership?.Service is null:
                Refuse(from, m.Id, Leader, effects);
                break;
            case Reconfigure m:
                leadership.On(from, m, now, effects);
                break;
            case Transfer m when leadership?.Service is null:
                Refuse(from, m.Id, Leader, effects);
                break;
            case Transfer m:
                leadership.On(from, m, now, effects);
                break;
        }
    }

    private static void Refuse(NodeId node, ulong id, NodeId leader, Effects effects) =>
        effects.SendNow(node, new Refused(id, Refusal.NotLeader, leader));

    private void Lead(Now now, Effects effects)
    {
        leadership = new Leadership(voting.Term, log, committed, context);
        leadership.Begin(now, effects);
    }

    private void EndLeadership(Effects effects)
    {
        if (leadership is { IsRemoved: true })
            voting.StepDown(effects);
        if (leadership is null || voting.IsLeading)
            return;
        leadership.Service?.End(voting.Leader, effects);
        leadership = null;
        context.Clock.End();
        context.Clock.IsTickWanted = false;
        context.Refuse(voting.Leader, effects);
        effects.StopTimer(Timer.Tick);
    }

    private void Settle(Effects effects)
    {
        if (voting.WantsLeader)
            context.Retry.Start(effects);
        context.FollowDistances(Leader, effects);
        if (Leader == toldLeader)
            return;
        toldLeader = Leader;
        effects.SendNow(self, new LeaderIs(toldLeader, Ballot));
    }

    public Event? Checkpoint() => log.TrimmedThrough == 0 ? null : log.Trimmed(voting.Term, voting.Vote);

    public void Recover(Event @event)
    {
        switch (@event)
        {
            case TermBegan e:
                voting.Recover(e.Term, e.Vote);
                break;
            case EntryWritten e:
                log.Recover(e);
                break;
            case RaftTrimmed e:
                voting.Recover(e.Term, e.Vote);
                log.Recover(e);
                break;
        }
    }

    public void Write(CanonicalWriter writer)
    {
        log.Write(writer);
        context.Write(writer);
        voting.Write(writer);
        received.Write(writer);
        writer.Node(toldLeader);
        leadership?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        log.Read(ref reader);
        context.Read(ref reader);
        voting.Read(ref reader);
        received.Read(ref reader);
        toldLeader = reader.Node();
        leadership = voting.IsLeading ? Leadership.Read(log, committed, context, ref reader) : null;
    }
}
