using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>The settings of every <see cref="BatchingJournal{TStore}"/>.</summary>
/// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
internal sealed class BatchSettings(SettingReader read)
{
    public int CommitBytes { get; } = read.AtLeastOne("commit-bytes");

    public int ReplayRows { get; } = read.AtLeastOne("replay-rows");

    public int ReplayBytes { get; } = read.AtLeastOne("replay-bytes");
}

internal sealed class SqliteJournalSettings
{
    public SqliteJournalSettings(Config section, string path)
    {
        var read = new SettingReader(section, path);
        Batch = new BatchSettings(read);
        ConnectionString = read.Text("connection-string");
        MayInitialize = read.Flag("auto-initialize");
        DeleteRows = read.AtLeastOne("delete-rows");
        DeleteBytes = read.AtLeastOne("delete-bytes");
    }

    public BatchSettings Batch { get; }

    public string ConnectionString { get; }

    public bool MayInitialize { get; }

    public int DeleteRows { get; }

    public int DeleteBytes { get; }
}

internal sealed class SegmentJournalSettings
{
    public const int DefaultSegmentBytes = 16 * 1024 * 1024;

    // The index keeps an offset in 32 bits, and the last commit of a segment ends behind this size.
    private const int MaxSegmentBytes = 256 * 1024 * 1024;

    public SegmentJournalSettings(Config section, string path)
    {
        var read = new SettingReader(section, path);
        Batch = new BatchSettings(read);
        SegmentBytes = read.AtLeastOne("segment-bytes");
        CompactionBytes = read.AtLeastOne("compaction-bytes");
        if (SegmentBytes > MaxSegmentBytes)
            throw read.Wrong("segment-bytes", $"is too large. The limit is {MaxSegmentBytes}");
        if (Batch.CommitBytes > MaxSegmentBytes)
            throw read.Wrong("commit-bytes", $"is too large. The limit is {MaxSegmentBytes}");
    }

    public BatchSettings Batch { get; }

    public int SegmentBytes { get; }

    public int CompactionBytes { get; }
}
