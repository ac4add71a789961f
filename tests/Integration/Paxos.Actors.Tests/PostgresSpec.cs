using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class PostgresSpec
{
    [PostgresFact]
    public async Task A_schema_belongs_to_the_node_that_used_it_first()
    {
        await using var cluster = new Cluster(Cluster.OnPostgres);
        cluster.Start("a");
        var shared = PostgresSchemas.Settings(cluster.SchemaOf("a"));
        await Eventually.HoldsAsync(() => cluster["a"].Status.Reason?.StartsWith("Waiting for", StringComparison.Ordinal) == true, () => cluster["a"].Status.ToString());
        IsRefused(cluster, "b", shared, "belongs to node a of cluster 'paxos'", "paxos.postgres.connection-string");
        await cluster.StopAsync("a");
        IsRefused(cluster, "b", shared, "belongs to node a of cluster 'paxos'");
        foreach (var node in (string[])["a", "b", "c"])
            cluster.Start(node);
        await cluster.RunningAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    }

    [PostgresFact]
    public async Task Only_one_of_two_new_nodes_gets_an_empty_schema()
    {
        await using var cluster = new Cluster(Cluster.OnPostgres, "a", "b");
        var shared = PostgresSchemas.Settings("shared");
        var starts = await Task.WhenAll(cluster.Others("").Select(id => Task.Run(() =>
        {
            try
            {
                cluster.Start(id, shared);
                return null;
            }
            catch (PaxosConfigurationException e)
            {
                return e.Message;
            }
        })));
        Assert.Contains("a schema of its own", Assert.Single(starts, refusal => refusal is not null), StringComparison.Ordinal);
    }

    [PostgresFact]
    public async Task A_copy_of_a_running_node_does_not_start()
    {
        await using var cluster = await Cluster.StartedAsync(Cluster.OnPostgres, "a");
        var copy = Directory.CreateDirectory(cluster.DataOf("copy")).FullName;
        foreach (var file in (string[])["identity", "protocols", "register-groups"])
        {
            if (File.Exists(Path.Combine(cluster.DataOf("a"), file)))
                File.Copy(Path.Combine(cluster.DataOf("a"), file), Path.Combine(copy, file));
        }
        IsRefused(cluster, "a", $"paxos.data-dir = \"{copy}\"", "is in use by another process");
    }

    [PostgresFact]
    public async Task A_node_whose_schema_was_emptied_does_not_vote()
    {
        await using var cluster = await Cluster.StartedAsync(Cluster.OnPostgres);
        await cluster.StopAsync("c");
        PostgresSchemas.Run($"DROP SCHEMA {cluster.SchemaOf("c")} CASCADE");
        IsRefused(cluster, "c", "", "has lost records of this node", "paxos members replace");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    }

    [PostgresFact]
    public async Task A_node_stops_if_its_database_is_replaced_by_an_older_copy()
    {
        await using var cluster = await Cluster.LedAsync(Cluster.OnPostgres);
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
        await cluster.StopAsync("c");
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Contains("older copy", cluster["c"].Status.Reason, StringComparison.Ordinal);
    }

    [PostgresFact]
    public async Task A_node_whose_database_is_full_does_not_vote_until_there_is_space()
    {
        await using var cluster = await Cluster.LedAsync(Cluster.OnPostgres);
        var full = cluster.Leader;
        var schema = cluster.SchemaOf(full);
        PostgresSchemas.Run($"""
            CREATE FUNCTION {schema}.refuse() RETURNS trigger LANGUAGE plpgsql AS
              $$ BEGIN RAISE 'could not extend file: No space left on device' USING ERRCODE = 'disk_full'; END $$;
            CREATE TRIGGER no_space BEFORE INSERT ON {schema}.journal EXECUTE FUNCTION {schema}.refuse()
            """);
        await cluster[cluster.Others(full)[0]].Register<string>("color").WriteAsync("blue");
        await Eventually.HoldsAsync(
            () => cluster[full].Status.Groups[0].Reason?.Contains("is full", StringComparison.Ordinal) == true, () => cluster[full].Status.ToString());
        Assert.Contains(schema, cluster[full].Status.Groups[0].Reason, StringComparison.Ordinal);
        PostgresSchemas.Run($"DROP TRIGGER no_space ON {schema}.journal");
        await cluster[full].ReadyAsync();
        var leader = cluster.Leader;
        await cluster.StopAsync(cluster.Others(full).First(id => id != leader));
        // Now the node is needed for a quorum.
        await cluster[full].Register<string>("color").WriteAsync("red");
    }

    [PostgresFact]
    public async Task A_write_is_acknowledged_only_when_a_majority_has_it_in_the_database()
    {
        await using var cluster = await Cluster.LedAsync(Cluster.OnPostgres);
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
        await using var cluster = new Cluster(Cluster.OnPostgres);
        var settings = PostgresSchemas.Settings(cluster.SchemaOf("a"));
        IsRefused(cluster, "a", settings.Replace("Maximum Pool Size", $"{option};Maximum Pool Size", StringComparison.Ordinal), says, "127.0.0.1");
    }

    [PostgresFact]
    public async Task The_journal_commits_synchronously_whatever_the_server_says()
    {
        await using var cluster = new Cluster(Cluster.OnPostgres, "a");
        var schema = cluster.SchemaOf("a");
        var heard = new System.Collections.Concurrent.ConcurrentBag<Akka.Event.LogEvent>();
        var settings = PostgresSchemas.Settings(schema).Replace("Maximum Pool Size", "Options=-c synchronous_commit=off;Maximum Pool Size", StringComparison.Ordinal);
        await cluster.Start("a", settings, system => Listener.Begin(system, heard)).ReadyAsync();
        // A record that is committed asynchronously breaks this constraint.
        PostgresSchemas.Run($"ALTER TABLE {schema}.journal ADD CHECK (current_setting('synchronous_commit') = 'on') NOT VALID");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        await Eventually.HoldsAsync(
            () => heard.Any(line => $"{line.Message}".Contains("synchronous_commit = off", StringComparison.Ordinal)), () => "the setting is not logged");
    }

    private static void IsRefused(Cluster cluster, string node, string settings, params string[] says)
    {
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start(node, settings));
        Assert.All(says, words => Assert.Contains(words, refused.Message, StringComparison.Ordinal));
    }
}
