using System.Diagnostics;
using MySqlConnector;
using Paxos.Paths;
using Paxos.Ports;
using Paxos.Postgres;
using Paxos.Programs;

namespace Paxos.MariaDb;

/// <summary>
/// A MariaDB server from Debian's package mariadb-server-core, with its data in a temporary directory. If the variable PAXOS_MYSQLD names
/// the program of MySQL, it is that server instead.
/// </summary>
public sealed class MariaDbServer : IAsyncLifetime, IDisposable
{
    private static readonly string? MySql = Environment.GetEnvironmentVariable("PAXOS_MYSQLD");
    private static readonly string Program = MySql ?? "/usr/sbin/mariadbd";

    private readonly TemporaryDirectory directory = new();

    // A starting server deletes all temporary tables in its tmpdir, so servers must not share one.
    private readonly TemporaryDirectory tables = new();
    private readonly int port = FreePorts.Take(1)[0];
    private RunningProgram? server;

    public static string Provider => MySql is null ? "MariaDB.10.MySqlConnector" : "MySql.8.0.MySqlConnector";

    /// <summary>Further options for the server's command line.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>True if MariaDB has users and checks their passwords, which makes its first start slower. MySQL always does.</summary>
    public bool HasUsers { get; init; }

    private string[] Grants => HasUsers ? [] : ["--skip-grant-tables"];

    private string[] Places => [$"--datadir={directory.Path}", $"--tmpdir={tables.Path}"];

    private string[] Command => [Program, "--no-defaults", $"--user={Environment.UserName}", .. Places, .. Options];

    /// <summary>Starts the server, and waits until it answers.</summary>
    public async Task InitializeAsync()
    {
        Assert.True(File.Exists(Program), "MariaDB is missing. Run .ci/install.");
        if (!File.Exists(directory["ibdata1"]) && MySql is not null)
        {
            await using var initialize = new RunningProgram([.. Command, "--initialize-insecure"]);
            await initialize.SucceedAsync();
        }
        else if (!File.Exists(directory["ibdata1"]) && HasUsers)
        {
            await using var install = new RunningProgram(
            [
                "mariadb-install-db", "--no-defaults", .. Places, "--skip-test-db", "--skip-name-resolve",
                "--auth-root-authentication-method=normal", "--innodb-log-file-size=16M",
            ]);
            await install.SucceedAsync();
        }
        else if (!File.Exists(directory["ibdata1"]))
        {
            // InnoDB can recover its new files from a kill only after one orderly shutdown.
            await StartAsync();
            Assert.Equal(0, await server!.SignalAsync("TERM"));
            await DisposeAsync();
        }
        await StartAsync();
    }

    /// <summary>Kills the server with SIGKILL. <see cref="InitializeAsync"/> starts it again.</summary>
    public async Task DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        server = null;
    }

    public void Dispose()
    {
        directory.Dispose();
        tables.Dispose();
    }

    /// <summary>Returns the settings of a journal in this database, changed from those of PostgreSQL as the manual says.</summary>
    public string Settings(string database, string? provider = null) =>
        PostgresJournal.Settings(ConnectionString(database))
            .Replace("\"PostgreSQL.15\"", $"\"{provider ?? Provider}\"", StringComparison.Ordinal);

    public string ConnectionString(string database) => $"Host=127.0.0.1;Port={port};Database={database};Username=root";

    public async Task RunAsync(string sql, string database = "")
    {
        await using var connection = new MySqlConnection($"{ConnectionString(database)};Pooling=false");
        await connection.OpenAsync();
        await using var command = new MySqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task StartAsync()
    {
        server = new RunningProgram(
        [
            .. Command, $"--socket={directory["socket"]}", $"--port={port}", "--bind-address=127.0.0.1",
            .. MySql is null ? [.. Grants, "--skip-name-resolve", "--innodb-log-file-size=16M"] : (string[])["--mysqlx=OFF"],
        ]);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var since = Stopwatch.StartNew(); await Record.ExceptionAsync(() => RunAsync("SELECT 1")) is not null;)
        {
            Assert.True(since.Elapsed < TimeSpan.FromMinutes(1), $"MariaDB does not answer:\n{server.Printed}");
            await timer.WaitForNextTickAsync();
        }
    }
}
