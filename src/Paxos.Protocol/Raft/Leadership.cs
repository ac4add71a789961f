using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Raft;

/// <summary>
/// The leader of one term. It only appends to its log, and its first entry is empty, because it commits earlier entries only together with
/// one of its own term (P 5.4.2). When it has applied that entry, it accepts commands.
/// </summary>
internal sealed class Leadership(ulong term, ServerLog log, CommittedEntries committed, LeaderContext context)
{
    // After this many retries without a committed entry, the log's time stops. The voters may answer heartbeats although they cannot write.
    private const int StallPatience = 5;

    // After this many retries, the leader no longer waits for its successor.
    private const int SuccessorPatience = 10;

    private readonly NodeId self = context.Self;
    private readonly GroupView group = context.Group;
    private readonly ReadRounds reads = context.Reads;
    private readonly LogOptions options = context.Options;

    // After this many retries without its own state, the leader asks the other voters in turn to lead. Its snapshot may be damaged, and
    // another node's snapshot may be large. Until the leader has restored it, the group would serve nobody.
    private const int StatePatience = 20;

    // The slot of the first entry of this term.
    private ulong barrier;

    // The commit index that this class has seen.
    private ulong seenCommitted = log.Committed;

    // Retries since the last entry was committed, up to StallPatience + 1, and since the successor was named.
    private int stalls;
    private int handoverRetries;

    // Retries since the first entry of this term was committed, while this node has not applied it.
    private int stateRetries;

    public ulong Term => term;

    public Replication Replication { get; } = new(term, log, context);

    /// <summary>Null until this leader accepts commands.</summary>
    public LeaderService? Service { get; private set; }

    /// <summary>True if the leader has committed a configuration in which it has no vote. Then it must step down (T 4.2.2).</summary>
    public bool IsRemoved => log.InForce.Slot <= log.Committed && group.Configuration.IndexOfVoter(self) < 0;

    private Ballot Ballot => new(term, self);

    private int InFlight => (int)(log.Last - log.Committed);

    private bool TimePasses => group.HearsQuorum && stalls <= StallPatience;

    private bool IsIdle =>
        Service is { HasPendingChange: false } service
        && service.Successor == default
        && InFlight == 0
        && !reads.IsUnderWay
        && !Replication.IsUnderWay;

    public void Begin(Now now, Effects effects)
    {
        Replication.OnConfiguration();
        barrier = log.Last + 1;
        // The empty batch carries the term, so that every snapshot knows the term of its last slot.
        Append(Entry.Of(new Batch(Ballot, 0, now.WallMs, default)), effects);
        Replication.Send(now, effects);
    }

    public void Propose(Now now, Effects effects)
    {
        context.Queue.RefuseOverdue(self, now.MonotonicMs, effects);
        while (InFlight < options.Window && Service?.NextEntry(Ballot, InFlight, now) is { } entry)
            Append(entry, effects);
        Replication.Send(now, effects);
        PaceWaiting(now, effects);
    }

    /// <summary>A member has answered, or this server's own disk has written an entry.</summary>
    public void On(NodeId from, Appended answer, Now now, Effects effects)
    {
        Replication.On(from, answer, now, effects);
        committed.Commit(Replication.CommittedThrough, effects);
        GoOn(now, effects);
    }

    /// <summary>After the first entry of the term is applied, the leader accepts commands.</summary>
    public void On(Applied applied, Now now, Effects effects)
    {
        if (Service is not null || barrier > log.Committed || applied.Slot < barrier)
            return;
        Service = new LeaderService(context, Replication.Progress, applied);
        context.Clock.Start(applied.TimeMs, group.HearsQuorum, now, effects);
        GoOn(now, effects);
    }

    /// <summary>
    /// The commit index of this leader includes everything that was acknowledged before, because it has committed an entry of its own term.
    /// A majority must still confirm that there was no later leader when the read arrived (T 6.4).
    /// </summary>
    public void StartReads(Now now, Effects effects)
    {
        if (Service is not null && reads.TryStart(group.Configuration, log.Committed, now))
        {
            if (!context.IsReadShort)
                AskToConfirm(effects);
            reads.Confirm(self, reads.Round, effects);
            context.Retry.Start(effects);
        }
        PaceWaiting(now, effects);
    }

    public void On(NodeId from, HeartbeatAnswer answer, Now now, Effects effects)
    {
        reads.Confirm(from, answer.Round, effects);
        StartReads(now, effects);
    }

    public void On(NodeId from, Reconfigure message, Now now, Effects effects)
    {
        // Majorities of two configurations have a common voter only if they differ in one vote (T 4.1).
        if (!message.Next.Equals(group.Configuration) && !DiffersInOneVote(group.Configuration, message.Next))
            effects.SendNow(from, new Refused(message.Id, Refusal.Conflict, self));
        else if (Service!.On(from, message, log.Committed, effects))
            Propose(now, effects);
        context.Retry.Start(effects);
    }

    public void On(NodeId from, Transfer message, Now now, Effects effects)
    {
        if (!Service!.On(from, message, effects))
            return;
        handoverRetries = 0;
        Propose(now, effects);
        TellSuccessor(effects);
        context.Retry.Start(effects);
    }

    public void On(Connectivity before, Now now, Effects effects)
    {
        foreach (var (node, pong) in group.Connectivity.Heard)
        {
            if (before.Heard.TryGetValue(node, out var old) && old.Boot == pong.Boot && old.BootOf(self) == pong.BootOf(self))
                continue;
            Replication.Announce(node, now, effects);
        }
        context.Clock.Follow(TimePasses, now, effects);
        if (group.Connectivity.HasCopyEnded(before))
            GoOn(now, effects);
        if (Service is { IsUpgradeDue: true })
            Propose(now, effects);
        context.Retry.Start(effects);
    }

    public void OnRetry(Now now, Effects effects)
    {
        stalls = InFlight == 0 ? 0 : Math.Min(stalls + 1, StallPatience + 1);
        context.Clock.Follow(TimePasses, now, effects);
        Replication.OnRetry(now, effects);
        if (reads.IsUnderWay)
            AskToConfirm(effects);
        if (Service is { } service)
        {
            if (service.Successor != default && ++handoverRetries > SuccessorPatience)
                service.KeepLeading();
            TellSuccessor(effects);
            service.OnRetry(effects);
        }
        else if (barrier <= log.Committed)
        {
            effects.SendNow(self, new WhenApplied(barrier));
            if (++stateRetries > StatePatience)
                AskToLead(group.Configuration.Voters[stateRetries % group.Configuration.Voters.Length].Id, effects);
        }
        Propose(now, effects);
        if (!IsIdle)
            context.Retry.Start(effects);
    }

    private void GoOn(Now now, Effects effects)
    {
        if (log.Committed > seenCommitted)
        {
            if (seenCommitted < barrier && barrier <= log.Committed)
                effects.SendNow(self, new WhenApplied(barrier));
            if (seenCommitted < log.InForce.Slot && log.InForce.Slot <= log.Committed)
                Service?.OnChanged();
            seenCommitted = log.Committed;
            stalls = 0;
            context.Clock.Follow(TimePasses, now, effects);
        }
        if (Service?.Promote(seenCommitted) == true)
            context.Retry.Start(effects);
        Propose(now, effects);
        TellSuccessor(effects);
        StartReads(now, effects);
    }

    private void PaceWaiting(Now now, Effects effects)
    {
        if (Service is not null)
            context.PaceWaiting(InFlight, now, effects);
    }

    private void Append(Entry entry, Effects effects)
    {
        var slot = log.Last + 1;
        log.Write(slot, new Written(term, entry), effects);
        effects.Send(self, new Appended(term, IsMatch: true, slot, 0, 0, 0));
        if (entry.Kind == EntryKind.Configuration)
        {
            group.Adopt(log.InForce.Configuration, log.InForce.Slot);
            Replication.OnConfiguration();
            // The voters of the round have changed.
            reads.Restart();
        }
        context.Retry.Start(effects);
    }

    private void AskToConfirm(Effects effects)
    {
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (voter.Id != self && !reads.IsConfirmedBy(voter.Id))
                effects.SendNow(voter.Id, new Heartbeat(term, reads.Round));
        }
    }

    private void TellSuccessor(Effects effects)
    {
        if (Service is { } service)
            AskToLead(service.Successor, effects);
    }

    // The successor must have the whole log, or the others would not vote for it (T 3.10).
    private void AskToLead(NodeId successor, Effects effects)
    {
        if (Replication.HasAll(successor))
            effects.SendNow(successor, new TimeoutNow(term));
    }

    private static bool DiffersInOneVote(Configuration before, Configuration next) =>
        next.Rule == QuorumRule.Majority(next.Voters.Length)
        && before.Voters.Count(voter => !next.Voters.Contains(voter)) + next.Voters.Count(voter => !before.Voters.Contains(voter)) <= 1;

    public void Write(CanonicalWriter writer)
    {
        writer.Number(term);
        Replication.Write(writer);
        foreach (var number in (ReadOnlySpan<ulong>)[barrier, seenCommitted, (ulong)stalls, (ulong)handoverRetries, (ulong)stateRetries])
            writer.Number(number);
        writer.Flag(Service is not null);
        Service?.Write(writer);
    }

    public static Leadership Read(ServerLog log, CommittedEntries committed, LeaderContext context, ref CanonicalReader reader)
    {
        var read = new Leadership(reader.Number(), log, committed, context);
        read.Replication.Read(ref reader);
        read.barrier = reader.Number();
        read.seenCommitted = reader.Number();
        read.stalls = (int)reader.Number();
        read.handoverRetries = (int)reader.Number();
        read.stateRetries = (int)reader.Number();
        if (reader.Flag())
        {
            read.Service = new LeaderService(context, read.Replication.Progress, new Applied(0, 0));
            read.Service.Read(ref reader);
        }
        return read;
    }
}
