using Akka.Configuration;
using Akka.Event;

namespace Paxos.Actors.Storage;

/// <summary>The plugin paxos.segment-journal, which keeps the records of the logs in a <see cref="SegmentStore"/>.</summary>
/// <remarks>It earns its place in tests/Benchmarks/compare, in the lines with one client.</remarks>
internal sealed class SegmentJournal : BatchingJournal<SegmentStore>
{
    public const string Section = "paxos.segment-journal";

    /// <summary>The node sets it, because the segments are always in the data directory.</summary>
    public const string DirectorySetting = "segments-of-node";

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly SegmentJournalSettings settings;
    private readonly string directory;
    private bool isCompacting;

    public SegmentJournal(Config section)
        : this(new SegmentJournalSettings(section, SectionPath), section.GetString(DirectorySetting))
    {
    }

    private SegmentJournal(SegmentJournalSettings settings, string? directory)
        : base(settings)
    {
        this.settings = settings;
        this.directory = directory ?? throw new ConfigurationException($"The plugin {SectionPath} serves only the logs of a node. Select it with paxos.journal-plugin.");
    }

    protected override SegmentStore OpenStore() => SegmentStore.Open(directory, settings.SegmentBytes);

    protected override void OnDeleted(SegmentStore store)
    {
        if (!isCompacting)
            CompactLater(before: store.Newest);
    }

    // Writes have their turn between two slices. The copies are not compacted again, because that might never end.
    private void CompactLater(long before)
    {
        isCompacting = true;
        Later(store => Compact(store, before), OnCompactionFailed);
    }

    private void Compact(SegmentStore store, long before)
    {
        isCompacting = false;
        if (store.Oldest >= before || !store.NeedsCompaction)
            return;
        store.Compact(settings.MoveBytes);
        CompactLater(before);
    }

    private void OnCompactionFailed(Exception failure)
    {
        isCompacting = false;
        log.Warning("The oldest segment in {0} could not be deleted. It is tried again with the next trimming. {1}", directory, failure.Message);
    }
}
