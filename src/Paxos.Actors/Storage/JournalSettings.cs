using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>The settings of every <see cref="BatchingJournal{TStore}"/>.</summary>
/// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
internal abstract class BatchSettings
{
    protected BatchSettings(Config section, string path)
    {
        Read = new SettingReader(section, path);
        CommitBytes = Read.AtLeastOne("commit-bytes");
        ReplayRows = Read.AtLeastOne("replay-rows");
        ReplayBytes = Read.AtLeastOne("replay-bytes");
    }

    public int CommitBytes { get; }

    public int ReplayRows { get; }

    public int ReplayBytes { get; }

    protected SettingReader Read { get; }
}

internal sealed class SqliteJournalSettings : BatchSettings
{
    public SqliteJournalSettings(Config section, string path)
        : base(section, path)
    {
        ConnectionString = Read.Text("connection-string");
        MayInitialize = Read.Flag("auto-initialize");
        DeleteRows = Read.AtLeastOne("delete-rows");
        DeleteBytes = Read.AtLeastOne("delete-bytes");
    }

    public string ConnectionString { get; }

    public bool MayInitialize { get; }

    public int DeleteRows { get; }

    public int DeleteBytes { get; }
}

internal sealed class SegmentJournalSettings : BatchSettings
{
    public const int DefaultSegmentBytes = 16 * 1024 * 1024;

    // The index keeps an offset in 32 bits, and the last commit of a segment ends behind this size.
    private const int MaxSegmentBytes = 256 * 1024 * 1024;

    public SegmentJournalSettings(Config section, string path)
        : base(section, path)
    {
        SegmentBytes = Read.AtLeastOne("segment-bytes");
        CompactionBytes = Read.AtLeastOne("compaction-bytes");
        if (SegmentBytes > MaxSegmentBytes)
            throw Read.Wrong("segment-bytes", $"is too large. The limit is {MaxSegmentBytes}");
        if (CommitBytes > MaxSegmentBytes)
            throw Read.Wrong("commit-bytes", $"is too large. The limit is {MaxSegmentBytes}");
    }

    public int SegmentBytes { get; }

    public int CompactionBytes { get; }
}
