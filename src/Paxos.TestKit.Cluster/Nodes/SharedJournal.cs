using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>A journal in the <see cref="SharedDatabase"/>. Like SQL's primary key, it refuses a sequence number that is taken.</summary>
internal sealed class SharedJournal : AsyncWriteJournal
{
    private readonly ActorSystem system = Context.System;
    private readonly string plugin = Context.Self.Path.Name;

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var entity = await SharedDatabase.ReachAsync(system, plugin, persistenceId).ConfigureAwait(false);
        var wanted = entity.Events.Where(each => each.SequenceNr >= fromSequenceNr && each.SequenceNr <= toSequenceNr);
        foreach (var each in wanted.Take((int)Math.Min(max, int.MaxValue)))
            recoveryCallback(each.WithPayload(((Stored)each.Payload).In(system)));
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        (await SharedDatabase.ReachAsync(system, plugin, persistenceId).ConfigureAwait(false)).HighestSequenceNr;

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        foreach (var write in messages)
        {
            var events = ((IEnumerable<IPersistentRepresentation>)write.Payload).Select(Serialized).ToList();
            var entity = await SharedDatabase.ReachAsync(system, plugin, write.PersistenceId).ConfigureAwait(false);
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
        var entity = await SharedDatabase.ReachAsync(system, plugin, persistenceId).ConfigureAwait(false);
        entity.Events.RemoveAll(each => each.SequenceNr <= toSequenceNr);
    }

    private IPersistentRepresentation Serialized(IPersistentRepresentation each) => each
        .Update(each.SequenceNr, each.PersistenceId, each.IsDeleted, ActorRefs.NoSender, each.WriterGuid)
        .WithPayload(Stored.Of(system, each.Payload is Tagged tagged ? tagged.Payload : each.Payload));
}
