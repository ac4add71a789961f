using System.Data.Common;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.TestKit;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Monitoring;
using Paxos.TestKit.Network;

namespace Paxos.Actors.Tests;

/// <summary>
/// Nodes in one process, each with its own actor system and journal. A spec can cut the network between them. No message may fall back to
/// JSON. The default journal is SQLite, or PostgreSQL if the environment variable PAXOS_JOURNAL is "postgres".
/// </summary>
public sealed class Cluster : IAsyncDisposable
{
    /// <summary>An in-memory journal that fails when a spec wants it, see <see cref="JournalOf"/>.</summary>
    public const string OnTestJournal = """
        akka.persistence.journal.test.class = "Akka.Persistence.TestKit.TestJournal, Akka.Persistence.TestKit"
        paxos.journal-plugin = "akka.persistence.journal.test"
        """;

    public const string OnSqliteJournal = "paxos.journal-plugin = \"paxos.sqlite-journal\"";

    /// <summary>The nodes have their journals in PostgreSQL, each in the schema that <see cref="SchemaOf"/> names.</summary>
    public const string OnPostgres = "paxos.journal-plugin = \"paxos.postgres\"";

    // Specs with this data must pass on both journals.
    public static readonly TheoryData<string> Journals = ["", OnSqliteJournal];

    // Specs with this data must pass with both protocols. All others use the one in the environment variable PAXOS_PROTOCOL.
    public static readonly TheoryData<string> Protocols = ["paxos.protocol = paxos", "paxos.protocol = raft"];

    // High enough that a busy machine does not replace a leader.
    private const int Patience = 15;

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("paxos-spec-");
    private readonly Dictionary<string, ActorSystem> systems = [];
    private readonly string[] ids;
    private readonly string settings;

    private readonly PaxosSetup setup;

    public Cluster(string settings = "", params string[] ids)
        : this(PaxosSetup.Empty, settings, ids)
    {
    }

    public Cluster(PaxosSetup setup, string settings = "", params string[] ids)
    {
        this.setup = setup;
        this.settings = settings;
        this.ids = ids.Length > 0 ? ids : ["a", "b", "c"];
    }

    public FaultyNetwork Network { get; } = new();

    public PaxosExtension this[string id] => PaxosExtension.For(systems[id]);

    public ActorSystem System(string id) => systems[id];

    public static Task<Cluster> StartedAsync(string settings = "", params string[] ids) => StartedAsync(PaxosSetup.Empty, settings, ids);

    public static async Task<Cluster> StartedAsync(PaxosSetup setup, string settings = "", params string[] ids)
    {
        var cluster = new Cluster(setup, settings, ids);
        foreach (var id in cluster.ids)
            cluster.Start(id);
        await cluster.RunningAsync();
        return cluster;
    }

    public static Task<Cluster> LedAsync(string settings = "", params string[] ids) => LedAsync(PaxosSetup.Empty, settings, ids);

    // Also waits until all nodes agree on the leader of each group.
    public static async Task<Cluster> LedAsync(PaxosSetup setup, string settings = "", params string[] ids)
    {
        var cluster = await StartedAsync(setup, settings, ids);
        await Eventually.AgreeOnLeadersAsync([.. cluster.ids.Select(id => cluster[id])]);
        return cluster;
    }

    // The leader that the first node knows. On a busy machine there may be none for a moment.
    public string Leader
    {
        get
        {
            string? leads = null;
            SpinWait.SpinUntil(() => (leads = this[ids[0]].Status.Groups[0].Leader?.ToString()) is not null, Eventually.Bound);
            return leads!;
        }
    }

    public string[] Up => [.. systems.Keys];

    public string[] Others(string node) => [.. ids.Where(id => id != node)];

    // Every running node takes part, votes and hears the others.
    public Task RunningAsync() => Eventually.HoldsAsync(
        () => systems.Keys.All(id => this[id].Status is { State: NodeState.Running } status && this[id].AnswersProposers
            && status.Peers.All(peer => !systems.ContainsKey(peer.Id.ToString()) || peer.HeardAgo < TimeSpan.FromSeconds(1))),
        () => string.Join("; ", systems.Keys.Select(id => $"{id}: {this[id].Status.State} {this[id].Status.Reason}")));

    /// <param name="before">Runs before the node starts in the actor system.</param>
    public PaxosExtension Start(string id, string more = "", Action<ActorSystem>? before = null)
    {
        var config = ConfigurationFactory.ParseString(more)
            .WithFallback(ConfigurationFactory.ParseString(settings))
            .WithFallback(IsOnPostgres ? ConfigurationFactory.ParseString(PostgresSchemas.Settings(SchemaOf(id))) : Config.Empty)
            .WithFallback(ConfigurationFactory.ParseString(NodeSettings(id)));
        var system = ActorSystem.Create(
            "paxos", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), setup.WithTransport(Network.Join())));
        systems[id] = system;
        before?.Invoke(system);
        return PaxosExtension.For(system);
    }

    // Without a coordinated shutdown, so the node does not hand over its groups. A write in progress may or may not be saved.
    public async Task StopAsync(string id)
    {
        systems.Remove(id, out var system);
        await system!.Terminate();
    }

    public void Wipe(string id)
    {
        Directory.Delete(DataOf(id), recursive: true);
        if (IsOnPostgres)
            PostgresSchemas.Run($"DROP SCHEMA {SchemaOf(id)} CASCADE");
    }

    public async Task RestartAsync()
    {
        await Task.WhenAll(ids.Where(systems.ContainsKey).Select(StopAsync));
        foreach (var id in ids)
            Start(id);
        await RunningAsync();
    }

    // The first record that the journal still has of a node's log.
    public long FirstRecord(string node)
    {
        using var connection = OpenJournal(node);
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT MIN(sequence_number) FROM journal WHERE (persistence_id LIKE '%/log-acceptor' OR persistence_id LIKE '%/log-server') AND NOT deleted";
        return (long)command.ExecuteScalar()!;
    }

    // Damages the journal of a node that is not running, and returns the number of altered rows. In the SQL, @bytes stands for some wrong bytes.
    public int Alter(string node, string sql)
    {
        using var connection = OpenJournal(node);
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        if (sql.Contains("@bytes", StringComparison.Ordinal))
        {
            var bytes = command.CreateParameter();
            (bytes.ParameterName, bytes.Value) = ("@bytes", new byte[100]);
            command.Parameters.Add(bytes);
        }
        var rows = command.ExecuteNonQuery();
        Assert.True(rows > 0, "nothing was altered");
        return rows;
    }

    // The name of the journal in the messages of the node.
    public string JournalNameOf(string node) => IsOnPostgres ? SchemaOf(node) : Path.Combine(DataOf(node), "journal.db");

    // Needs the settings OnTestJournal.
    public ITestJournal JournalOf(string node) =>
        TestJournal.FromRef(Persistence.Instance.Apply(systems[node]).JournalFor("akka.persistence.journal.test"));

    public string DataOf(string id) => Path.Combine(directory.FullName, id);

    public string SchemaOf(string id) => $"{directory.Name.Replace('-', '_').ToLowerInvariant()}_{id}";

    private bool IsOnPostgres => settings.Contains(OnPostgres, StringComparison.Ordinal)
        || (Environment.GetEnvironmentVariable("PAXOS_JOURNAL") == "postgres" && !settings.Contains("journal-plugin", StringComparison.Ordinal));

    private DbConnection OpenJournal(string node)
    {
        DbConnection connection = IsOnPostgres
            ? PostgresSchemas.Connect(SchemaOf(node))
            : new SqliteConnection($"Data Source={Path.Combine(DataOf(node), "journal.db")};Pooling=False");
        connection.Open();
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(systems.Values.Select(system => system.Terminate()));
        directory.Delete(recursive: true);
    }

    private string NodeSettings(string id) => $$"""
        akka.loglevel = WARNING
        akka.stdout-loglevel = WARNING
        akka.loggers = ["Akka.Event.StandardOutLogger, Akka"]
        akka.log-dead-letters = off
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.actor.serialize-messages = on
        akka.actor.serialization-bindings { "System.Object" = refuse }
        akka.actor.serializers { refuse = "Paxos.Actors.Tests.RefusingSerializer, Paxos.Actors.Tests" }
        paxos.node = {{id}}
        paxos.bootstrap = on
        paxos.data-dir = "{{HoconPath.Of(DataOf(id))}}"
        paxos.heartbeat-interval = 100ms
        paxos.silent-after = 2s
        paxos.hearing.patience = {{Patience}}
        paxos.backoff.max = 1s
        paxos.operation-timeout = 15s
        paxos.leases = off
        paxos.protocol = {{Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? "paxos"}}
        {{string.Join('\n', ids.Select((member, i) => $"paxos.members.{member}.address = \"{member}:{i + 1}\""))}}
        """;
}
