using System.Diagnostics;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Actors.Reports;

/// <summary>Measures how long commands and slots stay in each stage. Slots are measured on the leader.</summary>
internal sealed class StageTimes(PaxosMeter meter, GroupId group)
{
    // More than a leader's window.
    private const int Remembered = 1024;

    private readonly TagList queue = meter.Tags(group.ToString(), Attributes.Stage, "queue");
    private readonly TagList quorum = meter.Tags(group.ToString(), Attributes.Stage, "quorum");
    private readonly TagList apply = meter.Tags(group.ToString(), Attributes.Stage, "apply");
    private readonly TagList call = meter.Tags(group.ToString(), Attributes.Stage, "call");

    // The time at which each slot was proposed. The proposer writes it, and the learner reads it long before the place is reused. Null
    // until the first command, because a node may have many idle groups.
    private (ulong Slot, long At)[]? proposedAt;
    private Ballot ballot;
    private ulong proposedThrough;
    private ulong chosenThrough;
    private long waitsSince;

    public void Submitted()
    {
        proposedAt ??= new (ulong, long)[Remembered];
        if (waitsSince == 0)
            waitsSince = meter.Time.GetTimestamp();
    }

    /// <param name="proposed">The last slot that was proposed. 0: the node does not lead.</param>
    public long Progressed(Ballot ballot, ulong proposed, ulong chosen)
    {
        if (proposed == 0)
            return 0;
        // Slots of an earlier ballot are not measured, because another leader may get them chosen.
        if (ballot != this.ballot)
            Begin(ballot, chosen);
        Chosen(chosen);
        var before = proposedThrough;
        while (proposedThrough < proposed)
            Proposed(++proposedThrough);
        return (long)(proposedThrough - before);
    }

    public void Applied(ulong slot) => Record(slot, apply);

    public void Completed(long since) => meter.Passed(since, call);

    private void Begin(Ballot ballot, ulong chosen)
    {
        this.ballot = ballot;
        proposedThrough = chosen;
        chosenThrough = chosen;
        if (proposedAt is not null)
            Array.Clear(proposedAt);
    }

    private void Proposed(ulong slot)
    {
        if (proposedAt is not null)
            proposedAt[slot % Remembered] = (slot, meter.Time.GetTimestamp());
        if (waitsSince != 0)
            meter.Passed(waitsSince, queue);
        waitsSince = 0;
    }

    private void Chosen(ulong through)
    {
        for (var slot = Math.Max(chosenThrough + 1, through - Math.Min(through, Remembered - 1)); slot <= through; slot++)
            Record(slot, quorum);
        chosenThrough = Math.Max(chosenThrough, through);
    }

    private void Record(ulong slot, in TagList stage)
    {
        if (proposedAt?[slot % Remembered] is var (of, at) && of == slot && at != 0)
            meter.Passed(at, stage);
    }
}
