using LinqToDB;
using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>A node touches only sessions that are its own. These specs run in real time, because the server does.</summary>
public sealed class PostgresGuestSpec : IDisposable
{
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
