using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>A snapshot store in the <see cref="SharedDatabase"/>.</summary>
internal sealed class SharedSnapshots : SnapshotStore
{
    private readonly ActorSystem system = Context.System;
    private readonly string plugin = Context.Self.Path.Name;

    protected override async Task<SelectedSnapshot> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var found = await RunAsync(persistenceId, all => all.FindAll(each => Matches(criteria, each.Metadata))).ConfigureAwait(false);
        if (found.Count == 0)
            return null!;
        var (metadata, state) = found.MaxBy(each => each.Metadata.SequenceNr);
        return new SelectedSnapshot(metadata, state.In(system));
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var state = Stored.Of(system, snapshot);
        await SharedDatabase.RunAsync(system, plugin, metadata.PersistenceId, Save, written: [snapshot]).ConfigureAwait(false);

        int Save(SharedDatabase database)
        {
            var all = database[metadata.PersistenceId].Snapshots;
            var replaced = all.RemoveAll(each => each.Metadata.SequenceNr == metadata.SequenceNr);
            all.Add((metadata, state));
            return replaced;
        }
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) =>
        RunAsync(metadata.PersistenceId, all => all.RemoveAll(each => each.Metadata.SequenceNr == metadata.SequenceNr));

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        RunAsync(persistenceId, all => all.RemoveAll(each => Matches(criteria, each.Metadata)));

    private static bool Matches(SnapshotSelectionCriteria criteria, SnapshotMetadata snapshot) =>
        snapshot.SequenceNr >= criteria.MinSequenceNr && snapshot.SequenceNr <= criteria.MaxSequenceNr
        && snapshot.Timestamp >= criteria.MinTimestamp && snapshot.Timestamp <= criteria.MaxTimeStamp;

    private Task<T> RunAsync<T>(string persistenceId, Func<List<(SnapshotMetadata Metadata, Stored State)>, T> work) =>
        SharedDatabase.RunAsync(system, plugin, persistenceId, database => work(database[persistenceId].Snapshots));
}
