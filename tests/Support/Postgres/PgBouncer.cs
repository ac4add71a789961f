using System.Net.Sockets;
using Paxos.Paths;
using Paxos.Ports;
using Paxos.Programs;

namespace Paxos.Postgres;

/// <summary>PgBouncer from Debian's package, in front of a <see cref="PostgresServer"/>.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    private readonly TemporaryDirectory directory = new();
    private RunningProgram? running;

    public int Port { get; } = FreePorts.Take(1)[0];

    /// <param name="settings">Lines of its section [pgbouncer], such as the pool_mode.</param>
    public static async Task<PgBouncer> StartAsync(int serverPort, params string[] settings)
    {
        Assert.True(File.Exists(Program), "PgBouncer is missing. Run .ci/install.");
        var bouncer = new PgBouncer();
        var file = bouncer.directory["pgbouncer.ini"];
        await File.WriteAllLinesAsync(file,
        [
            "[databases]", $"* = host=127.0.0.1 port={serverPort} user=paxos",
            "[pgbouncer]", "listen_addr = 127.0.0.1", $"listen_port = {bouncer.Port}", "unix_socket_dir =", "auth_type = any", .. settings,
        ]);
        // It refuses to run as root.
        bouncer.running = new RunningProgram([Program, .. Environment.UserName == "root" ? (string[])["-u", "postgres"] : [], file]);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var tries = 0; Record.Exception(() => new TcpClient("127.0.0.1", bouncer.Port).Dispose()) is not null; tries++)
        {
            Assert.True(tries < 1200, $"PgBouncer does not answer:\n{bouncer.running.Printed}");
            await timer.WaitForNextTickAsync();
        }
        return bouncer;
    }

    public async ValueTask DisposeAsync()
    {
        await running!.DisposeAsync();
        directory.Dispose();
    }
}
