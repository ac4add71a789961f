using Akka.Configuration;
using Akka.Event;

namespace Paxos.Actors.Storage;

/// <summary>The plugin paxos.segment-journal, which keeps the records of the logs in a <see cref="SegmentStore"/>.</summary>
/// <remarks>The speed-up is measured by tests/Benchmarks/compare, in the lines with one client.</remarks>
internal sealed class SegmentJournal : BatchingJournal<SegmentStore>
{
    public const string Section = "paxos.segment-journal";

    /// <summary>The node sets it, because the segments are always in the data directory.</summary>
    public const string DirectorySetting = "segments-of-node";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly SegmentJournalSettings settings;
    private readonly string directory;
    private bool isCompacting;
    private bool hasWarned;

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
        // The last process may have ended between a deletion and its compaction.
        OnDeleted(store);
        return store;
    }

    protected override void OnDeleted(SegmentStore store)
    {
        if (isCompacting || !store.NeedsCompaction)
            return;
        isCompacting = true;
        BeginCompaction();
    }

    // Any thread may call it.
    private void BeginCompaction() => Later(
        store =>
        {
            store.DeleteUnneeded();
            Compact(store, before: store.Newest);
        },
        OnCompactionFailed);

    // Writes have their turn between two slices. The copies are not compacted again, because that might never end.
    private void Compact(SegmentStore store, long before)
    {
        if (store.Oldest >= before || !store.NeedsCompaction)
        {
            (isCompacting, hasWarned) = (false, false);
            return;
        }
        store.Compact(settings.CompactionBytes);
        Later(open => Compact(open, before), OnCompactionFailed);
    }

    // The retry cannot wait for the next deletion, because the snapshot before it may need this space.
    private void OnCompactionFailed(Exception failure)
    {
        if (!hasWarned)
            log.Warning("The oldest segment in {0} could not be deleted, so the journal grows until a retry succeeds. {1}", directory, failure.Message);
        hasWarned = true;
        Context.System.Scheduler.Advanced.ScheduleOnce(RetryDelay, BeginCompaction);
    }
}
