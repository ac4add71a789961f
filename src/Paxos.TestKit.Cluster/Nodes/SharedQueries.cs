using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Akka.Util;
using Row = Paxos.TestKit.AkkaCluster.Nodes.SharedDatabase.Row;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Akka.Persistence.Query on a <see cref="SharedDatabase"/>. As with SQL, a live query polls, and fails in an outage.</summary>
/// <param name="plugin">The journal.</param>
internal sealed class SharedQueries(ActorSystem system, string plugin, TimeSpan refreshInterval)
    : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
        IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => After(offset, tag, isLive: true);

    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => After(offset, tag, isLive: false);

    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => After(offset, tag: null, isLive: true);

    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => After(offset, tag: null, isLive: false);

    private Source<string, NotUsed> Ids(bool isLive) => Poll(_ => true, offset: null, _ => isLive)
        .StatefulSelectMany<Row, string, NotUsed>(() =>
        {
            HashSet<string> known = [];
            return row => known.Add(row.Event.PersistenceId) ? [row.Event.PersistenceId] : [];
        });

    private Source<EventEnvelope, NotUsed> ById(string id, long from, long to, bool isLive) => Poll(
        row => row.Event.PersistenceId == id && row.Event.SequenceNr >= from && row.Event.SequenceNr <= to,
        offset: null,
        database => isLive && from <= to && database[id].HighestSequenceNr < to).SelectMany(EnvelopesOf);

    private Source<EventEnvelope, NotUsed> After(Offset? offset, string? tag, bool isLive) =>
        offset is null or NoOffset or Sequence or FromEnd
            ? Poll(row => tag is null || row.Tags.Contains(tag), offset, _ => isLive).SelectMany(EnvelopesOf)
            : throw new NotSupportedException($"The shared store has no offsets of the type {offset.GetType().Name}. Use Offset.Sequence.");

    private Source<Row, NotUsed> Poll(Func<Row, bool> matches, Offset? offset, Predicate<SharedDatabase> goesOn)
    {
        var start = new Cursor((int)Math.Clamp((offset as Sequence)?.Value ?? 0, 0, int.MaxValue), IsFirst: true, GoesOn: true);
        return Source.UnfoldAsync(start, NextAsync).SelectError(error => error.GetBaseException()).SelectMany(rows => rows);

        async Task<Option<(Cursor, List<Row>)>> NextAsync(Cursor cursor)
        {
            if (!cursor.GoesOn)
                return Option<(Cursor, List<Row>)>.None;
            // A live query polls at the plugin's interval, in virtual time.
            if (!cursor.IsFirst)
                await Task.Delay(refreshInterval, RealRemoting.Of(system).Owner.Process.Clock).ConfigureAwait(false);
            return await SharedDatabase.RunAsync(system, plugin, id: "", database => Read(database, cursor)).ConfigureAwait(false);
        }

        (Cursor, List<Row>) Read(SharedDatabase database, Cursor cursor)
        {
            var rows = database.Rows.Skip(cursor.After).OfType<Row>().Where(matches);
            var next = new Cursor(Math.Max(cursor.After, database.Rows.Count), IsFirst: false, goesOn(database));
            return (next, [.. cursor.IsFirst && offset is FromEnd last ? rows.TakeLast(last.Count) : rows]);
        }
    }

    private IEnumerable<EventEnvelope> EnvelopesOf(Row row)
    {
        var stored = row.In(system);
        var adapter = Persistence.Instance.Apply(system).AdaptersFor(plugin).Get(stored.Payload.GetType());
        return adapter.FromJournal(stored.Payload, stored.Manifest).Events.Select(
            each => new EventEnvelope(new Sequence(row.Offset), stored.PersistenceId, stored.SequenceNr, each, stored.Timestamp, row.Tags));
    }

    private sealed record Cursor(int After, bool IsFirst, bool GoesOn);
}
