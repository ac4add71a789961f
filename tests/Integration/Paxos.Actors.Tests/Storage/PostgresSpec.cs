using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Postgres;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The guards of a journal in PostgreSQL. These specs run in real time, because the server does.</summary>
[Trait("Tier", "ci")]
public sealed class PostgresSpec
{
    [PostgresFact]
    public async Task A_schema_belongs_to_the_node_that_used_it_first()
    {
        await using var cluster = PostgresSchemas.CreateCluster();
        cluster.StartOnPostgres("a");
        var shared = PostgresSchemas.Settings(cluster.SchemaOf("a"));
        await Eventually.HoldsAsync(() => cluster["a"].Status.Reason?.StartsWith("Waiting for", StringComparison.Ordinal) == true, () => cluster["a"].Status.ToString());
        await IsRefusedAsync(cluster, "b", shared, "belongs to node a of cluster 'paxos'", "paxos.postgres.connection-string");
        await cluster.CrashAsync("a");
        await IsRefusedAsync(cluster, "b", shared, "belongs to node a of cluster 'paxos'");
        foreach (var node in (string[])["a", "b", "c"])
            cluster.StartOnPostgres(node);
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    }

    [PostgresFact]
    public async Task Only_one_of_two_new_nodes_gets_an_empty_schema()
    {
        // Only one thread may start the nodes of a cluster.
        await using var one = PostgresSchemas.CreateCluster(nodes: 2);
        await using var other = PostgresSchemas.CreateCluster(nodes: 2);
        var shared = PostgresSchemas.Settings("shared");
        var starts = await Task.WhenAll(Task.Run(() => Refusal(one, "a")), Task.Run(() => Refusal(other, "b")));
        Assert.Contains("a schema of its own", Assert.Single(starts, refusal => refusal is not null), StringComparison.Ordinal);

        string? Refusal(PaxosCluster cluster, string node) =>
            Record.Exception(() => cluster.Start(node, shared)) is { } e ? Assert.IsType<PaxosConfigurationException>(e).Message : null;
    }

    [PostgresFact]
    public async Task A_copy_of_a_running_node_does_not_start()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1);
        await using var other = PostgresSchemas.CreateCluster(nodes: 1);
        var copy = Directory.CreateDirectory(other.DirectoryOf("a")).FullName;
        foreach (var file in (string[])["identity", "protocols", "register-groups"])
        {
            if (File.Exists(Path.Combine(cluster.DirectoryOf("a"), file)))
                File.Copy(Path.Combine(cluster.DirectoryOf("a"), file), Path.Combine(copy, file));
        }
        await IsRefusedAsync(other, "a", PostgresSchemas.Settings(cluster.SchemaOf("a")), "is in use by another process");
    }

    [PostgresFact]
    public async Task A_node_whose_schema_was_emptied_does_not_vote()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync();
        await cluster.CrashAsync("c");
        PostgresSchemas.Run($"DROP SCHEMA {cluster.SchemaOf("c")} CASCADE");
        await IsRefusedAsync(cluster, "c", PostgresSchemas.Settings(cluster.SchemaOf("c")), "has lost records of this node", "paxos members replace");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    }

    // The node waits until the server would have noticed a failed machine.
    [PostgresFact]
    [Trait("Tier", "nightly")]
    public async Task A_node_that_loses_its_lock_asks_for_a_restart_and_serves_after_it()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1);
        await using (var copy = PostgresSchemas.Connect(cluster.SchemaOf("a")))
        {
            await copy.OpenAsync();
            PostgresDatabase.Ask(copy, $"""
                SELECT pg_terminate_backend(pid), pg_advisory_lock(classid::bigint << 32 | objid::bigint) FROM pg_locks
                WHERE locktype = 'advisory' AND objid = '{cluster.SchemaOf("a")}'::regnamespace::oid
                """);

            await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "a has stopped");
        }

        Assert.Matches("is in use by another process.*restart this node", cluster["a"].WhyRestartIsNeeded);
        await cluster.CrashAsync("a");
        cluster.StartOnPostgres("a");
        await cluster.ReadyAsync();
    }

    [PostgresFact]
    public async Task A_node_stops_if_its_database_is_replaced_by_an_older_copy()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync();
        var schema = cluster.SchemaOf("c");
        PostgresSchemas.Run($"CREATE TABLE {schema}.copied AS SELECT max(ordering) AS last FROM {schema}.journal");
        // The sequence skips numbers, as it does after a crash of the server. Its last value must not hide the loss.
        PostgresSchemas.Run($"SELECT setval(pg_get_serial_sequence('{schema}.journal', 'ordering'), 1000000)");
        for (var i = 0; i < 5; i++)
            await cluster["c"].DecideAsync($"number/{i}", $"{i}");
        // The node may still be writing. Without the lock, a new record could keep its high number, which no older copy has.
        PostgresSchemas.Run($"""
            BEGIN;
            LOCK TABLE {schema}.journal;
            DELETE FROM {schema}.journal WHERE ordering > (SELECT last FROM {schema}.copied) AND ordering < (SELECT max(ordering) FROM {schema}.journal);
            UPDATE {schema}.journal SET persistence_id = 'of-the-app' WHERE ordering > (SELECT last FROM {schema}.copied);
            SELECT setval(pg_get_serial_sequence('{schema}.journal', 'ordering'), (SELECT max(ordering) FROM {schema}.journal));
            COMMIT;
            SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND objid = '{schema}'::regnamespace::oid
            """);
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Failed, () => cluster["c"].Status.ToString());
        Assert.Contains("has lost records of this node", cluster["c"].Status.Reason, StringComparison.Ordinal);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        // The other nodes remember how many records it had.
        await cluster.CrashAsync("c");
        cluster.StartOnPostgres("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Contains("older copy", cluster["c"].Status.Reason, StringComparison.Ordinal);
    }

    [PostgresFact]
    public async Task A_node_whose_database_is_full_does_not_vote_until_there_is_space()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync();
        var full = await cluster.LeaderAsync();
        var schema = cluster.SchemaOf(full);
        PostgresSchemas.Run($"""
            CREATE FUNCTION {schema}.refuse() RETURNS trigger LANGUAGE plpgsql AS
              $$ BEGIN RAISE 'could not extend file: No space left on device' USING ERRCODE = 'disk_full'; END $$;
            CREATE TRIGGER no_space BEFORE INSERT ON {schema}.journal EXECUTE FUNCTION {schema}.refuse()
            """);
        await cluster[cluster.Names.First(id => id != full)].Register<string>("color").WriteAsync("blue");
        await Eventually.HoldsAsync(
            () => cluster[full].Status.Groups[0].Reason?.Contains("is full", StringComparison.Ordinal) == true, () => cluster[full].Status.ToString());
        Assert.Contains(schema, cluster[full].Status.Groups[0].Reason, StringComparison.Ordinal);
        PostgresSchemas.Run($"DROP TRIGGER no_space ON {schema}.journal");
        await cluster[full].ReadyAsync();
        var leader = await cluster.LeaderAsync();
        await cluster.CrashAsync(cluster.Names.First(id => id != full && id != leader));
        // Now the node is needed for a quorum.
        await cluster[full].Register<string>("color").WriteAsync("red");
    }

    [PostgresFact]
    public async Task A_write_is_acknowledged_only_when_a_majority_has_it_in_the_database()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync();
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await using var other = PostgresSchemas.Connect(cluster.SchemaOf("a"));
        await other.OpenAsync();
        // Other connections can read the tables, but not write.
        Ask($"BEGIN; LOCK TABLE {cluster.SchemaOf("a")}.journal, {cluster.SchemaOf("b")}.journal IN EXCLUSIVE MODE");
        var write = cluster["c"].Register<string>("color").WriteAsync("red");
        await Eventually.HoldsAsync(
            () => Ask("SELECT count(DISTINCT relation) FROM pg_locks WHERE NOT granted AND relation IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())") is 2L,
            () => "a and b do not write");
        Assert.False(write.IsCompleted);
        Ask("COMMIT");
        await write;

        object? Ask(string sql)
        {
            using var command = new NpgsqlCommand(sql, other);
            return command.ExecuteScalar();
        }
    }

    [PostgresTheory]
    [InlineData("Port=1", "Check that PostgreSQL runs")]
    [InlineData("Search Path=missing", "does not have the schema of the journal")]
    public async Task A_database_that_cannot_be_used_stops_the_node_at_its_start(string option, string says)
    {
        await using var cluster = PostgresSchemas.CreateCluster();
        var settings = PostgresSchemas.Settings(cluster.SchemaOf("a"));
        var unusable = settings.Replace("Maximum Pool Size", $"{option};Maximum Pool Size", StringComparison.Ordinal);
        await IsRefusedAsync(cluster, "a", unusable, says, "127.0.0.1");
    }

    [PostgresFact]
    public async Task The_journal_commits_synchronously_whatever_the_server_says()
    {
        await using var cluster = PostgresSchemas.CreateCluster(nodes: 1);
        var schema = cluster.SchemaOf("a");
        var settings = PostgresSchemas.Settings(schema).Replace("Maximum Pool Size", "Options=-c synchronous_commit=off;Maximum Pool Size", StringComparison.Ordinal);
        await cluster.Start("a", $"{settings}\nakka.loggers = [\"{typeof(Logger).AssemblyQualifiedName}\"]").ReadyAsync();
        // A record that is committed asynchronously breaks this constraint.
        PostgresSchemas.Run($"ALTER TABLE {schema}.journal ADD CHECK (current_setting('synchronous_commit') = 'on') NOT VALID");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        await Eventually.HoldsAsync(
            () => Logger.Warnings.Any(line => line.Contains("synchronous_commit = off", StringComparison.Ordinal)), () => "the setting is not logged");
    }

    private static async Task IsRefusedAsync(PaxosCluster cluster, string node, string settings, params string[] says)
    {
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start(node, settings));
        Assert.All(says, words => Assert.Contains(words, refused.Message, StringComparison.Ordinal));
        // The actor system of a refused node is still up.
        await cluster.CrashAsync(node);
    }

    // A subscriber of the event stream would miss what the node logs at its start.
    private sealed class Logger : ReceiveActor
    {
        public static readonly ConcurrentBag<string> Warnings = [];

        public Logger()
        {
            Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
            Receive<Warning>(warning => Warnings.Add($"{warning.Message}"));
        }
    }
}
