using System.Data.Common;
using Akka.Actor;
using MySqlConnector;
using Npgsql;
using Paxos.Actors.Storage;
using Paxos.MariaDb;
using Paxos.Postgres;
using Paxos.TestKit.Network;

namespace Paxos.Actors.Tests.Storage;

/// <summary>A node whose database server asks for passwords. These specs run in real time, because the servers do.</summary>
[Trait("Tier", "ci")]
public sealed class RotatedPasswordSpec(RotatedPasswordSpec.Servers servers)
    : IClassFixture<RotatedPasswordSpec.Servers>, IAsyncLifetime, IDisposable
{
    // The name of the database, and of its first user.
    private readonly string name = $"r{Guid.NewGuid():N}"[..16];
    private readonly TemporaryDirectory directory = new();
    private ActorSystem? system;
    private bool isPostgres;
    private volatile string? configured;
    private volatile string? token = "first";

    private PaxosExtension Node => PaxosExtension.For(system!);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => system?.Terminate() ?? Task.CompletedTask;

    public void Dispose() => directory.Dispose();

    [PostgresTheory]
    [InlineData("PostgreSQL.15")]
    [InlineData("Npgsql")]
    [InlineData(null)]
    public async Task A_node_follows_the_password_and_the_user_of_the_configuration_and_nothing_else(string? provider)
    {
        await PrepareAsync(provider);
        await StartAsync(provider, new CredentialsSetup { ConfiguredAtStart = configured, ReadConfigured = () => configured });

        configured = Connection(name, "sec;ond");
        await RotateAsync("sec;ond", old: "first");
        await ServesAsync();

        configured = Connection(name, "sec;ond").Replace($"Database={name}", "Database=other");
        await NoticeAsync("needs a restart");
        await EndSessionsAsync();
        await WriteAsync();

        var next = $"{name}_next";
        await RunAsync(isPostgres ? $"CREATE ROLE {next} LOGIN PASSWORD 'third' IN ROLE {name}" : NewMySqlUser(next, "third"));
        configured = Connection(next, "third");
        await Eventually.HoldsAsync(
            async () =>
            {
                await WriteAsync();
                return (await SessionsAsync()).Count == 0;
            },
            () => "The first user still has connections.");
        await ServesAsync();
    }

    [PostgresTheory]
    [InlineData("PostgreSQL.15")]
    [InlineData("PostgreSQL")]
    [InlineData("Npgsql")]
    [InlineData("MySqlConnector")]
    [InlineData(null)]
    public async Task A_node_takes_its_password_from_a_callback_and_outlasts_its_failure(string? provider)
    {
        await PrepareAsync(provider);
        configured = Connection(name, password: null);
        await StartAsync(provider, WithCallback());
        await ServesAsync();
        Assert.Equal(["paxos_journal_a"], await RunAsync(
            $"SELECT table_name FROM information_schema.tables WHERE table_schema = '{(isPostgres ? "public" : name)}'"));

        token = null;
        await RotateAsync("second", old: "first");
        await NoticeAsync("Database.PasswordProvider has thrown IOException: The vault is down");
        await NoticeAsync("does not answer");

        token = "second";
        await ServesAsync();
    }

    [PostgresTheory]
    [InlineData("PostgreSQL.15")]
    [InlineData(null)]
    [Trait("Tier", "nightly")]
    public async Task A_mistyped_user_is_a_notice_and_ends_no_session(string? provider)
    {
        await PrepareAsync(provider);
        await StartAsync(provider, new CredentialsSetup { ConfiguredAtStart = configured, ReadConfigured = () => configured });
        var holder = isPostgres
            ? $"SELECT pid FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND usename = '{name}'"
            : $"SELECT MIN(id) FROM information_schema.processlist WHERE user = '{name}'";
        var before = await RunAsync(holder);

        configured = Connection("typo", "first");
        await NoticeAsync($"keeps the user {name}");
        await WriteAsync();

        configured = Connection(name, "first");
        await ServesAsync();
        Assert.NotEmpty(before.Intersect(await RunAsync(holder)));
    }

    [PostgresFact]
    public async Task An_existing_node_on_MariaDB_waits_for_its_first_password()
    {
        await PrepareAsync(provider: null);
        configured = Connection(name, password: null);
        await StartAsync(provider: null, WithCallback());
        await system!.Terminate();

        token = null;
        Create(provider: null, WithCallback());
        await NoticeAsync("gets no current password");

        token = "first";
        await ServesAsync();
    }

    private CredentialsSetup WithCallback() => new() { PasswordProvider = _ => new(token ?? throw new IOException("The vault is down.")) };

    private static string NewMySqlUser(string user, string password) =>
        $"CREATE USER {user} IDENTIFIED BY '{password}'; GRANT ALL ON {user[..16]}.* TO {user}";

    private async Task PrepareAsync(string? provider)
    {
        isPostgres = provider is not (null or "MySqlConnector");
        if (isPostgres)
        {
            await servers.Postgres.RunAsync("postgres", $"CREATE ROLE {name} LOGIN PASSWORD 'first'");
            await servers.Postgres.RunAsync("postgres", $"CREATE DATABASE {name} OWNER {name}");
        }
        else
        {
            await servers.MariaDb.RunAsync($"CREATE DATABASE {name}; {NewMySqlUser(name, "first")}");
        }
        configured = Connection(name, "first");
    }

    private void Create(string? provider, CredentialsSetup credentials)
    {
        var settings = $$"""
            akka.loglevel = OFF
            paxos {
              node = a
              members.a.address = "a:1"
              bootstrap = on
              leases = off
              data-dir = {{PluginSection.Quoted(directory.Path)}}
              journal.provider-name = "{{provider ?? MariaDbServer.Provider}}"
              journal.connection-string = {{PluginSection.Quoted(configured!)}}
              journal.own-table = on
            }
            """;
        var setup = PaxosSetup.Empty.WithTransport(new FaultyNetwork().Join());
        system = ActorSystem.Create("paxos", BootstrapSetup.Create().WithConfig(settings).And(setup).And(credentials));
    }

    private async Task StartAsync(string? provider, CredentialsSetup credentials)
    {
        Create(provider, credentials);
        await WriteAsync();
        // With this name, the plugin creates the table, and leaves out the key.
        if (provider is "Npgsql")
            await RunAsync("ALTER TABLE paxos_journal_a ADD UNIQUE (persistence_id, sequence_number)");
    }

    private async Task WriteAsync()
    {
        await Node.ReadyAsync().WaitAsync(Eventually.Bound);
        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(() => Node.Register<string>("lamp").WriteAsync("on")) is null,
            () => $"The node takes no write. {Node.Status}");
    }

    // Without a notice, the checks have a connection too.
    private async Task ServesAsync()
    {
        await WriteAsync();
        await Eventually.HoldsAsync(() => Node.Status.Notices.Count == 0, () => string.Join('\n', Node.Status.Notices));
    }

    private Task NoticeAsync(string text) => Eventually.HoldsAsync(
        () => Node.Status.Notices.Any(notice => notice.Contains(text, StringComparison.Ordinal)),
        () => $"No notice says '{text}': {string.Join('\n', Node.Status.Notices)}");

    private async Task RotateAsync(string password, string old)
    {
        await RunAsync($"ALTER USER {name}{(isPostgres ? " PASSWORD" : " IDENTIFIED BY")} '{password}'");
        await using var refused = Connect(Connection(name, old));
        await Assert.ThrowsAnyAsync<DbException>(refused.OpenAsync);
        await EndSessionsAsync();
    }

    private async Task EndSessionsAsync()
    {
        var sessions = await SessionsAsync();
        Assert.NotEmpty(sessions);
        // A session may end by itself first.
        foreach (var session in sessions)
            _ = await Record.ExceptionAsync(() => RunAsync(isPostgres ? $"SELECT pg_terminate_backend({session})" : $"KILL {session}"));
        await Eventually.HoldsAsync(async () => !(await SessionsAsync()).Intersect(sessions).Any(), () => "A session is left.");
    }

    private Task<List<string>> SessionsAsync() => RunAsync(isPostgres
        ? $"SELECT pid FROM pg_stat_activity WHERE usename = '{name}'"
        : $"SELECT id FROM information_schema.processlist WHERE user = '{name}'");

    private string Connection(string user, string? password)
    {
        var port = isPostgres
            ? $"{servers.Postgres.Port}"
            : new DbConnectionStringBuilder { ConnectionString = servers.MariaDb.ConnectionString(name) }["Port"];
        return $"Host=127.0.0.1;Port={port};Database={name};Username={user}{(password is null ? "" : $";Password='{password}'")}";
    }

    private DbConnection Connect(string text) =>
        isPostgres ? new NpgsqlConnection($"{text};Pooling=false") : new MySqlConnection($"{text};Pooling=false");

    // Runs as the administrator, and returns the first column.
    private async Task<List<string>> RunAsync(string sql)
    {
        await using var connection = Connect(Connection(isPostgres ? "paxos" : "root", password: null));
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        return [.. reader.Cast<DbDataRecord>().Select(row => $"{row[0]}")];
    }

    public sealed class Servers : IAsyncLifetime
    {
        public PostgresServer Postgres { get; private set; } = null!;

        public MariaDbServer MariaDb { get; } = new() { HasUsers = true };

        public async Task InitializeAsync()
        {
            if (PostgresServer.Programs is null)
                return;
            await MariaDb.InitializeAsync();
            Postgres = await PostgresServer.StartedWithPasswordsAsync();
        }

        public async Task DisposeAsync()
        {
            await MariaDb.DisposeAsync();
            MariaDb.Dispose();
        }
    }
}
