using LinqToDB;
using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>
/// A server whose synchronous standby is silent. The standby is only a name, and a copy of the table stands for its data. These specs run
/// in real time, because the server does.
/// </summary>
[Trait("Tier", "nightly")]
public sealed class PostgresStandbySpec : IAsyncLifetime, IDisposable
{
    private const string Records = "SELECT count(*) FROM journal";
    private const string WaitingCommits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    private readonly TemporaryDirectory directory = new();
    private PostgresServer server = null!;

    public async Task InitializeAsync()
    {
        if (PostgresServer.Programs is not null)
            server = await PostgresServer.StartedAsync();
    }

    public Task DisposeAsync() => server?.KillAsync() ?? Task.CompletedTask;

    public void Dispose() => directory.Dispose();

    [PostgresTheory]
    [InlineData(ProviderName.PostgreSQL15, "Command Timeout=1", "")]
    [InlineData(ProviderName.PostgreSQL15, "Command Timeout=1;Options=-c client_min_messages=error", "")]
    [InlineData(ProviderName.PostgreSQL15, "", "paxos.journal.circuit-breaker.call-timeout = 2s")]
    [InlineData("Npgsql", "Command Timeout=1", "")]
    public async Task A_node_uses_no_record_whose_wait_for_the_standby_was_canceled(string provider, string more, string settings)
    {
        await using var node = await AppNode.StartAsync(directory["a"], $"{Settings(provider, more)}\n{settings}");

        await LeaveUnconfirmedRecordAsync(node);
        await Assert.ThrowsAnyAsync<PaxosException>(() => node.Paxos.Register<string>("lamp").ReadAsync());
        await FailOverAsync();

        await StorageFaults.DecidesAndWritesAsync(node.Paxos);
    }

    [PostgresFact]
    public async Task A_node_that_starts_while_the_standby_is_silent_survives_the_failover()
    {
        var settings = Settings(ProviderName.PostgreSQL15, "Command Timeout=1");
        await using (var first = await AppNode.StartAsync(directory["a"], settings))
            await LeaveUnconfirmedRecordAsync(first);
        await Eventually.HoldsAsync(() => Ask(WaitingCommits) is 0L, () => "a commit waits");

        var starting = AppNode.StartAsync(directory["a"], settings);
        await Eventually.HoldsAsync(() => Ask(WaitingCommits) is > 0L, () => "no commit waits");
        Assert.False(starting.IsCompleted);
        await FailOverAsync();

        await using var node = await starting;
        await StorageFaults.DecidesAndWritesAsync(node.Paxos);
        await node.HasNoNoticeAsync();
        Assert.Equal((NodeState.Running, true), (node.Paxos.Status.State, node.Paxos.Journal.Events.IsKnown));
    }

    [PostgresFact]
    public async Task A_subclass_of_the_plugin_warns_of_a_standby()
    {
        var subclass = $"paxos.journal.class = {PluginSection.Quoted(typeof(MariaDbGuestSpec.JournalOfApp).AssemblyQualifiedName!)}";
        await using var node = await AppNode.StartAsync(directory["a"], $"{Settings(ProviderName.PostgreSQL15, "")}\n{subclass}");

        await SetStandbyAsync("silent");

        await node.HasNoticeAsync("has a synchronous standby");
    }

    [PostgresTheory]
    [InlineData(ProviderName.PostgreSQL15, "local", "")]
    [InlineData(ProviderName.PostgreSQL15, "on", "Options=-c synchronous_commit=local")]
    [InlineData("Npgsql", "local", "")]
    public async Task A_node_whose_commits_are_local_votes_and_warns_of_a_standby(string provider, string ofUser, string more)
    {
        // With the provider Npgsql, the plugin would create a table that gets a notice of its own.
        Ask("""
            CREATE TABLE journal (
              ordering bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, created bigint, deleted boolean, persistence_id varchar(255),
              sequence_number bigint, message bytea, manifest varchar(500), identifier integer, tags varchar(100), writer_uuid varchar(128),
              CONSTRAINT journal_uq UNIQUE (persistence_id, sequence_number))
            """);
        Ask($"ALTER ROLE current_user SET synchronous_commit = {ofUser}");
        await using (var node = await AppNode.StartAsync(directory["a"], Settings(provider, more)))
        {
            Assert.Empty(node.Notices);

            await SetStandbyAsync("silent");

            await node.HasNoticeAsync("synchronous_commit = local");
            await node.Paxos.Register<string>("lamp").WriteAsync("on");
        }
        await using var restarted = await AppNode.StartAsync(directory["a"], Settings(provider, more));
        Assert.Contains("do not fail over", Assert.Single(restarted.Notices));
    }

    private string Settings(string provider, string more) =>
        $"paxos.operation-timeout = 5s\n{AppNode.Sql(provider, $"{server.ConnectionString("postgres")};{more}")}";

    private async Task LeaveUnconfirmedRecordAsync(AppNode node)
    {
        var lamp = node.Paxos.Register<string>("lamp");
        await lamp.WriteAsync("off");
        await SetStandbyAsync("silent");
        // A commit that writes waits as soon as the server has applied the setting.
        await Eventually.HoldsAsync(IsCommitCanceledAsync, () => "commits do not wait");
        Ask("SET synchronous_commit = local; CREATE TABLE standby AS SELECT * FROM journal");
        var replicated = (long)Ask(Records)!;

        await Assert.ThrowsAnyAsync<PaxosException>(() => lamp.WriteAsync("on"));

        Assert.True((long)Ask(Records)! > replicated);
    }

    private async Task<bool> IsCommitCanceledAsync()
    {
        var canceled = new CanceledCommits();
        await using var connection = new NpgsqlConnection($"{server.ConnectionString("postgres")};Pooling=false;Command Timeout=1");
        await connection.OpenAsync();
        canceled.Watch(connection);
        PostgresDatabase.Ask(connection, "DROP TABLE IF EXISTS probe; CREATE TABLE probe ()");
        return canceled.Count > 0;
    }

    private async Task FailOverAsync()
    {
        Ask("""
            SET synchronous_commit = local;
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid();
            DELETE FROM journal WHERE ordering NOT IN (SELECT ordering FROM standby)
            """);
        await SetStandbyAsync("");
    }

    private async Task SetStandbyAsync(string name)
    {
        await server.RunAsync("postgres", $"ALTER SYSTEM SET synchronous_standby_names = '{name}'");
        await server.RunAsync("postgres", "SELECT pg_reload_conf()");
    }

    private object? Ask(string sql)
    {
        using var connection = new NpgsqlConnection($"{server.ConnectionString("postgres")};Pooling=false");
        connection.Open();
        return PostgresDatabase.Ask(connection, sql);
    }
}
