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
    public async Task A_node_behind_a_session_pooler_warns_of_an_unlogged_table_until_the_remedy_is_run()
    {
        await using var bouncer = await PgBouncer.StartAsync(PostgresSchemas.Port, "pool_mode = session");
        await using var node = await AppNode.StartAsync(directory["a"], database.Settings(bouncer));
        Assert.Empty(node.Notices);

        database.Ask("ALTER TABLE journal SET UNLOGGED");

        await node.HasNoticeAsync("is unlogged");
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
        database.Ask(Assert.Single(node.Notices).Split("Run: ")[1].Split(';')[0]);
        await node.HasNoNoticeAsync();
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
    public async Task A_node_starts_and_warns_with_each_setting_of_the_server_that_earlier_releases_accept()
    {
        var server = await PostgresServer.StartedAsync();
        (string Setting, string Provider)[] rows =
        [
            ("full_page_writes = off", ProviderName.PostgreSQL15), ("data_sync_retry = on", ProviderName.PostgreSQL15),
            ("fsync = off", "Npgsql"),
        ];
        foreach (var (setting, provider) in rows)
        {
            await server.RunAsync("postgres", $"ALTER SYSTEM SET {setting}");
            await server.KillAsync();
            await server.StartAsync();

            await using var node = await AppNode.StartAsync(directory["a"], AppNode.Sql(provider, server.ConnectionString("postgres")));

            Assert.Contains(setting, Assert.Single(node.Notices));
            Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
        }
    }
}
