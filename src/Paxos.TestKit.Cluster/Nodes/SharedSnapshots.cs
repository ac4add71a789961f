using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>A snapshot store in the <see cref="SharedDatabase"/>.</summary>
internal sealed class SharedSnapshots : SnapshotStore
{
    private readonly ActorSystem system = Context.System;
    private readonly string plugin = Context.Self.Path.Name;

    protected override async Task<SelectedSnapshot> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var found = (await SnapshotsAsync(persistenceId).ConfigureAwait(false)).FindAll(each => Matches(criteria, each.Metadata));
        if (found.Count == 0)
            return null!;
        var (metadata, state) = found.MaxBy(each => each.Metadata.SequenceNr);
        return new SelectedSnapshot(metadata, state.In(system));
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var state = Stored.Of(system, snapshot);
        var snapshots = await SnapshotsAsync(metadata.PersistenceId).ConfigureAwait(false);
        snapshots.RemoveAll(each => each.Metadata.SequenceNr == metadata.SequenceNr);
        snapshots.Add((metadata, state));
    }

    protected override async Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) =>
        (await SnapshotsAsync(metadata.PersistenceId).ConfigureAwait(false)).RemoveAll(it => it.Metadata.SequenceNr == metadata.SequenceNr);

    protected override async Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        (await SnapshotsAsync(persistenceId).ConfigureAwait(false)).RemoveAll(each => Matches(criteria, each.Metadata));

    private static bool Matches(SnapshotSelectionCriteria criteria, SnapshotMetadata snapshot) =>
        snapshot.SequenceNr >= criteria.MinSequenceNr && snapshot.SequenceNr <= criteria.MaxSequenceNr
        && snapshot.Timestamp >= criteria.MinTimestamp && snapshot.Timestamp <= criteria.MaxTimeStamp;

    private async Task<List<(SnapshotMetadata Metadata, Stored State)>> SnapshotsAsync(string persistenceId) =>
        (await SharedDatabase.ReachAsync(system, plugin, persistenceId).ConfigureAwait(false)).Snapshots;
}
