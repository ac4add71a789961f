using System.Collections.Concurrent;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>
/// What a node has in memory and in its open files after its directory was deleted. The roles leave it here when they stop, because the
/// same clean-up may have hit all nodes. Any thread may use it.
/// </summary>
internal sealed class LastCopy : IDisposable
{
    public const string Loss = "was deleted or replaced";

    private readonly ConcurrentDictionary<GroupId, Replica> replicas = new();
    private ChosenStore? store;
    private KnownValues? decisions;

    /// <summary>Completes when all roles have stopped.</summary>
    public required Task Complete { get; init; }

    public RetiredRanges Retired => store?.State.Retired ?? default;

    public static string Advice(string file) =>
        $"The file {file} {Loss}, so a restart would not find what this node acknowledges. The process may hold the last "
        + "copy of the data. Before any restart, save it with 'paxos backup FILE --endpoints THIS-NODE', or in an app "
        + "with BackupLastCopyAsync. "
        + "Start the voters that are down. If a majority of the voters still serves, replace this node. If no majority can come back, "
        + "run 'paxos recover' on an intact disk whose node kept serving after this loss. Without such a disk, restore that backup.";

    public void Keep(GroupId group, Replica replica) => replicas[group] = replica;

    /// <param name="known">Null: the store was never opened.</param>
    public void Keep(ChosenStore open, KnownValues? known) => (store, decisions) = (open, known);

    /// <summary>Returns null if the group's learner was not running.</summary>
    public (ulong Slot, ISnapshotView View)? Freeze(GroupId group)
    {
        if (!replicas.TryGetValue(group, out var replica))
            return null;
        lock (replica)
            return (replica.AppliedSlot, replica.Freeze());
    }

    public IEnumerable<ChosenRow> Decisions() => decisions?.All() ?? [];

    public void Dispose() => store?.Dispose();
}
