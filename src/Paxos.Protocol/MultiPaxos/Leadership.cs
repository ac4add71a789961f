using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Phase 2 at one ballot and in one configuration. The leader proposes what phase 1 has found, and then a no-op. When it has applied the
/// no-op, it accepts commands.
/// </summary>
/// <remarks>
/// Nothing is proposed behind a configuration until it is chosen. Then phase 1 begins again in the new configuration, at the same ballot.
/// </remarks>
/// <param name="first">The first slot that this node has proposed at its ballot.</param>
/// <param name="from">The first slot to propose now.</param>
internal sealed class Leadership(OwnBallot own, ulong first, ulong from, AdoptedEntries? adopted, LeaderContext context)
{
    // After this many retries without a chosen entry, the log's time stops. The voters may answer heartbeats although they cannot write.
    private const int StallPatience = 5;

    // After this many retries, the leader no longer waits for its successor.
    private const int SuccessorPatience = 10;

    private readonly NodeId self = context.Self;
    private readonly GroupView group = context.Group;
    private readonly ReadRounds reads = context.Reads;
    private readonly LogOptions options = context.Options;
    private readonly ProposedSlots slots = new();
    private readonly IdleVoters idle = new();

    private readonly ProgressTracker progress = new();
    private ulong first = first;
    private ulong next = from;
    private ulong chosenThrough = from - 1;

    private ulong toldThrough = from - 1;
    private ulong learnersToldThrough = from - 1;

    // The slots of the leader's first no-op, and of a configuration that is not chosen yet, or 0.
    private ulong barrier;
    private ulong fence;

    // Retries since the last entry was chosen, up to StallPatience + 1.
    private int stalls;

    // This node's acceptor has not confirmed a short read, so reads ask all voters until it confirms one.
    private bool isOwnAcceptorSilent;

    public Ballot Ballot => own.Ballot;

    public ulong ProposedThrough => next - 1;

    public ulong ChosenThrough => chosenThrough;

    /// <summary>Null until this leader accepts commands.</summary>
    public LeaderService? Service { get; private set; }

    public Chosen Mark => new(own.Ballot, first, chosenThrough);

    /// <summary>True if the leader has no message to repeat.</summary>
    public bool IsIdle => Service is { HasPendingChange: false } service && service.Successor == default && slots.Count == 0 && !reads.IsUnderWay && !IsSomebodyBehind();

    private bool TimePasses => group.HearsQuorum && stalls <= StallPatience;

    /// <summary>Phase 2a, as long as there is room in the window and something to propose.</summary>
    public void Propose(Now now, Effects effects)
    {
        context.Queue.RefuseOverdue(self, now.MonotonicMs, effects);
        while (slots.Count < options.Window && fence == 0 && NextEntry(now) is { } entry)
        {
            if (entry.Kind == EntryKind.Configuration)
                fence = next;
            Assertion.Holds(next > chosenThrough, Assertion.ChosenStaysChosen, "A leader proposes an entry for a slot that it knows to be chosen.");
            var slot = next++;
            slots.Add(slot, entry, group.Configuration, new Unanswered(now, own.Answers.Wait()));
            toldThrough = chosenThrough;
            idle.OnTold();
            foreach (var voter in group.Configuration.Voters.AsSpan())
                effects.Send(voter.Id, new Accept(own.Ballot, slot, entry, first, chosenThrough));
            context.Retry.Start(effects);
        }
        if (toldThrough < chosenThrough)
            AnnounceToWaiting(now, effects);
        if (learnersToldThrough < chosenThrough)
            AnnounceToLearners(effects);
        // A successor, and the voters of the next configuration, need the whole log.
        if (Service is not { HasPendingChange: false } service || service.Successor != default)
            AnnounceToIdle(effects);
        PaceWaiting(now, effects);
    }

    private void PaceWaiting(Now now, Effects effects)
    {
        if (Service is not null)
            context.PaceWaiting(slots.Count, now, effects);
    }

    private Entry? NextEntry(Now now)
    {
        if (adopted is not null && next <= adopted.Last)
            return adopted.EntryAt(next);
        if (barrier == 0)
        {
            adopted = null;
            barrier = next;
            return Entry.NoOp;
        }
        return Service?.NextEntry(own.Ballot, slots.Count, now);
    }

    /// <summary>Phase 2b. Returns the configuration that is chosen now and ends this leadership, or null.</summary>
    public Configuration? On(NodeId node, Accepted accepted, Now now, Effects effects)
    {
        if (accepted.CanWait)
            idle.OnIdle(node, accepted.Slot);
        else
            Wake(node, effects);
        if (slots.On(node, accepted) is { } complete)
            own.Answers.Add(complete.Request, now);
        var before = chosenThrough;
        while (slots.TakeChosen() is { } chosen)
        {
            chosenThrough = chosen.Slot;
            own.Retries = 0;
            if (chosen.Slot == barrier)
                effects.SendNow(self, new WhenApplied(barrier));
            if (chosen.Slot != fence)
                continue;
            if (Configuration.Decode(chosen.Entry.Value) is var configuration && configuration.Epoch > group.Configuration.Epoch)
                return configuration;
            // A deposed leader left this configuration behind, and the members were changed since. Every learner ignores it too.
            fence = 0;
        }
        if (chosenThrough == before)
            return null;
        stalls = 0;
        context.Clock.Follow(TimePasses, now, effects);
        Propose(now, effects);
        TellSuccessor(effects);
        return null;
    }

    /// <summary>After the first no-op is applied, the leader accepts commands.</summary>
    public void On(Applied applied, Now now, Effects effects)
    {
        if (Service is not null || barrier == 0 || barrier > chosenThrough || applied.Slot < barrier)
            return;
        Service = new LeaderService(context, progress, applied);
        own.Retries = 0;
        context.Clock.Start(applied.TimeMs, group.HearsQuorum, now, effects);
        Propose(now, effects);
        StartReads(now, effects);
    }

    public void StartReads(Now now, Effects effects)
    {
        if (Service is not null && reads.TryStart(group.Configuration, chosenThrough, now))
        {
            if (context.IsReadShort && !isOwnAcceptorSilent)
                effects.SendNow(self, new Confirm(own.Ballot, reads.Round));
            else
                AskToConfirm(effects);
            context.Retry.Start(effects);
        }
        PaceWaiting(now, effects);
    }

    public void On(NodeId from, Confirmed confirmed, Now now, Effects effects)
    {
        isOwnAcceptorSilent &= from != self;
        reads.Confirm(from, confirmed.Round, effects);
        StartReads(now, effects);
    }

    public void On(NodeId from, Learned learned, Now now, Effects effects)
    {
        progress.Add(from, learned.Through, learned.IsInMemory);
        if (Service?.Promote(chosenThrough) == true)
            BeginChange(now, effects);
        if (Service is { HasPendingChange: true })
            Propose(now, effects);
    }

    public void On(NodeId from, Reconfigure message, Now now, Effects effects)
    {
        if (Service!.On(from, message, chosenThrough, effects))
            BeginChange(now, effects);
    }

    public void On(NodeId from, Transfer message, Now now, Effects effects)
    {
        if (!Service!.On(from, message, effects))
            return;
        Propose(now, effects);
        TellSuccessor(effects);
        context.Retry.Start(effects);
    }

    public void On(Connectivity before, Now now, Effects effects)
    {
        // A node that was away, has restarted, or hears this node again may not know who leads, nor what is chosen.
        foreach (var (node, pong) in group.Connectivity.Heard)
        {
            if (before.Heard.TryGetValue(node, out var old) && old.Boot == pong.Boot && old.BootOf(self) == pong.BootOf(self))
                continue;
            progress.Forget(node);
            AskForProgress(node, effects);
        }
        if (group.Connectivity.HasCopyEnded(before) && Service?.Promote(chosenThrough) == true)
            BeginChange(now, effects);
        if (Service is { IsUpgradeDue: true })
            Propose(now, effects);
        context.Retry.Start(effects);
    }

    public void FollowQuorum(Now now, Effects effects) => context.Clock.Follow(TimePasses, now, effects);

    /// <summary>Lets the next timer repeat all Accepts, because a node is back.</summary>
    public void Expire()
    {
        foreach (var proposed in slots)
            proposed.Request.Expire(options.Retry);
    }

    public void OnRetry(Now now, Effects effects)
    {
        stalls = slots.Count == 0 ? 0 : Math.Min(stalls + 1, StallPatience + 1);
        context.Clock.Follow(TimePasses, now, effects);
        Repeat(now, effects);
        if (reads.IsUnderWay)
        {
            isOwnAcceptorSilent |= context.IsReadShort;
            AskToConfirm(effects);
        }
        if (Service is null && barrier > 0 && barrier <= chosenThrough)
            effects.SendNow(self, new WhenApplied(barrier));
        if (Service is { } service)
        {
            if (service.Successor != default && ++own.Retries > SuccessorPatience)
            {
                own.Retries = 0;
                service.KeepLeading();
                Propose(now, effects);
            }
            else
            {
                TellSuccessor(effects);
            }
            service.OnRetry(effects);
        }
        AskWhoIsBehind(effects);
    }

    public void Announce(Effects effects)
    {
        toldThrough = chosenThrough;
        idle.OnTold();
        foreach (var voter in group.Configuration.Voters.AsSpan())
            effects.SendNow(voter.Id, Mark);
        AnnounceToLearners(effects);
    }

    /// <summary>Somebody waits on this node, so it learns at once what is chosen.</summary>
    public void Wake(NodeId node, Effects effects)
    {
        if (idle.Wake(node, next))
            effects.SendNow(node, Mark);
    }

    /// <summary>Sends each Chosen that was held back.</summary>
    public void AnnounceToIdle(Effects effects)
    {
        while (idle.Release() is { } voter)
            effects.SendNow(voter, Mark);
    }

    private void AnnounceToWaiting(Now now, Effects effects)
    {
        toldThrough = chosenThrough;
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (idle.TryHold(voter.Id))
                context.Pace.Start(now.MonotonicMs + (ulong)LogOptions.ChosenWithin.TotalMilliseconds, now, effects);
            else
                effects.SendNow(voter.Id, Mark);
        }
    }

    // Learners get no Accept, which would tell them.
    private void AnnounceToLearners(Effects effects)
    {
        learnersToldThrough = chosenThrough;
        foreach (var learner in group.Configuration.Learners.AsSpan())
            effects.SendNow(learner.Id, Mark);
    }

    private void AskToConfirm(Effects effects)
    {
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (!reads.IsConfirmedBy(voter.Id))
                effects.SendNow(voter.Id, new Confirm(own.Ballot, reads.Round));
        }
    }

    private void BeginChange(Now now, Effects effects)
    {
        AskWhoIsBehind(effects);
        context.Retry.Start(effects);
        Propose(now, effects);
    }

    private void TellSuccessor(Effects effects)
    {
        if (Service is { } service && service.Successor != default && slots.Count == 0)
            effects.SendNow(service.Successor, new TakeOver(own.Ballot));
    }

    private void Repeat(Now now, Effects effects)
    {
        var size = 0;
        foreach (var proposed in slots)
        {
            if (size > options.PageBytes)
                break;
            if (!proposed.Request.TryRepeat(now, options.Retry))
                continue;
            size += proposed.Entry.Size;
            foreach (var voter in group.Configuration.Voters.AsSpan())
            {
                if (!proposed.Accepted.Contains(voter.Id))
                    effects.Send(voter.Id, new Accept(own.Ballot, proposed.Slot, proposed.Entry, first, chosenThrough));
            }
        }
    }

    private void AskForProgress(NodeId node, Effects effects) =>
        effects.SendNow(node, new Chosen(own.Ballot, first, chosenThrough, WantsLearned: true, IsToVote: Service?.WillVote(node) == true));

    private void AskWhoIsBehind(Effects effects)
    {
        foreach (var node in group.Configuration.Everyone.AsSpan())
        {
            if (IsBehind(node))
                AskForProgress(node, effects);
        }
    }

    private bool IsSomebodyBehind()
    {
        foreach (var node in group.Configuration.Everyone.AsSpan())
        {
            if (IsBehind(node))
                return true;
        }
        return false;
    }

    // Nodes with a vote, or that are to get one, must hold the log on disk. Other members may hold it in memory.
    private bool IsBehind(NodeId node) =>
        group.Hears(node)
        && !(group.Configuration.IndexOfVoter(node) >= 0 || Service?.WillVote(node) == true
            ? progress.Holds(node, chosenThrough)
            : progress.Knows(node, chosenThrough));

    public void Write(CanonicalWriter writer)
    {
        writer.Flag(adopted is not null);
        adopted?.Write(writer);
        slots.Write(writer);
        progress.Write(writer);
        idle.Write(writer);
        foreach (var number in (ReadOnlySpan<ulong>)[first, next, chosenThrough, toldThrough, learnersToldThrough, barrier, fence, (ulong)stalls])
            writer.Number(number);
        writer.Flag(isOwnAcceptorSilent);
        writer.Flag(Service is not null);
        Service?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        adopted = reader.Flag() ? new AdoptedEntries(1) : null;
        adopted?.Read(ref reader);
        slots.Read(group.Configuration, ref reader);
        progress.Read(ref reader);
        idle.Read(ref reader);
        first = reader.Number();
        next = reader.Number();
        chosenThrough = reader.Number();
        toldThrough = reader.Number();
        learnersToldThrough = reader.Number();
        barrier = reader.Number();
        fence = reader.Number();
        stalls = (int)reader.Number();
        isOwnAcceptorSilent = reader.Flag();
        if (!reader.Flag())
            return;
        Service = new LeaderService(context, progress, new Applied(0, 0));
        Service.Read(ref reader);
    }
}
