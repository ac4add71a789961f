using System.Net;
using System.Net.Sockets;
using System.Text;
using LinqToDB;
using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>What a node mends or reports in the ways that teams run PostgreSQL.</summary>
[Trait("Tier", "ci")]
public sealed class PostgresSetupsSpec : IDisposable
{
    private const string Columns = """
        ordering bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, created bigint, deleted boolean, persistence_id varchar(255),
        sequence_number bigint, message bytea, manifest varchar(500), identifier integer, writer_uuid varchar(128),
        UNIQUE (persistence_id, sequence_number)
        """;

    private readonly TemporaryDirectory directory = new();
    private readonly string schema = $"s{Guid.NewGuid():N}";

    private string Connection => PostgresSchemas.ConnectionString(schema);

    public void Dispose() => directory.Dispose();

    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_votes_again_after_its_connections_have_led_to_a_read_only_server(bool usesOptions)
    {
        // Like those to a standby, the connections that this role opens meanwhile stay read-only.
        PostgresSchemas.Run($"CREATE ROLE {schema} LOGIN SUPERUSER");
        var connection = $"{Connection};Username={schema};Connection Idle Lifetime=3600";
        await using var node = await AppNode.StartAsync(
            directory["a"],
            $"paxos.operation-timeout = 3s\n{(usesOptions ? "" : AppNode.Sql(ProviderName.PostgreSQL15, connection))}",
            usesOptions ? new DataOptions().UseConnectionString(ProviderName.PostgreSQL15, connection) : null);
        PostgresSchemas.Run($"ALTER ROLE {schema} SET default_transaction_read_only = on");
        PostgresSchemas.Run($"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{schema}'");
        var write = Eventually.SucceedsAsync(() => node.Paxos.DecideAsync("color", "blue"));
        await node.HasNoticeAsync("is read-only");
        Assert.False(write.IsCompleted);

        PostgresSchemas.Run($"ALTER ROLE {schema} RESET default_transaction_read_only");

        Assert.Equal("blue", await write);
        await node.HasNoNoticeAsync();
    }

    [PostgresFact]
    public async Task A_node_takes_its_lock_again_with_one_connection_beside_its_pool()
    {
        var connection = Connection;
        PostgresSchemas.Run($"CREATE ROLE {schema} LOGIN; GRANT ALL ON SCHEMA {schema} TO {schema}");
        await using var node = await StartAsync($"{connection};Username={schema};Maximum Pool Size=1");
        await node.Paxos.DecideAsync("color", "blue");
        var holder = "SELECT max(pid) FROM pg_locks JOIN pg_stat_activity USING (pid) "
            + $"WHERE locktype = 'advisory' AND usename = '{schema}'";
        var first = Assert.IsType<int>(Ask(holder));

        PostgresSchemas.Run($"ALTER ROLE {schema} CONNECTION LIMIT 2; SELECT pg_terminate_backend({first})");

        await Eventually.HoldsAsync(() => Ask(holder) is int next && next != first, () => string.Join(' ', node.Notices));
    }

    [PostgresFact]
    public async Task A_keyword_that_the_driver_lacks_is_named_at_the_start()
    {
        var settings = AppNode.Sql(ProviderName.PostgreSQL15, $"{Connection};multiplexing=true");

        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(() => AppNode.StartAsync(directory["a"], settings));

        Assert.Contains("multiplexing", refusal.Message);
    }

    // An app may bring Npgsql 10, which has that keyword.
    [Fact]
    public void A_connection_outside_the_pool_does_not_multiplex() =>
        Assert.Equal("host=db;pooling=false", OwnPool.Unpooled("Host=db;Multiplexing=true").ConnectionString, ignoreCase: true);

    [PostgresFact]
    public async Task A_refused_start_does_not_choose_the_table()
    {
        var settings = $"{AppNode.Sql(ProviderName.PostgreSQL15, Connection)}\npaxos.journal {{ own-table = on, auto-initialize = off }}";

        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(() => AppNode.StartAsync(directory["a"], settings));

        Assert.Contains("paxos_journal_a", refusal.Message);
        Assert.False(File.Exists(Path.Combine(directory["a"], "own-table")));
    }

    [PostgresFact]
    public async Task A_node_keeps_its_table_when_a_schema_earlier_in_the_search_path_gets_one_too()
    {
        var connection = $"{Connection};Search Path={schema}_first,{schema}";
        await using (var node = await StartAsync(connection))
        {
            await node.Paxos.Register<string>("lamp").WriteAsync("off");
            PostgresSchemas.Run($"CREATE SCHEMA {schema}_first; CREATE TABLE {schema}_first.journal ({Columns}, tags varchar(100))");
            await node.Paxos.Register<string>("lamp").WriteAsync("on");
        }

        await using var restarted = await StartAsync(connection);

        Assert.Equal("on", (await restarted.Paxos.Register<string>("lamp").ReadAsync())?.Value);
        Assert.Equal(0L, Ask($"SELECT count(*) FROM {schema}_first.journal"));
        Assert.Empty(restarted.Notices);
    }

    [PostgresTheory]
    [InlineData("My Schema")]
    [InlineData("it's.a-user")]
    [InlineData("$ü")]
    public async Task The_plugin_and_the_checks_agree_on_a_schema_with_an_odd_name(string prefix)
    {
        var odd = $"\"{prefix}{schema}\"";
        PostgresSchemas.Run($"CREATE SCHEMA {odd}");
        var connection = new NpgsqlConnectionStringBuilder(Connection) { SearchPath = odd }.ConnectionString;

        await using var node = await StartAsync(connection);

        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
        Assert.NotEqual(0L, Ask($"SELECT count(*) FROM {odd}.journal"));
    }

    [PostgresTheory]
    [InlineData("", true)]
    [InlineData(", tags varchar(100)", false)]
    public async Task A_new_node_never_advises_to_alter_the_table_of_the_app(string moreColumns, bool isRefused)
    {
        var connection = Connection;
        PostgresSchemas.Run($"""
            CREATE TABLE {schema}.journal ({Columns}{moreColumns});
            INSERT INTO {schema}.journal (persistence_id, sequence_number) VALUES ('order-1', 1)
            """);

        await using var node = isRefused ? null : await StartAsync(connection);
        var message = node?.Notices.Single()
            ?? (await Assert.ThrowsAsync<PaxosConfigurationException>(() => StartAsync(connection))).Message;

        Assert.Matches("such as those of order-1.*a table of its own", message);
        Assert.DoesNotContain("ALTER", message);
    }

    [PostgresFact]
    public async Task A_node_behind_a_pooler_in_transaction_mode_leaves_no_lock_that_would_stop_its_next_start()
    {
        PostgresSchemas.Run($"CREATE DATABASE {schema}");
        await using var bouncer = await PgBouncer.StartAsync(PostgresSchemas.Port, "pool_mode = transaction");

        foreach (var color in (string[])["blue", "red"])
        {
            await using var node = await StartAsync($"Host=127.0.0.1;Port={bouncer.Port};Database={schema};Username=paxos");
            Assert.Contains("pool_mode = session", Assert.Single(node.Notices));
            Assert.Equal("blue", await node.Paxos.DecideAsync("color", color));
            Assert.Equal(0L, Ask($"SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database WHERE datname = '{schema}' "
                + "AND locktype = 'advisory'"));
        }
    }

    [PostgresTheory]
    [InlineData("0A000")]
    [InlineData(null)]
    public async Task A_node_starts_behind_a_proxy_that_refuses_startup_options(string? error)
    {
        using var proxy = new OptionsRefuser(error);

        await using var node = await StartAsync($"{Connection};Port={proxy.Port};SSL Mode=Disable;GSS Encryption Mode=Disable");

        Assert.Equal((1, "yes yes yes yes yes"), (proxy.Refused, node.Answers));
    }

    private Task<AppNode> StartAsync(string connection) =>
        AppNode.StartAsync(directory["a"], AppNode.Sql(ProviderName.PostgreSQL15, connection));

    private object? Ask(string sql)
    {
        using var connection = PostgresSchemas.Connect(schema);
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        return command.ExecuteScalar();
    }

    /// <summary>A proxy that ends each connection with startup options, with this SQLSTATE or without a word.</summary>
    private sealed class OptionsRefuser : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly string? error;
        private int refused;

        public OptionsRefuser(string? error)
        {
            this.error = error;
            listener.Start();
            // It ends with an exception when the listener is disposed.
            _ = Task.Run(async () =>
            {
                while (true)
                    _ = ServeAsync(await listener.AcceptTcpClientAsync());
            });
        }

        public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

        public int Refused => Volatile.Read(ref refused);

        public void Dispose() => listener.Dispose();

        private async Task ServeAsync(TcpClient accepted)
        {
            using var client = accepted;
            var (stream, length) = (client.GetStream(), new byte[4]);
            await stream.ReadExactlyAsync(length);
            var startup = new byte[(length[2] * 256) + length[3] - length.Length];
            await stream.ReadExactlyAsync(startup);
            if (startup.AsSpan().IndexOf("\0options\0"u8) >= 0)
            {
                Interlocked.Increment(ref refused);
                var fields = Encoding.ASCII.GetBytes($"SFATAL\0VFATAL\0C{error}\0Moptions are not supported\0\0");
                await stream.WriteAsync(error is null ? [] : (byte[])[(byte)'E', 0, 0, 0, (byte)(fields.Length + 4), .. fields]);
                return;
            }
            using var server = new TcpClient("127.0.0.1", PostgresSchemas.Port);
            await server.GetStream().WriteAsync((byte[])[.. length, .. startup]);
            await Task.WhenAny(stream.CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(stream));
        }
    }
}
