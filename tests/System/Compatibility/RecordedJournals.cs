using System.Data.Common;
using System.Diagnostics;
using Microsoft.Data.Sqlite;
using Npgsql;
using Paxos.Postgres;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>The journals of a recorded cluster, in its data directories. The subclasses have a database for each node.</summary>
internal class RecordedJournals(string plugin, Func<string, string> directoryOf) : IAsyncDisposable
{
    private const string Trigger = "no_end_of_import";

    private readonly Dictionary<string, string> databases = [];
    private bool hasTrigger;
    private int created;

    public static async Task<RecordedJournals> StartAsync(string journal, Func<string, string> directoryOf) => journal switch
    {
        "journal" or "sqlite-journal" or "segment-journal" => new RecordedJournals(journal, directoryOf),
        "postgres" => new InPostgres(await PostgresServer.StartedAsync(), directoryOf),
#if MARIADB
        "mariadb" => await InMariaDb.StartAsync(directoryOf),
#endif
        _ => throw new ArgumentException($"The release has no journal '{journal}'. See tests/System/Compatibility/README.md."),
    };

    public virtual string SettingsOf(string node) => $"paxos.journal-plugin = \"paxos.{plugin}\"";

    /// <summary>Gives the node an empty journal.</summary>
    public Task CreateAsync(string node) => CreateDatabaseAsync(databases[node] = $"paxos_{++created}");

    /// <summary>Writes the statements that create the node's journal, if it is in a database.</summary>
    public virtual Task DumpAsync(string node, string file) => Task.CompletedTask;

    /// <summary>
    /// Returns "opened" and "sealed" for each such step between the epochs of the node. With an import, "copied" follows if the store has
    /// decisions, and "imported" if the import has ended.
    /// </summary>
    public async Task<string> StageAsync(string node, bool hasImport)
    {
        var epochs = await AskAsync(Connect(node), "SELECT manifest FROM journal WHERE persistence_id LIKE '%/epochs' ORDER BY ordering");
        var words = epochs.Select(row => ((string)row[0]).Split('-')[^1]).ToList();
        if (hasImport && await HasCopiedAsync(node))
            words.Add("copied");
        if (hasImport && await AskAsync(Connect(node), "SELECT 1 FROM journal WHERE manifest = 'event/import-ended'") is not [])
            words.Add("imported");
        return string.Join(' ', words);
    }

    /// <summary>Lets SQLite refuse the last write of the import, which leaves the journal as a crash before that write does.</summary>
    public Task FailEndOfImportAsync(string node)
    {
        hasTrigger = true;
        return AskAsync(Connect(node), $"""
            CREATE TRIGGER {Trigger} BEFORE INSERT ON journal WHEN NEW.manifest = 'event/import-ended'
            BEGIN SELECT RAISE(ABORT, 'The recorder fails the end of the import.'); END
            """);
    }

    public Task AllowEndOfImportAsync(string node) => hasTrigger ? AskAsync(Connect(node), $"DROP TRIGGER {Trigger}") : Task.CompletedTask;

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected virtual Task CreateDatabaseAsync(string database) => Task.CompletedTask;

    protected virtual DbConnection Connect(string node) => Sqlite(node, "journal.db");

    private async Task<bool> HasCopiedAsync(string node) => File.Exists(Path.Combine(directoryOf(node), "decisions.db"))
        && await AskAsync(Sqlite(node, "decisions.db"), "SELECT 1 FROM sqlite_master WHERE name = 'chosen'") is not []
        && await AskAsync(Sqlite(node, "decisions.db"), "SELECT 1 FROM chosen") is not [];

    private SqliteConnection Sqlite(string node, string file) =>
        new($"Data Source={Path.Combine(directoryOf(node), file)};Mode=ReadWrite;Pooling=false");

    private static async Task<List<object[]>> AskAsync(DbConnection connection, string sql)
    {
        await using var closed = connection;
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        List<object[]> rows = [];
        while (await reader.ReadAsync())
        {
            rows.Add(new object[reader.FieldCount]);
            reader.GetValues(rows[^1]);
        }
        return rows;
    }

    private sealed class InPostgres(PostgresServer server, Func<string, string> directoryOf) : RecordedJournals("postgres", directoryOf)
    {
        public override string SettingsOf(string node) => PostgresJournal.Settings(server.ConnectionString(databases[node]));

        public override async Task DumpAsync(string node, string file)
        {
            using var dump = Process.Start(
                Path.Combine(PostgresServer.Programs!, "pg_dump"),
                ["-h", "127.0.0.1", "-p", $"{server.Port}", "-U", "paxos", "--inserts", "--no-owner", "-f", file, databases[node]]);
            await dump.WaitForExitAsync();
            Assert.Equal(0, dump.ExitCode);
            // Only psql knows the commands that begin with a backslash.
            File.WriteAllLines(file, [.. File.ReadAllLines(file).Where(line => !line.StartsWith('\\'))]);
        }

        protected override Task CreateDatabaseAsync(string database) => server.RunAsync("postgres", $"CREATE DATABASE {database}");

        protected override DbConnection Connect(string node) => new NpgsqlConnection(server.ConnectionString(databases[node]));
    }

#if MARIADB
    private sealed class InMariaDb(MariaDb.MariaDbServer server, Func<string, string> directoryOf)
        : RecordedJournals("mariadb", directoryOf)
    {
        public static async Task<InMariaDb> StartAsync(Func<string, string> directoryOf)
        {
            var server = new MariaDb.MariaDbServer();
            await server.InitializeAsync();
            return new InMariaDb(server, directoryOf);
        }

        public override string SettingsOf(string node) => server.Settings(databases[node]);

        // The packages that the tests need have no mariadb-dump.
        public override async Task DumpAsync(string node, string file)
        {
            List<string> statements = [];
            foreach (var table in (await AskAsync(Connect(node), "SHOW TABLES")).Select(row => row[0]))
            {
                statements.Add($"{(await AskAsync(Connect(node), $"SHOW CREATE TABLE `{table}`"))[0][1]};");
                foreach (var row in await AskAsync(Connect(node), $"SELECT * FROM `{table}`"))
                    statements.Add($"INSERT INTO `{table}` VALUES ({string.Join(", ", row.Select(Literal))});");
            }
            File.WriteAllLines(file, statements);
        }

        public override async ValueTask DisposeAsync()
        {
            await server.DisposeAsync();
            server.Dispose();
        }

        protected override Task CreateDatabaseAsync(string database) => server.RunAsync($"CREATE DATABASE {database}");

        protected override DbConnection Connect(string node) =>
            new MySqlConnector.MySqlConnection(server.ConnectionString(databases[node]));

        private static string Literal(object value) => value switch
        {
            DBNull => "NULL",
            byte[] bytes => $"X'{Convert.ToHexString(bytes)}'",
            string text => $"'{MySqlConnector.MySqlHelper.EscapeString(text)}'",
            _ => FormattableString.Invariant($"{value}"),
        };
    }
#endif
}
