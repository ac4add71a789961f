using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Snapshot;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>A journal in the <see cref="SharedDatabase"/>. Like SQL's primary key, it refuses a sequence number that is taken.</summary>
internal sealed class SharedJournal : AsyncWriteJournal
{
    private readonly ActorSystem system = Context.System;

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var entity = await SharedDatabase.ReachAsync(system, persistenceId).ConfigureAwait(false);
        var wanted = entity.Events.Where(each => each.SequenceNr >= fromSequenceNr && each.SequenceNr <= toSequenceNr);
        foreach (var each in wanted.Take((int)Math.Min(max, int.MaxValue)))
            recoveryCallback(each.WithPayload(((Stored)each.Payload).In(system)));
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        (await SharedDatabase.ReachAsync(system, persistenceId).ConfigureAwait(false)).HighestSequenceNr;

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        foreach (var write in messages)
        {
            var events = ((IEnumerable<IPersistentRepresentation>)write.Payload).Select(Serialized).ToList();
            var entity = await SharedDatabase.ReachAsync(system, write.PersistenceId).ConfigureAwait(false);
            if (write.LowestSequenceNr <= entity.HighestSequenceNr)
                throw new InvalidOperationException($"'{write.PersistenceId}' has an event {write.LowestSequenceNr} already.");
            entity.Events.AddRange(events);
            entity.HighestSequenceNr = write.HighestSequenceNr;
        }
        // Akka.Persistence takes null for "no event was rejected".
        return null!;
    }

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var entity = await SharedDatabase.ReachAsync(system, persistenceId).ConfigureAwait(false);
        entity.Events.RemoveAll(each => each.SequenceNr <= toSequenceNr);
    }

    private IPersistentRepresentation Serialized(IPersistentRepresentation each) => each
        .Update(each.SequenceNr, each.PersistenceId, each.IsDeleted, ActorRefs.NoSender, each.WriterGuid)
        .WithPayload(Stored.Of(system, each.Payload is Tagged tagged ? tagged.Payload : each.Payload));
}

/// <summary>A snapshot store in the <see cref="SharedDatabase"/>.</summary>
internal sealed class SharedSnapshots : SnapshotStore
{
    private readonly ActorSystem system = Context.System;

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
        (await SharedDatabase.ReachAsync(system, persistenceId).ConfigureAwait(false)).Snapshots;
}
