namespace Paxos.Protocol.Log;

/// <summary>The limits and delays of a replicated log. Safety does not depend on them.</summary>
internal sealed record LogOptions
{
    public static readonly LogOptions Default = new();

    /// <summary>The maximum number of slots that are proposed and not yet known to be chosen. 1 or more.</summary>
    public int Window { get; init; } = 16;

    /// <summary>
    /// While this many slots are under way, the leader proposes only full ones. Two keep both disks and network busy. More make the batches
    /// smaller. 1 or more.
    /// </summary>
    public int EagerSlots { get; init; } = 2;

    /// <summary>The maximum size of the commands in one slot, in bytes. A larger command gets its own slot.</summary>
    public int BatchBytes { get; init; } = 256 * 1024;

    public int BatchCommands { get; init; } = 1024;

    /// <summary>
    /// The maximum size of the commands that wait at the leader, in bytes. Others are refused as <see cref="Log.Refusal.Overloaded"/>.
    /// </summary>
    public int QueueBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum time that a command waits at the leader. It must be much shorter than <see cref="Log.LogSettings.IdempotencyKeep"/>,
    /// because a late copy would be applied again after its key is forgotten.
    /// </summary>
    public TimeSpan QueueWithin { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum size of the entries in one page of a promise or of fetched entries, in bytes. A page holds at least one entry.
    /// </summary>
    public int PageBytes { get; init; } = 256 * 1024;

    /// <summary>The maximum number of pages or chunks that answer one request, see <see cref="BurstSize"/>.</summary>
    internal int BurstPages { get; init; } = 1;

    /// <summary>
    /// True: a near follower vouches for its reads too, and the leader then asks no other node. Nodes set it. Scenarios show the full round
    /// unless they ask for it.
    /// </summary>
    internal bool HasShortReads { get; init; }

    /// <summary>
    /// Asked for each vote of a Multi-Paxos follower. Returns true if nobody waits for the entry on this node. Null: never.
    /// </summary>
    internal Func<Now, bool>? CanWait { get; init; }

    /// <summary>The longest time for which a leader holds back the Chosen of a follower that can wait.</summary>
    internal static readonly TimeSpan ChosenWithin = TimeSpan.FromMilliseconds(10);

    /// <summary>Writing this many bytes of a snapshot costs about as much as one slot in the log.</summary>
    public const int SlotBytes = 4096;

    /// <summary>How many times longer than usual a large snapshot can delay the next one.</summary>
    public const int MaxStretch = 8;

    /// <summary>
    /// A snapshot is written after this many slots, or after one slot for each <see cref="SlotBytes"/> of the last snapshot if that is
    /// more.
    /// </summary>
    public int SnapshotEverySlots { get; init; } = 10_000;

    /// <summary>
    /// A snapshot is also written after this many bytes of entries, or after the size of the last snapshot if that is more.
    /// </summary>
    public long SnapshotEveryBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// After this many slots, a snapshot is written as soon as the entries since the last one are as large as that one. So a node with a
    /// small state restarts fast. 1 or more. Above <see cref="SnapshotEverySlots"/>: off.
    /// </summary>
    public int SnapshotSoonestSlots { get; init; } = 1_000;

    /// <summary>
    /// The maximum number of slots that the log keeps although a snapshot contains them, for nodes that are a little behind.
    /// </summary>
    public int RetainSlots { get; init; } = 5_000;

    /// <summary>
    /// If snapshots are frequent, the log still keeps about this many bytes of entries, but at most <see cref="SnapshotSoonestSlots"/>
    /// slots.
    /// </summary>
    public long RetainBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>A learner can become a voter if it is at most this many slots behind.</summary>
    public int PromoteWithin { get; init; } = 100;

    /// <summary>True if the leader gives joining nodes a vote when they have caught up. False if the group follows another group.</summary>
    public bool Promotes { get; init; } = true;

    /// <summary>The epoch of the configuration in force at the first slot. It is higher for a group that was added after the members changed.</summary>
    internal uint FirstEpoch { get; init; } = Configuration.FirstEpoch;

    /// <summary>
    /// The <see cref="LogRules"/> that a leader brings into force before any command. Nodes set <see cref="LogRules.Oldest"/>. Under lower
    /// rules, a leader writes neither settings nor versions. Scenarios leave that entry out unless they ask for it.
    /// </summary>
    internal ulong PreambleRules { get; init; }

    /// <summary>The group of this log, under which heartbeats name the versions of its state machine.</summary>
    internal GroupId Group { get; init; }

    /// <summary>The settings that this node brings into force when it leads.</summary>
    internal ReplicatedSettings Settings { get; init; } = new(LogSettings.Default);

    public RetryDelays Retry { get; init; } = RetryDelays.Default;

    /// <summary>The maximum random delay before a node stands for leader.</summary>
    public TimeSpan StandWithin { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// How long a node waits for a candidate that it has promised to, before it stands itself. The delay is random, up to twice as long,
    /// and longer after failed elections.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the number of pages that answer a request with this <see cref="Fetch.MorePages"/>.</summary>
    internal int PagesFor(int morePages) => 1 + Math.Clamp(morePages, 0, BurstPages - 1);
}
