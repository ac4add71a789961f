using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>The plugin paxos.segment-journal, which keeps the records of the logs in a <see cref="SegmentStore"/>.</summary>
/// <remarks>The speed-up is measured by tests/Benchmarks/compare, in the lines with one client.</remarks>
internal sealed class SegmentJournal : BatchingJournal<SegmentStore>
{
    public const string Section = "paxos.segment-journal";

    /// <summary>The node sets it, because the segments are always in the data directory.</summary>
    public const string DirectorySetting = "segments-of-node";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RereadDelay = TimeSpan.FromSeconds(1);

    // After a power loss, the durable end lacks the commits of about this long.
    private static readonly TimeSpan EndSyncDelay = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly IScheduler scheduler = Context.System.Scheduler;
    private readonly EventStream events = Context.System.EventStream;
    private readonly Notices notices = Notices.Of(Context.System);
    private readonly CompactionFailures failures = new();
    private readonly SegmentJournalSettings settings;
    private readonly string directory;
    private bool isCompacting;

    // The store's number of records at the last step of a compaction.
    private ulong records;

    // Not null from the plan of a sync to its outcome.
    private ICancelable? endSync;

    public SegmentJournal(Config section)
        : this(new SegmentJournalSettings(section, SectionPath), section.GetString(DirectorySetting))
    {
    }

    private SegmentJournal(SegmentJournalSettings settings, string? directory)
        : base(settings.Batch)
    {
        this.settings = settings;
        this.directory = directory ?? throw new ConfigurationException($"The plugin {SectionPath} serves only the logs of a node. Select it with paxos.journal-plugin.");
    }

    protected override SegmentStore OpenStore()
    {
        var store = SegmentStore.Open(directory, settings.SegmentBytes);
        notices.Clear(NoticeTopic.Upkeep, directory, log);
        // The last process may have ended between a deletion and its compaction.
        OnDeleted(store);
        return store;
    }

    protected override void OnDeleted(SegmentStore store)
    {
        if (isCompacting || (!store.NeedsCompaction && store.DeletionFailure is null))
            return;
        isCompacting = true;
        BeginCompaction();
    }

    protected override void OnUsed(SegmentStore store)
    {
        if (endSync is null && store.EndFile.NeedsSync)
            endSync = scheduler.Advanced.ScheduleOnceCancelable(EndSyncDelay, () => Later(SyncEnd, OnEndFailed));
    }

    protected override bool ReceivePluginInternal(object message)
    {
        var sender = Sender;
        switch (message)
        {
            case ListSegments:
                Later(store => sender.Tell(new SegmentsListed(store.Ends)), _ => sender.Tell(new SegmentsListed([])));
                return true;
            // The sender asks again while the file exists.
            case Evacuate damaged:
                Later(store => Evacuate(store, damaged.Segment, sender), _ => { });
                return true;
            default:
                return base.ReceivePluginInternal(message);
        }
    }

    protected override void PostStop()
    {
        endSync?.Cancel();
        base.PostStop();
    }

    private void Evacuate(SegmentStore store, long segment, IActorRef scrub)
    {
        if (store.Evacuate(segment) is [_, ..] needed)
            scrub.Tell(new RecordsNeeded(needed));
        OnDeleted(store);
    }

    // Another thread waits for the disk, so no commit waits for two syncs.
    private void SyncEnd(SegmentStore store)
    {
        var sync = store.EndFile.BeginSync();
        _ = Platform.WriteInBackground(() =>
        {
            try
            {
                sync();
                Later(OnEndSynced, OnEndFailed);
            }
            catch (Exception e)
            {
                Later(
                    open =>
                    {
                        open.EndFile.OnSyncFailed();
                        OnEndFailed(e);
                    },
                    OnEndFailed);
            }
            return 0;
        });
    }

    private void OnEndSynced(SegmentStore store)
    {
        if (notices.Clear(NoticeTopic.Upkeep, DurableEndFile.Name, log))
            log.Info("The file {0} can be written again.", store.EndFile.Path);
        endSync = null;
    }

    private void OnEndFailed(Exception failure)
    {
        var text = $"The file {DurableEndFile.PathOf(directory)} could not be written. Until a retry succeeds, damage to the newest "
            + $"records may go unnoticed. Check the disk. {failure.Message}";
        notices.Raise(NoticeTopic.Upkeep, new Notice(DurableEndFile.Name, text), log);
        endSync = null;
    }

    // Any thread may call it.
    private void BeginCompaction() => InCompaction(store =>
    {
        store.DeleteUnneeded();
        Compact(store, before: store.Newest);
    });

    // Writes have their turn between two slices. The copies are not compacted again, because that might never end.
    private void Compact(SegmentStore store, long before)
    {
        if (store.Oldest < before && store.NeedsCompaction)
        {
            store.Compact(settings.CompactionBytes);
            failures.Clear();
            InCompaction(open => Compact(open, before));
        }
        else if (store.DeletionFailure is { } failure)
        {
            OnCompactionFailed(failure);
        }
        else
        {
            if (notices.Clear(NoticeTopic.Upkeep, directory, log))
                log.Info("The old segments in {0} are deleted.", directory);
            isCompacting = false;
        }
    }

    private void InCompaction(Action<SegmentStore> work) => Later(
        store =>
        {
            records = store.Records;
            work(store);
        },
        OnCompactionFailed);

    // The retry cannot wait for the next deletion, because the snapshot before it may need this space.
    private void OnCompactionFailed(Exception failure)
    {
        if (failures.IsFinal(failure, records))
        {
            // No compaction follows, so the damage stays in its place for the next start and for 'paxos doctor'.
            events.Publish(failure.InnerException is UnauthorizedAccessException
                ? new Damaged(
                    $"The journal {directory} cannot be compacted: {failure.Message}. Correct its permissions, and restart the node.",
                    NeedsRestart: true)
                : new Damaged($"The journal {directory} is damaged: {failure.Message}. It was read several times. "
                    + $"Without this record the node does not know what it promised. {StorageFault.WayBack("that directory")}"));
            return;
        }
        var text = $"The oldest segment in {directory} could not be deleted, so the journal grows until a retry succeeds. Check the disk "
            + $"and its permissions. {failure.Message}";
        notices.Raise(NoticeTopic.Upkeep, new Notice(directory, text), log);
        scheduler.Advanced.ScheduleOnce(CompactionFailures.IsOfRecord(failure) ? RereadDelay : RetryDelay, BeginCompaction);
    }
}
