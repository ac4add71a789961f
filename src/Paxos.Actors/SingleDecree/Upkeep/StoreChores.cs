using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Work on the store that the learner's timers trigger.</summary>
internal abstract record Chore : INoSerializationVerificationNeeded
{
    public sealed record Commit : Chore;

    public sealed record Upgrade : Chore;

    public sealed record Scrub : Chore;

    public sealed record Sweep : Chore;

    public sealed record Rewrite : Chore;

    public sealed record Repair : Chore;

    public sealed record TestWrite : Chore;
}

/// <summary>Schedules the learner's commits, and runs the upkeep of the store between them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Stop disposes of it.")]
internal sealed class StoreChores(
    GroupContext group,
    ChosenStore store,
    KnownValues known,
    CopyLimit limit,
    StoreReport report,
    IActorContext context,
    ITimerScheduler timers)
{
    // No caller waits for a commit. With this delay, a single client does not share the disk with a third sync for each decision.
    private static readonly TimeSpan CommitDelay = TimeSpan.FromMilliseconds(100);

    // The pause between two steps of a sweep leaves the disk and the processor to new decisions.
    private static readonly TimeSpan SweepPause = TimeSpan.FromMilliseconds(30);

    private readonly HoleRepair repair = new(store);
    private readonly StoreUpkeep upkeep = new(group.Node, store, context.GetLogger());
    private TimeSpan untilRewrite;

    private bool IsVoter => group.Configuration.IndexOfVoter(group.Node.Self.Id) >= 0;

    public void Start()
    {
        if (store.Index.LacksNames)
            context.Self.Tell(new Chore.Upgrade());
        if (group.Node.Settings.Scrub.IsOn)
            timers.StartSingleTimer(new Chore.Scrub(), new Chore.Scrub(), PacedScrub.FirstDelay);
        foreach (var voter in group.Configuration.Voters)
        {
            if (group.Node.Board.Peers.LastOf(voter.Id)?.Stored is { } announced)
                context.Self.Tell(new StoreAnnounced(announced));
        }
    }

    public void Stop() => upkeep.Dispose();

    public void Do(Chore chore, Effects effects)
    {
        switch (chore)
        {
            // Until this commit, the newest names of an earlier version's store have only one copy.
            case Chore.Upgrade when limit.HasRoom:
                store.Append([], store.State);
                break;
            case Chore.Scrub:
                timers.StartSingleTimer(new Chore.Scrub(), new Chore.Scrub(), upkeep.Scrub());
                break;
            case Chore.Rewrite when store.Damage is not null:
                untilRewrite = upkeep.Rewrite();
                break;
            case Chore.Sweep when store.Damage is null:
                upkeep.Sweep(known.MarkedRanges);
                break;
            case Chore.Repair:
                repair.OnRetry(effects);
                break;
            case Chore.TestWrite when report.NeedsTestWrite && store.Damage is null:
                store.Append([], store.State);
                report.OnWritten();
                break;
        }
    }

    public void ContinueRepair(Effects effects) => repair.Continue(effects);

    /// <summary>Asks the other members for a value whose row is damaged.</summary>
    public void AskPeersFor(string name)
    {
        foreach (var member in group.Configuration.Everyone.Where(member => member != group.Node.Self.Id))
            group.Send(member, name, new Learn());
    }

    public void OnMarked(RowsMarked marked)
    {
        if (marked.Items.Count > 0)
            report.OnWritten();
        // The mark may be durable long after the step that wrote it.
        if (upkeep.NeedsSweep(marked.Retired))
            Schedule(new Chore.Sweep(), SweepPause);
    }

    /// <summary>Publishes the condition of the store, and schedules the work that it needs next.</summary>
    public void AfterStep()
    {
        report.Publish(upkeep.Report());
        if (store.Damage is not null)
        {
            Schedule(new Chore.Rewrite(), untilRewrite);
            return;
        }
        if (upkeep.NeedsSweep(known.MarkedRanges))
            Schedule(new Chore.Sweep(), SweepPause);
        if (report.NeedsTestWrite)
            Schedule(new Chore.TestWrite(), group.Node.Settings.BackoffMax);
        var hasHoles = store.Holes.Count > 0;
        if (hasHoles)
            Schedule(new Chore.Repair(), group.Node.Settings.Retry.Max);
        // A node without a vote commits at once, because it has no acceptor whose syncs would have to wait.
        if (known.IsCommitDue || (known.HasWaiting && (hasHoles || !IsVoter)))
            context.Self.Tell(new Chore.Commit());
        else if (known.HasWaiting)
            Schedule(new Chore.Commit(), CommitDelay);
    }

    private void Schedule(Chore work, TimeSpan delay)
    {
        if (!timers.IsTimerActive(work))
            timers.StartSingleTimer(work, work, delay);
    }
}
