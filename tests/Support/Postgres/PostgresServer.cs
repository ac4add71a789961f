using System.Diagnostics;
using Npgsql;
using Paxos.Ports;

namespace Paxos.Postgres;

/// <summary>A PostgreSQL server from Debian's package, with its data in a temporary directory. It ends with the test process.</summary>
public sealed class PostgresServer
{
    private const string User = "paxos";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    // PostgreSQL refuses to run as root. The package creates this user.
    private static readonly string[] AsPostgres =
        Environment.UserName == "root" ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : ["env"];

    private readonly string directory = Directory.CreateTempSubdirectory("paxos-postgres-").FullName;
    private Process? server;

    private PostgresServer()
    {
    }

    /// <summary>The directory with the programs of the newest installed version, or null.</summary>
    public static string? Programs { get; } = Directory.Exists("/usr/lib/postgresql")
        ? Directory.GetDirectories("/usr/lib/postgresql").OrderBy(version => int.Parse(Path.GetFileName(version))).Select(version => Path.Combine(version, "bin"))
            .LastOrDefault(programs => File.Exists(Path.Combine(programs, "initdb")))
        : null;

    public int Port { get; } = FreePorts.Take(1)[0];

    public static async Task<PostgresServer> StartedAsync()
    {
        var postgres = new PostgresServer();
        if (Environment.UserName == "root")
            await RunProgramAsync("chown", "postgres", postgres.directory);
        await RunProgramAsync([.. AsPostgres, Path.Combine(Programs!, "initdb"), "-D", postgres.Data, "-U", User, "--auth=trust", "--encoding=UTF8", "--no-sync"]);
        // A test process is often killed at its end, so another process waits for that.
        Process.Start(AsPostgres[0],
        [
            .. AsPostgres[1..], "sh", "-c", "exec >/dev/null 2>&1; tail --pid=$0 -f /dev/null; $1/pg_ctl stop -m immediate -D $2/data; rm -rf $2",
            $"{Environment.ProcessId}", Programs!, postgres.directory,
        ]).Dispose();
        await postgres.StartAsync();
        return postgres;
    }

    /// <summary>Returns a server that asks each other user than its administrator for a password.</summary>
    public static async Task<PostgresServer> StartedWithPasswordsAsync()
    {
        var postgres = await StartedAsync();
        await postgres.KillAsync();
        await File.WriteAllLinesAsync(
            Path.Combine(postgres.Data, "pg_hba.conf"), [$"host all {User} 127.0.0.1/32 trust", "host all all 127.0.0.1/32 scram-sha-256"]);
        await postgres.StartAsync();
        return postgres;
    }

    /// <summary>Starts the server and waits until it answers.</summary>
    public async Task StartAsync()
    {
        // pg_ctl would start a process that is no child of this one, and .NET may never notice the end of such a process.
        var command = $"exec {Programs}/postgres -D {Data} -p {Port} -k {directory} -c listen_addresses=127.0.0.1 -c max_connections=500 >>{Data}/log 2>&1";
        for (var since = Stopwatch.GetTimestamp(); ;)
        {
            // The first attempt fails if processes of the killed server still hold its memory.
            if (server is null or { HasExited: true })
                server = Process.Start(AsPostgres[0], [.. AsPostgres[1..], "sh", "-c", command]);
            try
            {
                await RunAsync("postgres", "SELECT 1");
                return;
            }
            catch (NpgsqlException) when (Stopwatch.GetElapsedTime(since) < StartTimeout)
            {
                await Task.Delay(RetryAfter);
            }
        }
    }

    /// <summary>Kills all processes of the server with SIGKILL.</summary>
    public async Task KillAsync()
    {
        server!.Kill(entireProcessTree: true);
        await server.WaitForExitAsync();
    }

    // Idle connections are closed soon, because many specs use the server at the same time.
    public string ConnectionString(string database, string schema = "public") =>
        $"Host=127.0.0.1;Port={Port};Database={database};Username={User};Search Path={schema};Connection Idle Lifetime=2;Connection Pruning Interval=1";

    public async Task RunAsync(string database, string sql)
    {
        await using var connection = new NpgsqlConnection($"{ConnectionString(database)};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private string Data => Path.Combine(directory, "data");

    private static async Task RunProgramAsync(params string[] command)
    {
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var printed = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{string.Join(' ', command)} ended with {process.ExitCode}:\n{string.Concat(printed)}");
    }
}
