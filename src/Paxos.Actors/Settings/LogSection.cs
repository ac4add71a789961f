using System.Globalization;
using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos.log</c> and <c>paxos.election</c>. reference.conf describes each one.</summary>
internal sealed class LogSection
{
    private readonly int burstPages;
    private readonly long burstBytes;

    /// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
    public LogSection(Config log, Config election)
        : this(log, election, MemoryBudget.OfProcess)
    {
    }

    internal LogSection(Config log, Config election, MemoryBudget budget)
    {
        var read = new SettingReader(log, "paxos.log");
        Limits = new LogLimits(read, budget);
        var elections = new SettingReader(election, "paxos.election");
        Options = new LogOptions
        {
            Window = read.AtLeastOne("window"),
            EagerSlots = read.AtLeastOne("eager-slots"),
            BatchBytes = read.AtLeastOne("batch-bytes"),
            BatchCommands = read.AtLeastOne("batch-commands"),
            QueueBytes = Limits.QueueBytesOfGroup,
            QueueWithin = read.Duration("queue-within"),
            PageBytes = read.AtLeastOne("page-bytes"),
            SnapshotEverySlots = read.AtLeastOne("snapshot-every-slots"),
            SnapshotEveryBytes = Limits.SnapshotEveryBytes,
            SnapshotSoonestSlots = read.AtLeastOne("snapshot-soonest-slots"),
            RetainSlots = read.AtLeastOne("retain-slots"),
            RetainBytes = Limits.RetainBytes,
            Retry = new RetryDelays(read.Timer("retry-base"), read.Timer("retry-max")),
            StandWithin = elections.Timer("stand-within"),
            ElectionTimeout = elections.Timer("timeout"),
        };
        Sessions = new LogSettings
        {
            SessionTimeout = read.Duration("session-timeout"),
            SessionMaxInFlight = read.AtLeastOne("session-max-in-flight"),
            IdempotencyKeep = read.Duration("idempotency-keep"),
            IdempotencyMax = read.AtLeastOne("idempotency-max"),
            IdempotencyMaxBytes = read.AtLeastOne("idempotency-max-bytes"),
            SessionResultsBytes = read.AtLeastOne("session-results-bytes"),
            DigestInterval = read.AtLeastOne("digest-interval"),
        };
        Clients = new LogClientOptions
        {
            MaxPending = read.AtLeastOne("max-in-flight"),
            MaxPendingBytes = Limits.CommandBytesOfNode,
            SubmitCommands = Options.BatchCommands,
            SubmitBytes = Options.BatchBytes,
        };
        RetriesPerSecond = read.AtLeastOne("retries-per-second");
        MaxStanding = elections.AtLeastOne("max-standing");
        Turn = elections.Timer("turn");
        SpreadLeaders = elections.Flag("spread-leaders");
        SpreadInterval = elections.Timer("spread-interval");
        PreferredLeaders = [.. elections.Texts("preferred-leaders").Distinct().Select(id => NodeId.IsValid(id)
            ? new NodeId(id)
            : throw elections.Wrong("preferred-leaders", $"has '{id}', which is not a node id"))];
        PreferredAfter = PreferredLeaders.Count > 0 ? elections.Duration("preferred-after") : default;
        HandOverWithin = elections.Duration("hand-over-within");
        SnapshotChunkBytes = read.Number("snapshot-chunk-bytes", 1, MaxChunkBytes);
        // An app may pass a section without the defaults.
        burstPages = log.HasPath("burst-pages") ? read.AtLeastOne("burst-pages") : 1;
        burstBytes = budget.Of(MemoryShare.Peers);
        WatchHistoryEvents = read.AtLeastOne("watch-history-events");
        WatchHistoryBytes = read.AtLeastOne("watch-history-bytes");
        WatchBuffer = read.AtLeastOne("watch-buffer");
        WatchProgress = read.Timer("watch-progress");
        SkipsUndecodableThrough = ReadSkipped(log, read);
    }

    /// <summary>The maximum of <c>snapshot-chunk-bytes</c>. Heartbeats would wait too long behind larger pieces.</summary>
    public const int MaxChunkBytes = 256 * 1024;

    public LogOptions Options { get; }

    public LogSettings Sessions { get; }

    public LogClientOptions Clients { get; }

    internal LogLimits Limits { get; }

    public int RetriesPerSecond { get; }

    public int MaxStanding { get; }

    public TimeSpan Turn { get; }

    public bool SpreadLeaders { get; }

    public TimeSpan SpreadInterval { get; }

    internal IReadOnlyList<NodeId> PreferredLeaders { get; }

    internal TimeSpan PreferredAfter { get; }

    /// <summary>How long the shutdown of a node waits until other nodes lead its groups.</summary>
    public TimeSpan HandOverWithin { get; }

    public int SnapshotChunkBytes { get; }

    public int WatchHistoryEvents { get; }

    public int WatchHistoryBytes { get; }

    public int WatchBuffer { get; }

    public TimeSpan WatchProgress { get; }

    /// <summary>The slot of each group in <c>skip-undecodable</c>.</summary>
    internal IReadOnlyDictionary<GroupId, ulong> SkipsUndecodableThrough { get; }

    /// <summary>
    /// Returns the pages that may answer one request. All groups and the decisions may catch up together, each with two bursts. These
    /// must fit into half of the queue for a peer.
    /// </summary>
    internal int BurstPages(int groups) =>
        (int)Math.Clamp(burstBytes / 4 / (groups + 1) / Math.Max(Options.PageBytes, SnapshotChunkBytes), 1, burstPages);

    private static Dictionary<GroupId, ulong> ReadSkipped(Config log, SettingReader read)
    {
        const string Setting = "skip-undecodable";
        var slots = new Dictionary<GroupId, ulong>();
        // An app may pass a section without the defaults.
        foreach (var item in log.HasPath(Setting) ? read.Texts(Setting) : [])
        {
            if (item.Split(':') is not [var group, var number]
                || !NodeId.IsValid(group)
                || !ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var slot))
            {
                throw read.Wrong(Setting, $"has '{item}'. Write the name of a state machine and a slot, such as \"stock:1234\"");
            }
            slots[new GroupId(group)] = Math.Max(slot, slots.GetValueOrDefault(new GroupId(group)));
        }
        return slots;
    }
}
