using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Phase 1 at one ballot, for all slots that this node does not know to be chosen. The local acceptor must first be able to write, and the
/// local learner must know the configuration of the first slot.
/// </summary>
internal sealed class Candidacy(OwnBallot own, LeaderContext context, AnswerTimes pageTimes)
{
    private readonly NodeId self = context.Self;
    private readonly GroupView group = context.Group;
    private Preparation? preparation;

    /// <summary>The first slot of phase 1, or 0 if the local acceptor has not answered.</summary>
    public ulong From { get; private set; }

    public bool IsPreparing => preparation is not null && !IsCatchingUp;

    /// <summary>True if this node must first apply slots that the voters know to be chosen.</summary>
    public bool IsCatchingUp { get; private set; }

    public AdoptedEntries Adopted => preparation!.Adopted;

    public string Stage => IsCatchingUp ? "CatchingUp" : preparation is null ? "Looking" : "Preparing";

    // A restarted learner may not have reached this configuration again.
    private ulong LookedFor => Math.Max(From - 1, group.ConfigurationSlot);

    /// <summary>Asks the local acceptor first. If it cannot write, no other node is disturbed.</summary>
    public void Begin(Effects effects)
    {
        effects.Send(self, new Prepare(own.Ballot, 0));
        context.Retry.Start(effects);
    }

    /// <summary>Returns true if phase 1a can begin now.</summary>
    public bool OnApplied(ulong slot)
    {
        if (preparation is not null || From == 0 || slot < LookedFor)
            return false;
        // After a restart, the learner may be ahead of the acceptor, because the acceptor's journal only hints at what is chosen.
        From = slot + 1;
        return true;
    }

    /// <summary>Phase 1a.</summary>
    public void Prepare(ulong from, Now now, Effects effects)
    {
        From = from;
        preparation = new Preparation(from, group.Configuration, pageTimes, context.Options.Retry);
        preparation.Begin(now);
        foreach (var voter in group.Configuration.Voters.AsSpan())
            effects.Send(voter.Id, new Prepare(own.Ballot, from));
        context.Retry.Start(effects);
    }

    /// <summary>
    /// Phase 1b. Returns true if a quorum has promised, and this node has applied everything that the quorum knows to be chosen.
    /// </summary>
    public bool On(NodeId node, Promise promise, Now now, Effects effects)
    {
        if (preparation is null)
        {
            if (node == self && From == 0)
            {
                From = promise.From;
                effects.SendNow(self, new WhenApplied(LookedFor));
            }
            return false;
        }
        if (group.Configuration.IndexOfVoter(node) < 0)
            return false;
        if (preparation.On(node, promise, now))
            effects.Send(node, new Prepare(own.Ballot, promise.Next));
        if (!preparation.IsComplete)
            return false;
        var (through, knows) = preparation.Chosen;
        if (through < From)
            return true;
        if (!IsCatchingUp)
        {
            // One of these slots may hold a configuration, so this node must apply them before it proposes anything.
            IsCatchingUp = true;
            effects.SendNow(self, new Missing(From, through, knows) { IsOfCandidate = true });
            effects.SendNow(self, new WhenApplied(through));
        }
        return false;
    }

    /// <param name="last">What this node announced when it last led.</param>
    public void OnRetry(Chosen last, Now now, Effects effects)
    {
        if (preparation is not null)
        {
            if (IsCatchingUp)
                effects.SendNow(self, new WhenApplied(preparation.Chosen.Through));
            AskForPromises(preparation, now, effects);
        }
        else if (From == 0)
        {
            effects.Send(self, new Prepare(own.Ballot, 0));
        }
        else
        {
            // Perhaps only this node knows that the configuration is chosen, because it led then.
            if (group.ConfigurationSlot >= From && last.Through >= group.ConfigurationSlot)
                effects.SendNow(self, last);
            effects.SendNow(self, new WhenApplied(LookedFor));
        }
    }

    public void Expire() => preparation?.Expire();

    private void AskForPromises(Preparation current, Now now, Effects effects)
    {
        foreach (var voter in group.Configuration.Voters.AsSpan())
        {
            if (current.Repeat(voter.Id, now) is { } page)
                effects.Send(voter.Id, new Prepare(own.Ballot, page));
        }
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(From);
        writer.Flag(IsCatchingUp);
        writer.Flag(preparation is not null);
        preparation?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        From = reader.Number();
        IsCatchingUp = reader.Flag();
        if (!reader.Flag())
            return;
        preparation = new Preparation(From, group.Configuration, pageTimes, context.Options.Retry);
        preparation.Read(ref reader);
    }
}
