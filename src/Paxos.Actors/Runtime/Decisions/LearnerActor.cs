using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Hosts the learner of all decisions. It writes the chosen values to the store, and its marks to the journal. It waits for the disk, so
/// it has a dispatcher of its own.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of it.")]
internal sealed class LearnerActor(GroupContext group, DataDirectory directory, ChosenStore store, KnownValues known)
    : CompactingRoleActor(group.Node, group.PersistenceId(RoleNames.Learner, "")), IHost
{
    // No caller waits for a commit. With this delay, a single client does not share the disk with a third sync for each decision.
    private static readonly TimeSpan CommitDelay = TimeSpan.FromMilliseconds(100);

    // The pause between two steps of a sweep leaves the disk and the processor to new decisions.
    private static readonly TimeSpan SweepPause = TimeSpan.FromMilliseconds(30);

    // Fewer rows are copied within a moment.
    private const ulong FarBehindRows = 1000;

    private readonly StoreLearner learner = new(
        group.Node.Self, store, group.Node.Settings.DecisionPageBytes, group.Node.Board.Peers.HasRecentHeartbeat, group.Node.BurstPages)
    {
        RoundTripMs = peer => group.Node.Board.Hearing.RoundTripMs(peer),
    };

    private readonly CopyLimit limit = new(group, Context.GetLogger());
    private readonly HoleRepair repair = new(store);
    private readonly StoreUpkeep upkeep = new(group.Node, store, Context.GetLogger());
    private TimeSpan untilRewrite;
    private bool isOpen;
    private bool isRenewing;

    private DecisionBoard Board => Node.Board.Decisions;

    private bool IsVoter => group.Configuration.IndexOfVoter(Node.Self.Id) >= 0;

    private bool IsJoining => group.Configuration.Joining.Contains(Node.Self.Id);

    // A store that was copied after a retirement has fewer positions than its sources, so there only its cursors tell.
    private bool IsFarBehind => Board.Known is not null && Node.Board.Peers.LastOfAll.Any(peer =>
        peer.Stored is { } head && head.Position > Math.Max(known.Marked, known.State.CursorOf(head.Source)) + FarBehindRows);

    public static Props Props(GroupContext group, DataDirectory directory, ChosenStore store, KnownValues known) =>
        JournaledProps.Create(() => new LearnerActor(group, directory, store, known)).WithDispatcher("paxos.journal-dispatcher");

    protected override void Recover(Event @event) => learner.Recover(@event);

    protected override void Recovered() => Run(() =>
    {
        directory.MarkStore();
        store.Open(mayCreate: LastSequenceNr == 0);
        isOpen = true;
        Board.Witness.OnOpened(store.State.Head);
        learner.Start(Effects);
        if (!Effects.OfType<RowsLost>().Any())
            RefuseOldCopy();
        if (store.Index.LacksNames)
            Self.Tell(new Due.Upgrade());
        if (Node.Settings.Scrub.IsOn)
            Timers.StartSingleTimer(new Due.Scrub(), new Due.Scrub(), PacedScrub.FirstDelay);
        foreach (var voter in group.Configuration.Voters)
        {
            if (Node.Board.Peers.LastOf(voter.Id)?.Stored is { } announced)
                Self.Tell(new StoreAnnounced(announced));
        }
    });

    protected override void On(object message)
    {
        // A peer's page may arrive before its first heartbeat with a cursor.
        if (message is Delivery { Message: Rows page } && page.State.CursorOf(Node.Self) is > 0 and var cursor)
            Board.Witness.HearCursor(page.Source, cursor);
        if (isOpen)
            RefuseOldCopy();
        if (isOpen)
            Run(() => Dispatch(message));
    }

    protected override void Noted(Event @event)
    {
        base.Noted(@event);
        if (@event is not StoreMarked)
            return;
        KeepLastEvent(isUrgent: isRenewing);
        isRenewing = false;
    }

    // After an orderly restart, the node knows what it knew before. The next start writes the mark.
    protected override void PostStop()
    {
        upkeep.Dispose();
        try
        {
            if (isOpen && Node.Board.Refusal is null)
                Commit();
        }
        catch (Exception e) when (known.ReportIfFatal(e) || e is IOException or DbException)
        {
            // The votes for these values are still in the journals of the acceptors.
        }
        base.PostStop();
    }

    private void Dispatch(object message)
    {
        switch (message)
        {
            case Due.Commit:
                Commit();
                break;
            // Until this commit, the newest names of an earlier version's store have only one copy.
            case Due.Upgrade when limit.HasRoom:
                store.Append([], store.State);
                break;
            case Due.Scrub:
                Timers.StartSingleTimer(new Due.Scrub(), new Due.Scrub(), upkeep.Scrub());
                break;
            case Due.Rewrite when store.Damage is not null:
                untilRewrite = upkeep.Rewrite();
                break;
            case Due.Sweep when store.Damage is null:
                upkeep.Sweep(known.MarkedRanges);
                break;
            case Due.Repair:
                repair.OnRetry(Effects);
                break;
            case RenewRecords:
                isRenewing = true;
                Effects.Persist(new StoreMarked(store.State.Head));
                break;
            case StoreAnnounced { Head: var (voter, position) } when group.Configuration.Voters.Contains(voter):
                learner.Hear(voter, position, Effects);
                directory.PeerStores.Save();
                break;
            case Delivery { Message: Rows page } delivery:
                TakePage(delivery.From, page);
                break;
            case Delivery delivery:
                learner.On(delivery.From, delivery.Message, Effects);
                break;
            case Relayed { Told: InstancesTaken taken }:
                learner.Await(taken.Page, Effects);
                break;
            case TakeInstances take:
                learner.Learn([.. take.Items.Select(copy => new ChosenRow(copy.Name, copy.Chosen!.Value))], Effects);
                Effects.Tell(new Answered(Sender, take));
                break;
        }
    }

    private void RefuseOldCopy()
    {
        if (Board.Witness.Shortfall is not var (peer, position, began))
            return;
        isOpen = false;
        Effects.Clear();
        var lost = new LostRecords(Evidence.PeerCursor, store.Path, position, began) { Witness = peer.Id, Most = store.State.Head };
        Context.Parent.Tell(lost);
    }

    private void TakePage(NodeId from, Rows page)
    {
        if (store.Damage is not null)
            return;
        // A full node needs the ranges most.
        if (!limit.AdmitsPage(page, store.State.Count))
        {
            learner.TakeRanges(page, Effects);
            return;
        }
        learner.On(from, page, Effects, Node.Now);
        limit.Count(Effects.OfType<RowsMarked>().SelectMany(marked => marked.Items).Sum(row => row.Bytes));
    }

    private void Commit()
    {
        var rows = known.Waiting();
        if (rows.Count == 0 || store.Damage is not null)
            return;
        if (limit.HasRoom && (!IsJoining || learner.WantsValues(group.Configuration)))
        {
            learner.Learn(rows, Effects);
            limit.Count(rows.Sum(row => row.Bytes));
        }
        else
        {
            // A repair needs no room. No other value waits for the store any more, so no mark would end the trouble.
            if (rows.IntersectBy(store.Holes, row => row.Name).ToList() is [_, ..] repairs)
                learner.Learn(repairs, Effects);
            PublishTrouble(null);
        }
        known.Remove(rows);
    }

    private void Run(Action step)
    {
        store.MayUseFormat3 = RangeLimit.Of(Node.Board).AllowsMany;
        try
        {
            step();
        }
        catch (RewriteNeededException)
        {
            // The step has changed nothing, and its sender repeats it.
        }
        catch (Exception e)
        {
            OnStoreFailed(e);
            return;
        }
        repair.Continue(Effects);
        CarryOut(this);
        if (!isOpen)
            return;
        Publish();
        ScheduleWork();
    }

    private void Publish()
    {
        known.RangeCursors = learner.RangeCursors;
        var lags = learner.Lags(group.Configuration);
        Board.PublishStore(Board.Store with
        {
            Damage = upkeep.Report(),
            Lags = lags,
            IsFarBehind = lags && IsFarBehind,
            IsFull = !limit.HasRoom,
            CopyWait = limit.Wait,
        });
    }

    // The status shows the trouble as the reason why the node is not ready.
    private void PublishTrouble(string? trouble)
    {
        Node.Board.Reported.Notices.Replace(NoticeTopic.Store, trouble is null ? [] : [new Notice(trouble) { IsInStatus = false }], Log);
        Board.PublishStore(Board.Store with { Trouble = trouble });
    }

    private void ScheduleWork()
    {
        if (store.Damage is not null)
        {
            Schedule(new Due.Rewrite(), untilRewrite);
            return;
        }
        if (upkeep.NeedsSweep(known.MarkedRanges))
            Schedule(new Due.Sweep(), SweepPause);
        var hasHoles = store.Holes.Count > 0;
        if (hasHoles)
            Schedule(new Due.Repair(), Node.Settings.Retry.Max);
        // A node without a vote commits at once, because it has no acceptor whose syncs would have to wait.
        if (known.IsCommitDue || (known.HasWaiting && (hasHoles || !IsVoter)))
            Self.Tell(new Due.Commit());
        else if (known.HasWaiting)
            Schedule(new Due.Commit(), CommitDelay);
    }

    private void Schedule(Due work, TimeSpan delay)
    {
        if (!Timers.IsTimerActive(work))
            Timers.StartSingleTimer(work, work, delay);
    }

    // Nobody knows what a failed commit has left in the file. The next actor syncs it, and reads it again.
    private void OnStoreFailed(Exception failure)
    {
        isOpen = false;
        Context.Stop(Self);
        if (known.ReportIfFatal(failure))
            return;
        var cause = StorageFault.IsDiskFull(failure) ? "The disk is full. Free some space." : failure.Message;
        PublishTrouble($"The file {store.Path} cannot be used. {cause}");
        Context.System.EventStream.Publish(new JournalFailed(store.Path, failure));
    }

    void IHost.Persist(Event @event) => Write(@event);

    void IHost.Send(NodeId to, Message message)
    {
        if (message is Rows page)
            Board.Witness.OnSending(page.State.Head);
        group.Send(to, "", message);
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case RowsLost lost:
                isOpen = false;
                Context.Parent.Tell(new LostRecords(Evidence.StoreMark, store.Path, lost.Marked, lost.Head));
                return;
            case ValueWanted wanted:
                foreach (var member in group.Configuration.Everyone.Where(member => member != Node.Self.Id))
                    group.Send(member, wanted.Name, new Learn());
                return;
            case Answered answered:
                answered.To.Tell(answered.Answer);
                return;
            case RowsMarked marked:
                if (marked.Items.Count > 0 || !known.HasWaiting)
                    PublishTrouble(null);
                known.OnMarked(marked);
                // The mark may be durable long after the turn that wrote it.
                if (upkeep.NeedsSweep(marked.Retired))
                    Schedule(new Due.Sweep(), SweepPause);
                break;
        }
        Context.Parent.Tell(new Relayed(told));
    }

    private abstract record Due : INoSerializationVerificationNeeded
    {
        public sealed record Commit : Due;

        public sealed record Upgrade : Due;

        public sealed record Scrub : Due;

        public sealed record Sweep : Due;

        public sealed record Rewrite : Due;

        public sealed record Repair : Due;
    }
}
