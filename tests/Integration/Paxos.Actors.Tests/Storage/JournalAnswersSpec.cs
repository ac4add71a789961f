using Akka.Configuration;
using LinqToDB;
using LinqToDB.Data;
using MySqlConnector;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.MariaDb;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>
/// Each setup gives the answers that the manual's table has for it. These specs run in real time, because the servers do.
/// </summary>
[Trait("Tier", "ci")]
public sealed class JournalAnswersSpec(MariaDbServer mariaDb) : IClassFixture<MariaDbServer>, IDisposable
{
    private const string Unknown = "SQL Server, any other database";
    private const string Alone = "paxos.single-node = on\n";

    private static readonly Dictionary<string, string> Manual = File
        .ReadAllText(Path.Combine(Repository.Root, "docs", "operations", "journal.md"))
        .Split("## What a node checks")[1].Split("\n\n").First(block => block.StartsWith("| Journal |", StringComparison.Ordinal))
        .Split('\n').Skip(2).Select(row => row.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        .ToDictionary(cells => cells[0], cells => string.Join(' ', cells[1..]));

    private static readonly (string Row, string Setup)[] Setups =
    [
        ("in the data directory", "segments"), ("in the data directory", "sqlite-journal"), ("in the data directory", "journal"),
        ("PostgreSQL", "postgres"), ("PostgreSQL", "Npgsql"), ("PostgreSQL", "postgres by options"), ("PostgreSQL", "session"),
        ("PostgreSQL behind a pooler in transaction mode", "transaction"),
        ("PostgreSQL behind a pooler in transaction mode", "round robin"),
        ("MariaDB, MySQL", "mariadb"), ("MariaDB, MySQL", "mariadb by options"),
        ("another SQLite file", "file"), ("another SQLite file", "file by options"),
        (Unknown, "unknown"), (Unknown, "factory"),
        ("any other plugin", "plugin"),
        ("in memory, for tests", "inmem"), ("in memory, for tests", "memory"),
    ];

    private readonly TemporaryDirectory directory = new();
    private readonly string name = $"d{Guid.NewGuid():N}";

    public static TheoryData<string> All => [.. Setups.Select(each => each.Setup)];

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Each_row_of_the_manual_has_a_setup() => Assert.Equal(Manual.Keys, Setups.Select(each => each.Row).Distinct());

    [PostgresTheory]
    [MemberData(nameof(All))]
    public async Task A_setup_answers_as_the_manual_says_and_warns_of_each_other_answer_than_yes(string setup)
    {
        await using var bouncer = setup is "session" or "transaction" or "round robin"
            ? await PgBouncer.StartAsync(
                PostgresSchemas.Port,
                $"pool_mode = {(setup is "session" ? setup : "transaction")}",
                $"server_round_robin = {(setup is "round robin" ? 1 : 0)}")
            : null;
        var (settings, options) = await SettingsAsync(setup, bouncer?.Port);

        await using var node = await AppNode.StartAsync(directory["a"], settings, options);

        var expected = Manual[Setups.Single(each => each.Setup == setup).Row];
        Assert.Equal(expected, node.Answers);
        Assert.Equal(expected is "yes yes yes yes yes" ? 0 : 1, node.Notices.Count);
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mariadb by options")]
    [InlineData("unknown")]
    [InlineData("factory")]
    public async Task A_role_does_not_read_a_record_that_is_not_committed(string setup)
    {
        var (settings, options) = await SettingsAsync(setup);
        await (await AppNode.StartAsync(directory["a"], settings, options)).DisposeAsync();
        await using var writer = new MySqlConnection($"{mariaDb.ConnectionString(name)};Pooling=false");
        await writer.OpenAsync();
        await using var insert = new MySqlCommand("""
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
            BEGIN;
            INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
            SELECT created, deleted, persistence_id, sequence_number + 1, 'no event', manifest, identifier, writer_uuid FROM journal
            WHERE persistence_id LIKE '%/formation' ORDER BY sequence_number DESC LIMIT 1
            """, writer);
        Assert.Equal(1, await insert.ExecuteNonQueryAsync());

        await using var node = await AppNode.StartAsync(directory["a"], settings, options);

        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [Fact]
    public Task A_copy_of_a_node_on_a_SQLite_file_is_refused() => A_copy_of_a_running_node_is_refused_until_it_is_the_only_writer("file");

    // A refusal waits until the server would have noticed a failed machine.
    [PostgresTheory]
    [InlineData("postgres by options")]
    [InlineData("Npgsql")]
    [InlineData("mariadb")]
    [InlineData("mariadb by options")]
    [Trait("Tier", "nightly")]
    public async Task A_copy_of_a_running_node_is_refused_until_it_is_the_only_writer(string setup)
    {
        var (settings, options) = await SettingsAsync(setup);
        await using (var original = await AppNode.StartAsync(directory["a"], settings, options))
        {
            var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(
                () => AppNode.StartCopyAsync(directory["a"], directory["copy"], settings, options));

            Assert.Contains("is in use by another process", refusal.Message);
            await original.Paxos.Register<string>("lamp").WriteAsync("on");
        }
        await using var copy = await AppNode.StartAsync(directory["copy"], settings, options);
        Assert.Equal("on", (await copy.Paxos.Register<string>("lamp").ReadAsync())?.Value);
    }

    [Theory]
    [InlineData("inmem")]
    [InlineData("memory")]
    public async Task A_member_of_a_cluster_refuses_a_journal_in_memory(string setup)
    {
        var (settings, _) = await SettingsAsync(setup);

        Assert.Matches(
            "is in memory.*paxos.single-node", await AppNode.RefusalAsync(directory["a"], $"{settings}\npaxos.single-node = off"));
    }

    [Fact]
    public async Task A_server_without_autocommit_does_not_hide_new_rows_from_the_checks()
    {
        var (settings, _) = await SettingsAsync("mariadb");
        await mariaDb.RunAsync("SET GLOBAL autocommit = 0");
        try
        {
            await using var node = await AppNode.StartAsync(directory["a"], settings);
            await mariaDb.RunAsync("INSERT INTO journal (persistence_id, sequence_number) VALUES ('order-1', 1); COMMIT", name);
            await node.HasNoticeAsync("such as those of order-1");
        }
        finally
        {
            await mariaDb.RunAsync("SET GLOBAL autocommit = 1");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_checks_leave_the_last_connection_of_a_user_to_the_plugin(int limit)
    {
        using var server = new MariaDbServer { Options = [$"--max-user-connections={limit}"] };
        await server.InitializeAsync();
        try
        {
            await server.RunAsync($"CREATE DATABASE {name}");
            var connection = $"{server.ConnectionString(name)};Maximum Pool Size={limit}";

            await using var node = await AppNode.StartAsync(directory["a"], AppNode.Sql(MariaDbServer.Provider, connection));

            Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
            Assert.Contains($"may have only {limit}", Assert.Single(node.Notices));
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    private async Task<(string Settings, DataOptions? Options)> SettingsAsync(string setup, int? bouncer = null)
    {
        var file = $"Data Source={directory["app.db"]}";
        return setup switch
        {
            "segments" => (SpecJournal.Segments, null),
            "sqlite-journal" or "journal" => ($"paxos.journal-plugin = paxos.{setup}", null),
            "postgres" => (PostgresSchemas.Settings(name), null),
            "Npgsql" => (AppNode.Sql("Npgsql", PostgresSchemas.ConnectionString(name)), null),
            "postgres by options" => ("", Options(ProviderName.PostgreSQL15, PostgresSchemas.ConnectionString(name))),
            "session" or "transaction" or "round robin" => (BehindPooler(), null),
            "mariadb" => (AppNode.Sql(MariaDbServer.Provider, await MariaDbAsync()), null),
            "mariadb by options" => ("paxos.journal.auto-initialize = off", Options(MariaDbServer.Provider, await MariaDbAsync())),
            "file" => (AppNode.Sql(ProviderName.SQLiteMS, file), null),
            "file by options" => ("", Options(ProviderName.SQLiteMS, file)),
            "unknown" => ($"{AppNode.Sql(UnknownProvider.Name, await MariaDbAsync())}\npaxos.journal.auto-initialize = off", null),
            "factory" => ("paxos.journal.auto-initialize = off", WithFactory(await MariaDbAsync())),
            "plugin" => (OtherJournal.Settings(file), null),
            "inmem" => ($"{Alone}paxos.journal-plugin = akka.persistence.journal.inmem", null),
            _ => (Alone + AppNode.Sql(ProviderName.SQLiteMS, $"Data Source={name};Mode=Memory;Cache=Shared"), null),
        };

        static DataOptions Options(string provider, string connection) => new DataOptions().UseConnectionString(provider, connection);

        static DataOptions WithFactory(string connection) =>
            Options(MariaDbServer.Provider, connection).UseConnectionFactory(
                DataConnection.GetDataProvider(MariaDbServer.Provider, connection)!, _ => new MySqlConnection(connection))
                .UseProvider(MariaDbServer.Provider);

        string BehindPooler()
        {
            PostgresSchemas.Run($"CREATE DATABASE {name}");
            return AppNode.Sql(ProviderName.PostgreSQL15, $"Host=127.0.0.1;Port={bouncer};Database={name};Username=paxos");
        }
    }

    // Returns the connection string of a new database with the table of the manual.
    private async Task<string> MariaDbAsync()
    {
        await mariaDb.RunAsync($"CREATE DATABASE {name}");
        await mariaDb.RunAsync(MariaDbSpec.TableOfManual, name);
        return mariaDb.ConnectionString(name);
    }

    /// <summary>A plugin that the node does not recognize.</summary>
    internal sealed class OtherJournal(Config section) : BatchingJournal<JournalTable>(new SqliteJournalSettings(section, "other").Batch)
    {
        public static string Settings(string connection) => $$"""
            paxos.journal-plugin = other
            other { class = "{{typeof(OtherJournal).AssemblyQualifiedName}}", connection-string = {{PluginSection.Quoted(connection)}} }
            other { commit-bytes = 100000, replay-rows = 100, replay-bytes = 100000, delete-rows = 100, delete-bytes = 100000 }
            """;

        protected override JournalTable OpenStore() => JournalTable.Open(section.GetString("connection-string"), mayInitialize: true);
    }
}
