using LinqToDB;
using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>A node touches only sessions that are its own. These specs run in real time, because the server does.</summary>
public sealed class PostgresGuestSpec : IDisposable
{
    private const string WriteSettings =
        "current_setting('synchronous_commit') || ' ' || current_setting('idle_in_transaction_session_timeout')";

    private const string Sessions = "SELECT count(*) FROM pg_stat_activity "
        + "WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()";

    private readonly TemporaryDirectory directory = new();
    private readonly PostgresDatabase database = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(1, 2)]
    [InlineData(1, 1, 2)]
    [InlineData(1, 2, 1, 1, 2, 2)]
    public void No_order_in_which_a_pool_hands_out_sessions_passes_for_exclusive_use(params int[] order)
    {
        var asked = 0;
        Assert.False(PostgresSessions.KeepSessions(Next, Next));
        Assert.True(PostgresSessions.KeepSessions(() => 1, () => 2));

        object Next() => order[asked++ % order.Length];
    }

    [PostgresFact]
    [Trait("Tier", "ci")]
    public Task A_node_leaves_the_sessions_of_a_busy_pooler_alone() => StartBehindBusyPoolerAsync(starts: 1);

    [PostgresFact]
    [Trait("Tier", "nightly")]
    public Task No_start_of_many_is_fooled_by_a_busy_pooler() => StartBehindBusyPoolerAsync(starts: 25);

    [PostgresTheory]
    [Trait("Tier", "nightly")]
    [InlineData(20)]
    [InlineData(3)]
    public async Task A_copy_is_refused_behind_a_session_pooler(int poolSize)
    {
        await using var bouncer = await PgBouncer.StartAsync(
            PostgresSchemas.Port, "pool_mode = session", $"default_pool_size = {poolSize}");
        var settings = database.Settings(bouncer, more: "Maximum Pool Size=1");
        await using var node = await AppNode.StartAsync(directory["a"], settings);

        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(
            () => AppNode.StartCopyAsync(directory["a"], directory["copy"], settings));

        Assert.Contains("is in use by another process", refusal.Message);
    }

    [PostgresTheory]
    [Trait("Tier", "nightly")]
    [InlineData(ProviderName.PostgreSQL15, false, "Application Name=shop")]
    [InlineData(ProviderName.PostgreSQL15, true, "")]
    [InlineData("Npgsql", true, "")]
    public async Task A_stalled_write_ends_and_a_transaction_of_the_app_does_not(string provider, bool isPooled, string more)
    {
        await using var bouncer = isPooled ? await PgBouncer.StartAsync(PostgresSchemas.Port, "pool_mode = session") : null;
        await using var node = await AppNode.StartAsync(directory["a"], database.Settings(bouncer, provider, more));
        const string Write = "BEGIN; LOCK TABLE journal IN ROW EXCLUSIVE MODE; SELECT pg_backend_pid()";
        await using var ofApp = new NpgsqlConnection($"{database.ConnectionString(bouncer)};{more};Pooling=false");
        await using var stalled = new NpgsqlConnection($"{node.PluginConnectionString};Pooling=false");
        await Task.WhenAll(ofApp.OpenAsync(), stalled.OpenAsync());
        var (kept, ended) = (PostgresDatabase.Ask(ofApp, Write), PostgresDatabase.Ask(stalled, Write));

        await Eventually.HoldsAsync(
            () => database.Ask($"SELECT count(*) FROM pg_stat_activity WHERE pid = {ended}") is 0L, () => "the write still stalls");

        Assert.Equal(kept, PostgresDatabase.Ask(ofApp, "SELECT pg_backend_pid()"));
    }

    [PostgresTheory]
    [Trait("Tier", "nightly")]
    [InlineData("session", "off", "0", "on 15s")]
    [InlineData("session", "remote_apply", "12s", "remote_apply 12s")]
    [InlineData("transaction", "off", "5min", "on 15s")]
    public async Task Each_write_behind_a_pooler_has_its_own_settings(string mode, string commit, string idle, string expected)
    {
        database.Ask($"ALTER DATABASE {database.Name} SET synchronous_commit = {commit}");
        database.Ask($"ALTER DATABASE {database.Name} SET idle_in_transaction_session_timeout = '{idle}'");
        await using var bouncer = await PgBouncer.StartAsync(PostgresSchemas.Port, $"pool_mode = {mode}");
        await using var node = await AppNode.StartAsync(directory["a"], database.Settings(bouncer));

        Assert.Equal(expected, await SettingsOfCommitsAsync(node));

        await using var app = new NpgsqlConnection($"{database.ConnectionString(bouncer)};Pooling=false");
        await app.OpenAsync();
        Assert.Equal($"{commit} {idle}", PostgresDatabase.Ask(app, $"SELECT {WriteSettings}"));
    }

    [PostgresFact]
    [Trait("Tier", "nightly")]
    public async Task Each_write_has_its_own_settings_after_a_start_without_an_answer()
    {
        database.Ask($"ALTER DATABASE {database.Name} SET synchronous_commit = off");
        // The first connection is that of the check.
        var opened = 0;
        var options = new DataOptions().UseConnectionString(ProviderName.PostgreSQL15, database.ConnectionString())
            .UseBeforeConnectionOpened(_ =>
            {
                if (Interlocked.Increment(ref opened) == 1)
                    throw new TimeoutException("The server is down.");
            });
        await using var node = await AppNode.StartAsync(directory["a"], "", options);

        Assert.Equal("on 15s", await SettingsOfCommitsAsync(node));
        // The plugin's connections would have this name if the check had got an answer.
        Assert.Equal(0L, database.Ask($"{Sessions} AND application_name ~ '^paxos-' AND application_name !~ '-lock$'"));
    }

    [PostgresTheory]
    [Trait("Tier", "nightly")]
    [InlineData(ProviderName.PostgreSQL15)]
    [InlineData(ProviderName.PostgreSQL)]
    [InlineData("Npgsql")]
    public async Task A_node_that_has_stopped_leaves_no_connection(string provider)
    {
        await using (await AppNode.StartAsync(directory["a"], database.Settings(provider: provider, more: "Minimum Pool Size=2")))
            Assert.NotEqual(0L, database.Ask(Sessions));

        await Eventually.HoldsAsync(() => database.Ask(Sessions) is 0L, () => $"{database.Ask(Sessions)} connections are left");
    }

    // A deferred trigger runs at the commit.
    private async Task<object?> SettingsOfCommitsAsync(AppNode node)
    {
        database.Ask($"""
            CREATE TABLE commits (settings text);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
              $$ BEGIN INSERT INTO commits VALUES ({WriteSettings}); RETURN NULL; END $$;
            CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON journal INITIALLY DEFERRED
              FOR EACH ROW EXECUTE FUNCTION note()
            """);
        await node.Paxos.Register<string>("lamp").WriteAsync("on");
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async each => await node.Paxos.DecideAsync($"color{each}", "blue")));
        return database.Ask("SELECT string_agg(DISTINCT settings, ', ') FROM commits");
    }

    private async Task StartBehindBusyPoolerAsync(int starts)
    {
        await using var bouncer = await PgBouncer.StartAsync(PostgresSchemas.Port, "pool_mode = transaction");
        using var stop = new CancellationTokenSource();
        var traffic = Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(QueryAsync)));
        try
        {
            for (var start = 0; start < starts; start++)
            {
                await using var node = await AppNode.StartAsync(directory["a"], database.Settings(bouncer));
                Assert.Contains("pool_mode = session", Assert.Single(node.Notices));
                Assert.Equal(0L, database.Ask("SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid) "
                    + "WHERE datname = current_database() AND locktype = 'advisory'"));
            }
        }
        finally
        {
            await stop.CancelAsync();
        }
        Assert.All(await traffic, queries => Assert.NotEqual(0, queries));

        // Each query fails if its session was ended, and shows what another client has set in that session.
        async Task<int> QueryAsync()
        {
            await using var app = new NpgsqlConnection($"{database.ConnectionString(bouncer)};Pooling=false");
            await app.OpenAsync();
            await using var query = new NpgsqlCommand(
                "SELECT count(*) FROM pg_settings, pg_sleep(0.02) WHERE source = 'session' AND (name LIKE 'tcp%' OR setting LIKE 'paxos%')",
                app);
            var queries = 0;
            for (; !stop.IsCancellationRequested; queries++)
                Assert.Equal(0L, await query.ExecuteScalarAsync());
            return queries;
        }
    }
}
