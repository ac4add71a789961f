using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;
using Paxos.MariaDb;
using Paxos.Node.Tests.Processes;
using Paxos.Postgres;

namespace Paxos.Node.Tests.Journals;

/// <summary>What can happen to the journal of a stopped node, while the rest of its data directory stays as it is.</summary>
internal interface IJournalPlace
{
    /// <summary>Returns the settings for a new, empty journal of the node.</summary>
    Task<string> CreateAsync(string node);

    Task SaveAsync(string node, string copy);

    /// <param name="copy">Null: the journal becomes empty.</param>
    Task PutBackAsync(string node, string? copy);

    /// <summary>Makes the journals of the running nodes fail, until <paramref name="meanwhile"/> has ended.</summary>
    Task InterruptAsync(Func<Task> meanwhile);
}

internal sealed class InDirectory(ProcessCluster cluster, string settings) : IJournalPlace
{
    private static readonly string[] Files = ["journal.db", "journal.db-wal", "journal.db-shm"];

    public Task<string> CreateAsync(string node) => Task.FromResult(settings);

    public Task SaveAsync(string node, string copy)
    {
        Folders.Copy(cluster.DataOf(node), cluster.DataOf(copy));
        return Task.CompletedTask;
    }

    public Task PutBackAsync(string node, string? copy)
    {
        var (from, to) = (cluster.DataOf(copy ?? "nothing"), cluster.DataOf(node));
        foreach (var file in Files)
        {
            File.Delete(Path.Combine(to, file));
            if (File.Exists(Path.Combine(from, file)))
                File.Copy(Path.Combine(from, file), Path.Combine(to, file));
        }
        if (Directory.Exists(Path.Combine(to, DataDirectory.Segments)))
            Directory.Delete(Path.Combine(to, DataDirectory.Segments), recursive: true);
        if (Directory.Exists(Path.Combine(from, DataDirectory.Segments)))
            Folders.Copy(Path.Combine(from, DataDirectory.Segments), Path.Combine(to, DataDirectory.Segments));
        return Task.CompletedTask;
    }

    public Task InterruptAsync(Func<Task> meanwhile) => LockAsync(Path.Combine(cluster.DataOf("c"), Files[0]), meanwhile);

    /// <summary>Holds the write lock of a file, as another program could.</summary>
    public static async Task LockAsync(string file, Func<Task> meanwhile)
    {
        await using var other = SqliteFiles.Connect(file);
        SqliteFiles.Ask(other, "BEGIN IMMEDIATE");
        await meanwhile();
    }
}

/// <summary>Each journal is a SQLite file that a connection string names.</summary>
internal sealed class InOutsideFile(ProcessCluster cluster) : IJournalPlace
{
    public Task<string> CreateAsync(string node) =>
        Task.FromResult($"paxos.journal.connection-string = \"Data Source={HoconPath.Of(FileOf(node))}\"");

    public Task SaveAsync(string node, string copy) => RunAsync(node, $"VACUUM INTO '{FileOf(copy)}'");

    public Task PutBackAsync(string node, string? copy) => RunAsync(node, copy is null
        ? "DELETE FROM journal"
        : $"ATTACH '{FileOf(copy)}' AS copy; DELETE FROM journal; INSERT INTO journal SELECT * FROM copy.journal");

    public Task InterruptAsync(Func<Task> meanwhile) => InDirectory.LockAsync(FileOf("c"), meanwhile);

    private string FileOf(string name) => cluster.DataOf($"{name}.db");

    private Task<int> RunAsync(string node, string sql) => Task.Run(() => SqliteFiles.With(FileOf(node), connection =>
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteNonQuery();
    }));
}

/// <summary>Each journal has a schema of its own, which MariaDB also calls a database.</summary>
internal abstract class InDatabase : IJournalPlace
{
    private const string Columns = "created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid";

    private readonly Dictionary<string, string> schemas = [];

    public async Task<string> CreateAsync(string node)
    {
        await RunAsync($"CREATE SCHEMA {schemas[node] = $"s{Guid.NewGuid():N}"}");
        return SettingsOf(schemas[node]);
    }

    public async Task SaveAsync(string node, string copy)
    {
        await CreateAsync(copy);
        await RunAsync($"CREATE TABLE {schemas[copy]}.journal AS SELECT * FROM {schemas[node]}.journal");
    }

    public async Task PutBackAsync(string node, string? copy)
    {
        await RunAsync($"DELETE FROM {schemas[node]}.journal");
        if (copy is not null)
            await RunAsync($"INSERT INTO {schemas[node]}.journal ({Columns}) SELECT {Columns} FROM {schemas[copy]}.journal");
    }

    public abstract Task InterruptAsync(Func<Task> meanwhile);

    protected abstract string SettingsOf(string schema);

    protected abstract Task RunAsync(string sql);
}

internal sealed class InPostgres(PostgresServer server) : InDatabase
{
    public override async Task InterruptAsync(Func<Task> meanwhile)
    {
        await server.KillAsync();
        await meanwhile();
        await server.StartAsync();
    }

    protected override string SettingsOf(string schema) => PostgresJournal.Settings(server.ConnectionString("postgres", schema));

    protected override Task RunAsync(string sql) => server.RunAsync("postgres", sql);
}

internal sealed class InMariaDb(MariaDbServer server) : InDatabase
{
    public override async Task InterruptAsync(Func<Task> meanwhile)
    {
        await server.DisposeAsync();
        await meanwhile();
        await server.InitializeAsync();
    }

    protected override string SettingsOf(string schema) => server.Settings(schema);

    protected override Task RunAsync(string sql) => server.RunAsync(sql);
}
