using LinqToDB;
using Paxos.Actors.Storage;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>The answer about durability is about the connections that write. These specs run in real time, as the server does.</summary>
[Trait("Tier", "ci")]
public sealed class PostgresDurabilitySpec : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly PostgresDatabase database = new();

    public void Dispose() => directory.Dispose();

    [PostgresFact]
    public async Task A_node_behind_a_session_pooler_is_not_ready_with_an_unlogged_table_until_the_remedy_is_run()
    {
        await using var bouncer = await PgBouncer.StartAsync(PostgresSchemas.Port, "pool_mode = session");
        await using var node = await AppNode.StartAsync(directory["a"], database.Settings(bouncer));
        Assert.Empty(node.Notices);

        database.Ask("ALTER TABLE journal SET UNLOGGED");

        await node.HasNoticeAsync("is unlogged");
        Assert.False(node.Paxos.Status.IsReady);
        database.Ask(Assert.Single(node.Notices).Split("Run: ")[1].Split(';')[0]);
        await node.HasNoNoticeAsync();
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [PostgresFact]
    [Trait("Tier", "nightly")]
    public async Task A_node_starts_and_warns_if_a_view_hides_an_unlogged_table()
    {
        await (await AppNode.StartAsync(directory["a"], database.Settings())).DisposeAsync();
        database.Ask("ALTER TABLE journal SET UNLOGGED; ALTER TABLE journal RENAME TO hidden; CREATE VIEW journal AS SELECT * FROM hidden");

        await using var node = await AppNode.StartAsync(directory["a"], database.Settings());

        await node.HasNoticeAsync("is a view");
        Assert.StartsWith("unknown", node.Answers);
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_provider_Npgsql_commits_synchronously_whatever_the_database_says(bool usesOptions)
    {
        database.Ask($"ALTER DATABASE {database.Name} SET synchronous_commit = off");
        await using var node = await AppNode.StartAsync(
            directory["a"],
            usesOptions ? "" : database.Settings(provider: "Npgsql"),
            usesOptions ? new DataOptions().UseConnectionString("Npgsql", database.ConnectionString()) : null);

        // A record that is committed asynchronously breaks this constraint.
        database.Ask("ALTER TABLE journal ADD CHECK (current_setting('synchronous_commit') = 'on') NOT VALID");

        await node.Paxos.Register<string>("lamp").WriteAsync("on");
        Assert.Equal("yes yes yes yes yes", node.Answers);
    }

    [PostgresFact]
    public void The_provider_Npgsql_is_PostgreSQL_whether_its_server_answers_or_not()
    {
        foreach (var connection in (string[])[$"Host=127.0.0.1;Port={FreePorts.Take(1)[0]};Username=paxos", database.ConnectionString()])
        {
            var plugin = new PluginSection("journal", $"provider-name = Npgsql, connection-string = {PluginSection.Quoted(connection)}");
            using var found = JournalDatabase.Of(plugin);
            Assert.Equal(Dialect.Postgres, found?.Dialect);
            Assert.Equal(Dialect.Postgres, Drivers.DialectOf(new DataOptions().UseConnectionString("Npgsql", connection)));
        }
    }

    [PostgresFact]
    public async Task A_setting_that_the_storage_can_make_safe_is_refused_or_a_notice_unless_the_user_vouches()
    {
        var server = await PostgresServer.StartedAsync();
        (string Setting, string Provider, bool IsRefused)[] rows =
        [
            ("full_page_writes = off", ProviderName.PostgreSQL15, false), ("data_sync_retry = on", ProviderName.PostgreSQL15, false),
            ("fsync = off", "Npgsql", true),
        ];
        foreach (var (setting, provider, isRefused) in rows)
        {
            await server.RunAsync("postgres", $"ALTER SYSTEM SET {setting}");
            await server.KillAsync();
            await server.StartAsync();
            var settings = AppNode.Sql(provider, server.ConnectionString("postgres"));

            await using var node = isRefused ? null : await AppNode.StartAsync(directory["a"], settings);

            var said = node is null ? await AppNode.RefusalAsync(directory["a"], settings) : Assert.Single(node.Notices);
            Assert.Matches($"{setting}.*paxos.journal.trust-storage = on", said);
        }

        await using var trusting = await AppNode.StartAsync(
            directory["a"],
            $"{AppNode.Sql(ProviderName.PostgreSQL15, server.ConnectionString("postgres"))}\npaxos.journal.trust-storage = on");
        Assert.Empty(trusting.Notices);
        Assert.Equal("blue", await trusting.Paxos.DecideAsync("color", "blue"));
    }
}
