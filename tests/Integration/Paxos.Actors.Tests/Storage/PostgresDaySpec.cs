using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>What happens to a database on an ordinary day stops no node for good.</summary>
[Trait("Tier", "ci")]
public sealed class PostgresDaySpec
{
    [PostgresFact]
    public async Task A_node_starts_during_a_dump()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1);
        await cluster.CrashAsync("a");
        await using var dump = PostgresSchemas.Connect(cluster.SchemaOf("a"));
        await dump.OpenAsync();
        await using var begin = new NpgsqlCommand("BEGIN; LOCK TABLE journal IN ACCESS SHARE MODE", dump);
        await begin.ExecuteNonQueryAsync();

        cluster.StartOnPostgres("a");
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    }

    [PostgresFact]
    public async Task A_role_without_DDL_rights_uses_the_table_of_the_manual()
    {
        await using var cluster = PostgresSchemas.CreateCluster(nodes: 1);
        var name = cluster.SchemaOf("a");
        var settings = PostgresSchemas.Settings(name).Replace("Username=paxos", $"Username={name}", StringComparison.Ordinal);
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations", "journal.md"));
        var table = page.Split("```sql\n")[1].Split("```")[0].Replace("TO paxos", $"TO {name}", StringComparison.Ordinal);
        PostgresSchemas.Run($"CREATE ROLE {name} LOGIN; GRANT USAGE ON SCHEMA {name} TO {name}; SET search_path = {name}; {table}");

        cluster.Start("a", settings);
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Empty(cluster["a"].Status.Notices);
    }

    [PostgresFact]
    public async Task A_node_takes_its_lock_back_from_a_connection_that_a_proxy_keeps_open()
    {
        await using var cluster = PostgresSchemas.CreateCluster(nodes: 1);
        var schema = cluster.SchemaOf("a");
        await using var admin = PostgresSchemas.Connect(schema);
        await admin.OpenAsync();
        using var proxy = new Proxy(admin.Port);
        cluster.Start("a", PostgresSchemas.Settings(schema).Replace($"Port={admin.Port}", $"Port={proxy.Port}", StringComparison.Ordinal));
        await cluster.ReadyAsync();
        await using var holder = new NpgsqlCommand(
            $"SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objid = '{schema}'::regnamespace::oid", admin);
        var before = Assert.IsType<int>(await holder.ExecuteScalarAsync());

        proxy.DropClients();

        await Eventually.HoldsAsync(() => holder.ExecuteScalar() is int now && now != before, () => cluster["a"].Status.ToString());
        Assert.Equal("blue", await Eventually.SucceedsAsync(() => cluster["a"].DecideAsync("color", "blue")));
    }

    private sealed class Proxy : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly ConcurrentQueue<(TcpClient Client, TcpClient Server)> pairs = [];

        public Proxy(int target)
        {
            listener.Start();
            _ = Task.Run(() => AcceptAsync(target));
        }

        public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

        /// <summary>The server does not notice it.</summary>
        public void DropClients() => pairs.ToList().ForEach(pair => pair.Client.Dispose());

        public void Dispose()
        {
            listener.Dispose();
            DropClients();
            pairs.ToList().ForEach(pair => pair.Server.Dispose());
        }

        // Each task ends with an exception when its socket is disposed.
        private async Task AcceptAsync(int target)
        {
            while (true)
            {
                var (client, server) = (await listener.AcceptTcpClientAsync(), new TcpClient("127.0.0.1", target));
                pairs.Enqueue((client, server));
                _ = client.GetStream().CopyToAsync(server.GetStream());
                _ = server.GetStream().CopyToAsync(client.GetStream());
            }
        }
    }
}
