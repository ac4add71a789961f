namespace Paxos.Actors.Settings;

/// <summary>
/// Divides the memory of a node. The state, the idempotency keys and a reserve come first, and each <see cref="MemoryShare"/> is a
/// percentage of the rest. So the default limits fit into the memory together, whatever the number of groups.
/// </summary>
internal readonly record struct MemoryBudget(long TotalBytes)
{
    /// <summary>With less memory, the idempotency keys leave too little for the rest, and the shares exceed the whole.</summary>
    public const long MinBytes = 128 * 1024 * 1024;

    // The default of paxos.log.idempotency-max-bytes. A cluster with one group keeps that many keys with any memory.
    private const long MinKeyBytes = 64 * 1024 * 1024;

    /// <summary>The memory of the machine, or the limit of the heap, which .NET derives from that of a container.</summary>
    public static MemoryBudget OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The default quota.</summary>
    public long StateBytes => TotalBytes / 8;

    /// <summary>For the idempotency keys of the registers and of the app's state machines.</summary>
    public long KeyBytes => Math.Max(MinKeyBytes, TotalBytes / 16);

    /// <summary>For the runtime, the actors, the connections, and the gaps that the garbage collector leaves.</summary>
    public long ReserveBytes => TotalBytes / 8;

    private long RestBytes => Math.Max(TotalBytes / 4, TotalBytes - StateBytes - KeyBytes - ReserveBytes);

    /// <summary>Reads <c>memory-bytes</c> of the section <c>paxos</c>.</summary>
    public static MemoryBudget Read(SettingReader paxos) => paxos.BytesOrAuto("memory-bytes") is { } bytes ? new(bytes) : OfProcess;

    /// <summary>Returns the size of a share in bytes, 1 or more.</summary>
    public long Of(MemoryShare share) => Math.Max(1, RestBytes / 100 * PercentOf(share));

    /// <summary>
    /// Returns the limit for a setting that never exceeds a fraction of the memory. With its default value, it is also at most its share.
    /// </summary>
    public long Cap(ByteSetting setting, int divisor, long shareBytes) =>
        Math.Max(1, Math.Min(setting.Within(shareBytes), TotalBytes / divisor));

    private static int PercentOf(MemoryShare share) => share switch
    {
        MemoryShare.Logs => 22,
        MemoryShare.Snapshots => 9,
        MemoryShare.CatchUp => 8,
        MemoryShare.Commands => 8,
        MemoryShare.Calls => 2,
        MemoryShare.LeaderQueues => 4,
        MemoryShare.Output => 2,
        MemoryShare.SessionResults => 3,
        MemoryShare.ServiceKeys => 2,
        MemoryShare.WatchHistory => 4,
        MemoryShare.Clients => 22,
        MemoryShare.Peers => 6,
        MemoryShare.Received => 1,
        MemoryShare.UncheckedCalls => 1,
        MemoryShare.Decisions => 6,
        _ => throw new ArgumentOutOfRangeException(nameof(share)),
    };
}

/// <summary>The uses of a node's memory. Each share is for all groups together.</summary>
internal enum MemoryShare
{
    /// <summary>The entries that no snapshot has replaced yet.</summary>
    Logs,

    /// <summary>
    /// The old values that a snapshot holds while it is written. They need no limit of their own, because the entries that replace
    /// them must fit into <see cref="Logs"/>.
    /// </summary>
    Snapshots,

    /// <summary>The entries that stay for nodes that get a snapshot.</summary>
    CatchUp,

    /// <summary>The commands in progress. Each is in memory twice: as it was given, and as it was sent.</summary>
    Commands,

    /// <summary>The objects of the commands and reads in progress.</summary>
    Calls,

    LeaderQueues,

    /// <summary>The results and notifications that the learners have not passed on yet.</summary>
    Output,

    SessionResults,

    /// <summary>The idempotency keys of leases, users and ZooKeeper.</summary>
    ServiceKeys,

    WatchHistory,

    /// <summary>See <see cref="ClientBuffers"/>.</summary>
    Clients,

    /// <summary>The messages that wait for slow nodes. These nodes wait for the same entries, so each may use the whole share.</summary>
    Peers,

    /// <summary>Large messages between the transport and the serializer.</summary>
    Received,

    UncheckedCalls,

    /// <summary>A third for the calls in progress, a half for the open instances, and a sixth for the index of new names.</summary>
    Decisions,
}

/// <summary>A limit in bytes. Only a default yields to the <see cref="MemoryBudget"/>.</summary>
internal readonly record struct ByteSetting(long Bytes, bool IsDefault)
{
    /// <summary>Returns the limit, 1 or more.</summary>
    public long Within(long shareBytes) => IsDefault ? Math.Clamp(shareBytes, 1, Bytes) : Bytes;
}
