using Paxos.Protocol.Log;

namespace Paxos.Actors.Settings;

/// <summary>
/// The memory limits of the logs. A setting of <c>paxos.log</c> applies to each group. Unless it is set explicitly, all groups
/// together also stay within its share of the <see cref="MemoryBudget"/>.
/// </summary>
internal sealed class LogLimits(SettingReader log, MemoryBudget budget)
{
    private const int MiB = 1024 * 1024;

    // The objects of one call in progress, without its command.
    private const int CallBytes = 512;

    // So that a small node still takes a value of the largest size.
    private const int MinCommandBytes = 2 * MiB;

    // The least memory of an idempotency key with its result.
    private const int KeptKeyBytes = 256;

    private readonly ByteSetting snapshotEvery = log.Bytes("snapshot-every-bytes", LogOptions.Default.SnapshotEveryBytes);
    private readonly ByteSetting retain = log.Bytes("retain-bytes", LogOptions.Default.RetainBytes);
    private readonly ByteSetting queue = log.Bytes("queue-bytes", LogOptions.Default.QueueBytes);
    private readonly ByteSetting catchUp = log.Bytes("catch-up-bytes", 256 * MiB);
    private readonly ByteSetting commands = log.Bytes("max-in-flight-bytes", LogClientOptions.Default.MaxPendingBytes);
    private readonly ByteSetting keys = log.Bytes("idempotency-max-bytes");
    private readonly int? keyCapacity = log.AtLeastOneOrAuto("idempotency-capacity");
    private readonly int keyResults = log.AtLeastOne("idempotency-max");
    private readonly ByteSetting results = log.Bytes("session-results-bytes");
    private readonly ByteSetting history = log.Bytes("watch-history-bytes");
    private readonly int calls = log.AtLeastOne("max-in-flight");
    private readonly bool areCallsDefault = log.IsUnset("max-in-flight");

    public long SnapshotEveryBytes => snapshotEvery.Within(budget.TotalBytes / 16);

    public long RetainBytes => retain.Within(budget.TotalBytes / 32);

    public int QueueBytesOfGroup => (int)queue.Within(budget.Of(MemoryShare.LeaderQueues));

    public long QueueBytesOfNode => queue.IsDefault ? budget.Of(MemoryShare.LeaderQueues) : long.MaxValue;

    public long CatchUpBytesOfGroup => catchUp.Within(budget.Of(MemoryShare.CatchUp));

    public long CatchUpBytesOfNode => catchUp.IsDefault ? budget.Of(MemoryShare.CatchUp) : long.MaxValue;

    public long CommandBytesOfNode => commands.Within(Math.Max(MinCommandBytes, budget.Of(MemoryShare.Commands) / 2));

    /// <summary>The number of commands and reads in progress. It is never less than one group may have.</summary>
    public long CallsOfNode => areCallsDefault ? Math.Max(2L * calls, budget.Of(MemoryShare.Calls) / CallBytes) : long.MaxValue;

    /// <summary>More than this would only keep the learners further ahead of the callers.</summary>
    public long OutputBytes => Math.Min(32 * MiB, budget.Of(MemoryShare.Output));

    /// <summary>
    /// Returns the limit for the entries of all groups. It leaves room for what explicit settings ask each group to keep.
    /// </summary>
    public long LogBytes(int groups)
    {
        // A log keeps the entries since the snapshot before the last one, and compaction begins at half of the limit.
        var asked = (snapshotEvery.IsDefault ? 0 : 2 * snapshotEvery.Bytes) + (retain.IsDefault ? 0 : retain.Bytes);
        return budget.Of(MemoryShare.Logs) + (2 * asked * groups);
    }

    /// <summary>Returns the limit for the watch history of each group, with the objects that hold it.</summary>
    public long HistoryBytes(int groups) => history.IsDefault ? budget.Of(MemoryShare.WatchHistory) / groups : long.MaxValue;

    /// <summary>Returns the limits that a leader writes into its batches, because they affect the results of commands.</summary>
    /// <param name="smallest">The budget of the voter with the least memory.</param>
    /// <param name="isService">True for the groups of leases, users and ZooKeeper.</param>
    /// <param name="alike">The number of groups with the same <paramref name="isService"/>.</param>
    public (long KeyBytes, long ResultBytes) OfBatches(MemoryBudget smallest, bool isService, int alike, int groups) => (
        keys.Within((isService ? smallest.Of(MemoryShare.ServiceKeys) : smallest.KeyBytes) / alike),
        results.Within(smallest.Of(MemoryShare.SessionResults) / groups));

    /// <summary>Returns the limit for the results of a group's keys, if their hashes take the other half of the memory.</summary>
    public long KeyResultBytes(MemoryBudget smallest, int alike) => keys.Within(smallest.KeyBytes / 2 / alike);

    /// <summary>Returns the number of users' idempotency keys at which a group refuses new ones.</summary>
    /// <param name="resultBytes">The group's limit for the results of keys.</param>
    /// <param name="ofOthers">The number of keys in the other groups.</param>
    public long KeyCapacity(MemoryBudget smallest, long resultBytes, int groups, long ofOthers)
    {
        // A fifth is reserved in equal parts, so a busy group cannot starve another one. Idle groups leave it all the rest.
        var hashes = smallest.KeyBytes / 2 / KeyHashes.BytesPerKey;
        var share = (hashes / 5 / groups) + Math.Max(0, hashes - (hashes / 5) - ofOthers);
        // By default, a group refuses no key while the settings have room for its result.
        var withResults = keyResults == LogSettings.Default.IdempotencyMax ? resultBytes / KeptKeyBytes : keyResults;
        return keyCapacity ?? Math.Max(BatchLimits.MinKeys, Math.Max(share, withResults));
    }
}
