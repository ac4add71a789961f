using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Paxos.TestKit.AkkaCluster.Nodes;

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
        var rows = await SharedDatabase.RunAsync(system, plugin, persistenceId, database => database[persistenceId].Events
            .FindAll(row => row.Event.SequenceNr >= fromSequenceNr && row.Event.SequenceNr <= toSequenceNr)).ConfigureAwait(false);
        foreach (var row in rows.Take((int)Math.Min(max, int.MaxValue)))
            recoveryCallback(row.In(system));
    }

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        SharedDatabase.RunAsync(system, plugin, persistenceId, database => database[persistenceId].HighestSequenceNr);

    // All writes of a call are from one actor, and SQL plugins commit them together.
    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        if (messages.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload).ToList() is [var first, ..] events)
        {
            var (rows, written) = (events.ConvertAll(RowOf), events.ConvertAll(PayloadOf));
            await SharedDatabase.RunAsync(system, plugin, first.PersistenceId, database => Append(database, rows), written)
                .ConfigureAwait(false);
        }
        // Akka.Persistence takes null for "no event was rejected".
        return null!;
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        SharedDatabase.RunAsync(system, plugin, persistenceId, database =>
        {
            foreach (var row in database[persistenceId].Events.Where(row => row.Event.SequenceNr <= toSequenceNr))
                database.Rows[row.Offset - 1] = null;
            return database[persistenceId].Events.RemoveAll(row => row.Event.SequenceNr <= toSequenceNr);
        });

    private static long Append(SharedDatabase database, List<SharedDatabase.Row> rows)
    {
        var (first, entity) = (rows[0].Event, database[rows[0].Event.PersistenceId]);
        if (first.SequenceNr <= entity.HighestSequenceNr)
            throw new InvalidOperationException($"'{first.PersistenceId}' has an event {first.SequenceNr} already.");
        foreach (var row in rows)
        {
            entity.Events.Add(row with { Offset = database.Rows.Count + 1 });
            database.Rows.Add(entity.Events[^1]);
        }
        return entity.HighestSequenceNr = rows[^1].Event.SequenceNr;
    }

    private static object PayloadOf(IPersistentRepresentation each) => each.Payload is Tagged tagged ? tagged.Payload : each.Payload;

    private SharedDatabase.Row RowOf(IPersistentRepresentation each) => new(
        each.Update(each.SequenceNr, each.PersistenceId, each.IsDeleted, ActorRefs.NoSender, each.WriterGuid)
            .WithPayload(Stored.Of(system, PayloadOf(each)))
            .WithTimestamp(system.Scheduler.Now.UtcTicks),
        each.Payload is Tagged tagged ? [.. tagged.Tags] : []);
}
