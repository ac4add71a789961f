using Akka;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Query;
using Akka.Streams.Dsl;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class QueriesSpec
{
    [Fact]
    public Task Each_query_has_the_stored_events_and_a_live_one_has_the_later_ones() => AppFaultsSpec.RunAsync(2, async (app, cluster) =>
    {
        foreach (var parcel in (int[])[1, 2, 3, 4])
            await app.StockAsync("a", parcel, shelf: parcel % 2);
        var (queries, system, start) = (app.QueriesOn("b"), cluster.System("b"), Offset.NoOffset());
        var second = await queries.CurrentEventsByTag("parcel-2", start).RunWith(Sink.First<EventEnvelope>(), system);
        (string Expected, List<string> Seen)[] table =
        [
            ("shelf-1 shelf-0 end", Ids(queries.CurrentPersistenceIds())),
            ("shelf-1 shelf-0 shelf-7", Ids(queries.PersistenceIds())),
            ("3 end", Events(queries.CurrentEventsByPersistenceId("shelf-1", 2, long.MaxValue))),
            ("1 3 5", Events(queries.EventsByPersistenceId("shelf-1", 0, long.MaxValue))),
            ("3 5 end", Events(queries.EventsByPersistenceId("shelf-1", 2, 3))),
            ("3 4 end", Events(queries.CurrentEventsByTag(Warehouse.Tag, second.Offset))),
            ("6", Events(queries.EventsByTag("parcel-6", start))),
            ("4 5 6", Events(queries.EventsByTag(Warehouse.Tag, Offset.FromEnd(1)))),
            ("1 2 3 4 end", Events(queries.CurrentAllEvents(start))),
            ("3 4 5 6", Events(system.ReadJournalFor<IAllEventsQuery>(SqlReadJournal.Identifier).AllEvents(second.Offset))),
        ];
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        await app.StockAsync("a", parcel: 5, shelf: 1);
        await app.StockAsync("a", parcel: 6, shelf: 7);
        ActorRegistry.For(system).Get<Warehouse.Shelf>().Tell(new ShardingEnvelope("0", 1L));

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(table.Select(row => row.Expected), table.Select(row => string.Join(' ', row.Seen)));
        Assert.Equal([1, 3, 4, 5, 6], await app.StoredAsync());
        Assert.Equal(("shelf-0", 1, 2030), (second.PersistenceId, second.SequenceNr, new DateTime(second.Timestamp).Year));
        Assert.Equal(["parcel-2", Warehouse.Tag], second.Tags.Order());

        // The state of sharding is in the same journal.
        List<string> Ids(Source<string, NotUsed> ids) => Collect(ids.Where(id => id.StartsWith("shelf", StringComparison.Ordinal)));

        List<string> Events(Source<EventEnvelope, NotUsed> events) =>
            Collect(events.Where(each => each.Event is Stocked).Select(each => $"{((Stocked)each.Event).Parcel}"));

        List<string> Collect(Source<string, NotUsed> source)
        {
            List<string> seen = [];
            source.Concat(Source.Single("end")).RunForeach(seen.Add, system);
            return seen;
        }
    });

    [Fact]
    [Trait("Tier", "ci")]
    public async Task An_unknown_offset_fails_the_run_even_if_the_app_hides_the_error()
    {
        var failure = await Assert.ThrowsAsync<SpecFailedException>(() => AppFaultsSpec.RunAsync(nodes: 1, (app, _) =>
        {
            Assert.Throws<NotSupportedException>(() => app.QueriesOn("a").AllEvents(Offset.TimeBasedUuid(Guid.NewGuid())));
            return VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }));

        Assert.Contains("Use Offset.Sequence", failure.Message, StringComparison.Ordinal);
    }
}
