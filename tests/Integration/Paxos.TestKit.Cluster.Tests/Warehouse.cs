using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Hosting;
using Akka.Persistence.Sql.Query;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

public enum WarehouseBug
{
    None,
    ReplyBeforePersist,
    RetryAppliedTwice,
    OffsetStoredTooEarly,
}

public sealed record Stock(int Parcel);

public sealed record Stocked(int Parcel);

/// <summary>An app without Paxos and with Akka's defaults. It has sharded shelves on Akka.Persistence.Sql, and a projection.</summary>
public sealed class Warehouse(WarehouseBug bug = WarehouseBug.None)
{
    public const string Tag = "stock";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // With the parcels in the report, this stands in for the projection's database.
    private long offset;

    public HashSet<int> Report { get; } = [];

    public SimulatedCluster Cluster { get; private set; } = null!;

    public async Task<SimulatedCluster> StartAsync(int nodes = 3) => Cluster = await HostedCluster.StartAsync(nodes, app => app.Services
        .AddAkka("warehouse", akka => akka
            .WithRemoting("10.0.0.1", 4053)
            .WithClustering()
            .WithSqlPersistence(
                "Data Source=unused.db",
                LinqToDB.ProviderName.SQLiteMS,
                journalBuilder: journal => journal.AddWriteEventAdapter<Tagger>("tagger", [typeof(Stocked)]))
            .WithShardRegion<Shelf>("shelves", id => Props.Create<Shelf>(id, bug), HashCodeMessageExtractor.Create(6, _ => null), new())
            .WithSingleton<Projection>("report", Props.Create<Projection>(this))));

    public SqlReadJournal QueriesOn(string node) => Cluster.System(node).ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier);

    public Task<Stocked> StockAsync(string node, int parcel, int shelf = 0) =>
        ActorRegistry.For(Cluster.System(node)).Get<Shelf>().Ask<Stocked>(new ShardingEnvelope($"{shelf}", new Stock(parcel)), 5 * Second);

    public async Task<IReadOnlyList<int>> StoredAsync(string node = "a") => await QueriesOn(node).CurrentEventsByTag(Tag, Offset.NoOffset())
        .Select(each => ((Stocked)each.Event).Parcel).RunWith(Sink.Seq<int>(), Cluster.System(node));

    public async Task ExploreAsync(FaultKinds kinds = FaultKinds.All, AppFaults? ofApp = null, int seconds = 100)
    {
        await using var cluster = await StartAsync();
        cluster.AppFaults = ofApp;

        var load = await cluster.ExploreAsync(kinds, seconds * Second, async (node, parcel) =>
        {
            try
            {
                await StockAsync(node, parcel, shelf: parcel % 10);
            }
            catch (AskTimeoutException)
            {
                await StockAsync(node, parcel, shelf: parcel % 10);
            }
        });

        var stored = await StoredAsync();
        Assert.NotEmpty(load.Succeeded);
        FailForAny(load.Succeeded.Select(call => call.Number).Except(stored), "was confirmed, but is lost");
        FailForAny(stored.CountBy(parcel => parcel).Where(each => each.Value > 1).Select(each => each.Key), "is in stock twice");
        await cluster.UntilAsync(() => Report.Contains(stored[^1]), "the last parcel is not missing from the report", 180 * Second);
        FailForAny(stored.Except(Report), "is missing from the report");

        static void FailForAny(IEnumerable<int> parcels, string symptom) =>
            Assert.True(!parcels.Any(), $"Parcel {parcels.FirstOrDefault()} {symptom}.");
    }

    private async Task<long> ProjectAsync(EventEnvelope next)
    {
        Action store = () => offset = ((Sequence)next.Offset).Value, apply = () => Report.Add(((Stocked)next.Event).Parcel);
        foreach (var write in bug == WarehouseBug.OffsetStoredTooEarly ? [store, apply] : (Action[])[apply, store])
        {
            // The virtual latency of a database. A crash can happen only during such a wait.
            await Task.Delay(TimeSpan.FromMilliseconds(10));
            write();
        }
        return offset;
    }

    public sealed class Shelf : ReceivePersistentActor
    {
        public Shelf(string id, WarehouseBug bug)
        {
            PersistenceId = $"shelf-{id}";
            HashSet<int> parcels = [];
            Recover<Stocked>(stocked => parcels.Add(stocked.Parcel));
            Command<Stock>(stock =>
            {
                var isKnown = parcels.Contains(stock.Parcel) && bug != WarehouseBug.RetryAppliedTwice;
                if (isKnown || bug == WarehouseBug.ReplyBeforePersist)
                    Sender.Tell(new Stocked(stock.Parcel));
                if (!isKnown)
                    Persist(new Stocked(stock.Parcel), OnPersisted);
            });
            Command<long>(DeleteMessages);

            void OnPersisted(Stocked stocked)
            {
                parcels.Add(stocked.Parcel);
                if (bug != WarehouseBug.ReplyBeforePersist)
                    Sender.Tell(stocked);
            }
        }

        public override string PersistenceId { get; }
    }

    public sealed class Projection(Warehouse app) : ReceiveActor
    {
        protected override void PreStart()
        {
            var queries = Context.System.ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier);
            var backoff = RestartSettings.Create(Second, 5 * Second, randomFactor: 0);
            RestartSource.WithBackoff(() => queries.EventsByTag(Tag, Offset.Sequence(app.offset)), backoff)
                .SelectAsync(parallelism: 1, app.ProjectAsync)
                .RunWith(Sink.Ignore<long>(), Context.Materializer());
        }
    }

    public sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, [Tag, $"parcel-{((Stocked)evt).Parcel}"]);
    }
}
