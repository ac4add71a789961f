using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>
/// What a leader does for clients and members, whichever protocol keeps the log. It exists only while the leader accepts commands.
/// </summary>
/// <remarks>
/// A configuration is proposed only when a quorum of its voters holds everything that was chosen when the change was requested. The next
/// change also waits until a quorum holds this configuration. Otherwise, the loss of one disk could lose chosen entries.
/// </remarks>
internal sealed class LeaderService(LeaderContext context, ProgressTracker progress, Applied applied)
{
    // After this many retries, a change of the members is refused.
    private const int ChangePatience = 5;

    private readonly NodeId self = context.Self;
    private readonly GroupView group = context.Group;
    private readonly CommandQueue queue = context.Queue;
    private readonly LogClock clock = context.Clock;
    private readonly LogOptions options = context.Options;
    private readonly LogUpgrades upgrades = new(context.Group, context.Options, applied);

    private PendingChange? change;

    private bool isChanging;

    // The preamble is the entry that must precede all commands. It has the rules that every caller relies on, and the succession.
    private bool isPreambleDue = applied.Rules < PreambleRules(context) || !context.Group.Configuration.Succession.IsNone;
    private bool awaitsPreamble;

    // The successor continues from the time of the last entry, so a handover ends with a tick.
    private bool isLastTickDue;

    public NodeId Successor { get; private set; }

    public bool HasPendingChange => change is not null;

    /// <summary>True if the leader is to propose newer rules, its own settings, or a newer version of the state machine.</summary>
    public bool IsUpgradeDue => upgrades.IsDue;

    // A promotion that the leader itself wants gives way to a change that a node asks for.
    private bool IsBusy => change is { IsAsked: true } || isChanging || Successor != default;

    // A quorum of the voters holds the entry of the configuration in force, so the next change may begin.
    private bool HasSettled => progress.Suffice(group.Configuration, group.ConfigurationSlot, group.Configuration);

    public bool WillVote(NodeId node) => group.Configuration.IndexOfVoter(node) < 0 && change?.Next.IndexOfVoter(node) >= 0;

    /// <summary>
    /// Returns the entry for the next slot, or null. When a configuration is chosen, the leader must call <see cref="OnChanged"/>, or drop
    /// this object.
    /// </summary>
    public Entry? NextEntry(Ballot ballot, int inFlight, Now now)
    {
        if (Successor != default)
        {
            if (!isLastTickDue)
                return null;
            isLastTickDue = false;
            return NextBatch(ballot, commands: default, now);
        }
        // Before any command, because the log may still be as an old release or the old cluster left it, or empty.
        if (isPreambleDue)
        {
            (isPreambleDue, awaitsPreamble) = (false, true);
            var succession = group.Configuration.Succession;
            var commands = upgrades.Use(PreambleRules(context));
            // The succession comes last, because it calls the state machine, and depends on the rules and the settings.
            return OwnBatch(ballot, succession.IsNone ? commands : [.. commands, new Command.Succeed(succession)], now);
        }
        // With Multi-Paxos, the next leader could otherwise fill that slot with a no-op, and keep the commands after it.
        awaitsPreamble &= inFlight > 0;
        if (awaitsPreamble)
            return null;
        if (change is { } next && MayBeProposed(next))
        {
            change = null;
            isChanging = true;
            return Entry.Of(next.Next);
        }
        if (upgrades.IsDue)
            return OwnBatch(ballot, upgrades.Take(), now);
        if (queue.IsEmpty && !clock.IsTickWanted)
            return null;
        if (!context.Slots.MayStart(inFlight, now.MonotonicMs) && !queue.FillsSlot)
            return null;
        context.Slots.OnStarted(now.MonotonicMs);
        return NextBatch(ballot, queue.IsEmpty ? default : queue.Take(), now);
    }

    // The leader need not hear the other members first. The founders have agreed on the first rules, and no node takes part with a peer
    // that lacks the oldest ones.
    private static ulong PreambleRules(LeaderContext context) =>
        Math.Max(context.Options.PreambleRules, context.Group.Configuration.FirstRules);

    private Entry OwnBatch(Ballot ballot, List<Command> commands, Now now) =>
        Entry.Of(new Batch(ballot, clock.Stamp(now), now.WallMs, new([.. commands.Select(command => command.Encode())])));

    private Entry NextBatch(Ballot ballot, EquatableArray<Value> commands, Now now)
    {
        clock.IsTickWanted = false;
        return Entry.Of(new Batch(ballot, clock.Stamp(now), now.WallMs, commands) { Limits = context.Limits });
    }

    /// <summary>Refuses a change of the members, or returns true if it is pending now.</summary>
    public bool On(NodeId from, Reconfigure message, ulong chosenThrough, Effects effects)
    {
        var configuration = group.Configuration;
        if (message.Next.Equals(configuration))
        {
            if (HasSettled)
                Refuse(Refusal.Settled);
            else
                Refuse(Refusal.Behind, progress.Lacking(configuration, group.ConfigurationSlot, configuration));
        }
        else if (IsBusy || message.Next.Epoch <= configuration.Epoch)
        {
            Refuse(Refusal.Conflict);
        }
        else if (!group.HearsQuorumOf(message.Next))
        {
            // If it were chosen, the log would stop until enough of its voters are reachable.
            Refuse(Refusal.NoQuorum);
        }
        else if (TooFarBehindToVote(message.Next, chosenThrough) is { Length: > 0 } behind)
        {
            Refuse(Refusal.Behind, behind);
        }
        else
        {
            change = new PendingChange(message.Next, chosenThrough, from, message.Id);
            return true;
        }
        return false;

        void Refuse(Refusal why, EquatableArray<NodeId> lacking = default) => effects.SendNow(from, new Refused(message.Id, why, self, lacking));
    }

    /// <summary>Refuses to hand over, or returns true if <see cref="Successor"/> is to lead after the next entries.</summary>
    public bool On(NodeId from, Transfer message, Effects effects)
    {
        if (isChanging || change is { IsAsked: true } || group.Configuration.IndexOfVoter(message.To) < 0)
        {
            effects.SendNow(from, new Refused(message.Id, Refusal.Conflict, self));
            return false;
        }
        if (!group.Hears(message.To))
        {
            effects.SendNow(from, new Refused(message.Id, Refusal.NoQuorum, self));
            return false;
        }
        if (message.To == self)
            return false;
        isLastTickDue |= Successor == default && clock.HasUserDeadline && !isPreambleDue && !awaitsPreamble;
        Successor = message.To;
        change = null;
        queue.RefuseAll(Successor, effects);
        return true;
    }

    /// <summary>The last proposed configuration is chosen, and the same leader goes on.</summary>
    public void OnChanged() => isChanging = false;

    public void KeepLeading() => (Successor, isLastTickDue) = (default, false);

    /// <summary>Gives a vote to a node that has caught up. Returns true if such a change is pending now.</summary>
    public bool Promote(ulong chosenThrough)
    {
        if (change is not null || IsBusy || !options.Promotes)
            return false;
        foreach (var node in group.Configuration.Joining)
        {
            if (HasCaughtUp(node, chosenThrough))
            {
                change = new PendingChange(group.Configuration.Promote(node), chosenThrough);
                return true;
            }
        }
        return false;
    }

    public void OnRetry(Effects effects)
    {
        // This change only waits for a free slot.
        if (change is not { } late || MayBeProposed(late))
            return;
        change = late with { Retries = late.Retries + 1 };
        if (change.Retries > ChangePatience)
            GiveUp(late, effects);
    }

    public void End(NodeId leader, Effects effects)
    {
        if (change is { IsAsked: true })
            effects.SendNow(change.Asker, new Refused(change.Id, Refusal.NotLeader, leader));
    }

    private bool MayBeProposed(PendingChange next) =>
        HasSettled && progress.Suffice(next.Next, next.Through, group.Configuration) && group.HearsQuorumOf(next.Next);

    private void GiveUp(PendingChange late, Effects effects)
    {
        change = null;
        // The joining nodes are asked again. Their answers start the next promotion.
        foreach (var node in group.Configuration.Joining)
            progress.Forget(node);
        if (!late.IsAsked)
            return;
        var lacking = HasSettled
            ? progress.Lacking(late.Next, late.Through, group.Configuration)
            : progress.Lacking(group.Configuration, group.ConfigurationSlot, group.Configuration);
        effects.SendNow(late.Asker, group.HearsQuorumOf(late.Next)
            ? new Refused(late.Id, Refusal.Behind, self, lacking)
            : new Refused(late.Id, Refusal.NoQuorum, self));
    }

    // A group that follows the first one does not wait for a silent node. That node has its vote already, and may never return. Until this
    // group has adopted the change, no spare node can join, so self-healing could not replace it.
    private ImmutableArray<NodeId> TooFarBehindToVote(Configuration next, ulong chosenThrough) =>
    [
        .. group.Configuration.Learners.Select(learner => learner.Id)
            .Where(learner => options.Promotes || group.Hears(learner))
            .Where(learner => next.IndexOfVoter(learner) >= 0 && !HasCaughtUp(learner, chosenThrough)),
    ];

    // A voter that lags or is down raises the number of votes that a quorum needs, but cannot give one. A voter whose version is too old
    // cannot apply the log.
    private bool HasCaughtUp(NodeId node, ulong chosenThrough) =>
        group.Hears(node)
        && progress.Knows(node, chosenThrough - Math.Min(chosenThrough, (ulong)options.PromoteWithin))
        && !group.Connectivity.LacksDecisions(node)
        && upgrades.AreSupportedBy(node);

    public void Write(CanonicalWriter writer)
    {
        upgrades.Write(writer);
        PendingChange.Write(change, writer);
        writer.Flag(isChanging);
        writer.Flag(isPreambleDue);
        writer.Flag(awaitsPreamble);
        writer.Flag(isLastTickDue);
        writer.Node(Successor);
    }

    public void Read(ref CanonicalReader reader)
    {
        upgrades.Read(ref reader);
        change = PendingChange.Read(ref reader);
        isChanging = reader.Flag();
        isPreambleDue = reader.Flag();
        awaitsPreamble = reader.Flag();
        isLastTickDue = reader.Flag();
        Successor = reader.Node();
    }
}
