using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Postgres;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The guards for a journal outside the data directory that need no server. A SQLite file stands for any plugin.</summary>
public sealed class ExternalJournalSpec : IDisposable
{
    private readonly TemporaryDirectory elsewhere = new();

    private string Journal => elsewhere["journal.db"];

    private string Settings => $$"""
        {{SpecJournal.Sqlite}}
        paxos.sqlite-journal { connection-string = "Data Source={{HoconPath.Of(Journal)}}", auto-initialize = on }
        """;

    public void Dispose() => elsewhere.Dispose();

    [Fact]
    public Task A_journal_without_its_last_record_is_refused_until_that_is_back() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster.CrashAsync("a");
        LoseLastRecord();

        for (var start = 0; start < 2; start++)
        {
            cluster.Start("a");
            await HasStoppedAsync(cluster, NodeState.Refused);
            await cluster.CrashAsync("a");
        }

        Run("INSERT INTO journal SELECT * FROM lost");
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_running_node_notices_a_lost_record(bool writesMore) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3.5));
        LoseLastRecord();
        if (writesMore)
            await cluster["a"].Register<int>("count").WriteAsync(2);
        await HasStoppedAsync(cluster, NodeState.Failed);
    });

    [Fact]
    public Task A_lost_record_of_one_decision_is_not_hidden_by_the_records_of_other_roles() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3.5));
        LoseLastRecord();
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await HasStoppedAsync(cluster, NodeState.Failed);

        await cluster.RestartAsync("a");
        await HasStoppedAsync(cluster, NodeState.Refused);
        Assert.Contains("/learner", cluster["a"].Status.Reason);
    });

    [Fact]
    public Task An_upgraded_node_guards_the_records_that_it_has_only_read() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.CrashAsync("a");
        File.Delete(Path.Combine(cluster.DirectoryOf("a"), JournalEnds.Name));
        await cluster.Start("a").ReadyAsync();
        await cluster.CrashAsync("a");

        Run("DELETE FROM journal WHERE persistence_id LIKE '%/epochs'");
        cluster.Start("a");
        await HasStoppedAsync(cluster, NodeState.Refused);
    });

    [Fact]
    public Task Neither_compaction_nor_an_old_or_damaged_file_of_ends_stops_a_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"{Settings}\npaxos.log {{ snapshot-every-slots = 3, retain-slots = 1 }}", nodes: 1);
        var file = Path.Combine(cluster.DirectoryOf("a"), JournalEnds.Name);
        await cluster.CrashAsync("a");
        var old = File.ReadAllBytes(file);

        // Byte 12 is in the number of the first record.
        foreach (var content in (byte[][])[[], old, old[..30], [.. old[..12], 1, .. old[13..]]])
        {
            File.WriteAllBytes(file, content);
            await cluster.Start("a").ReadyAsync();
            for (var i = 0; i < 25; i++)
                await Task.WhenAll(cluster["a"].Register<int>("count").WriteAsync(i), VirtualTime.DelayAsync(TimeSpan.FromSeconds(0.1)));
            Assert.True(cluster["a"].Status is { IsReady: true, Groups: [{ Trimmed: > 0 }, ..] });
            await cluster.CrashAsync("a");
        }
    });

    [Fact]
    public Task A_journal_in_memory_gets_a_warning_and_no_guard() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.journal-plugin = \"akka.persistence.journal.inmem\"", nodes: 1);
        Assert.Contains("is in memory", Assert.Single(cluster["a"].Status.Notices));
        Assert.Equal(1, cluster.CountLines("a", "is in memory"));
        Assert.False(File.Exists(Path.Combine(cluster.DirectoryOf("a"), JournalEnds.Name)));
    });

    [Theory]
    [InlineData("PostgreSQL.15", "postgres://paxos:secret@127.0.0.1/paxos", "is a URL. Write it as")]
    [InlineData("PostgreSQL.15", "postgresql://paxos:secret@127.0.0.1/paxos?sslmode=require", "is a URL. Write it as")]
    [InlineData("Npgsql", "postgres://paxos:secret@127.0.0.1/paxos?sslmode=require", "is a URL. Write it as")]
    [InlineData("MariaDB.10.MySqlConnector", "mysql://paxos:secret@127.0.0.1/paxos", "is a URL. Write it as")]
    [InlineData("PostgreSQL.15", "Host=127.0.0.1;Password='secret", "is malformed. Write it as")]
    [InlineData("SqlServer.2022", "Server=127.0.0.1;Password=secret", "the package Microsoft.Data.SqlClient")]
    [InlineData("Postgers", "Host=127.0.0.1;Password=secret", "which is unknown")]
    public async Task A_wrong_setting_gets_one_line_with_the_remedy_and_no_password(string provider, string connection, string says)
    {
        await using var cluster = PaxosCluster.Create(nodes: 1, PostgresJournal.Settings(connection));
        var refused = Assert.Throws<PaxosConfigurationException>(
            () => cluster.Start("a", $"paxos.postgres.provider-name = \"{provider}\""));
        Assert.Contains(says, refused.Message);
        Assert.DoesNotMatch("secret|\n", refused.Message);
    }

    private static async Task HasStoppedAsync(SimulatedCluster cluster, NodeState state)
    {
        await cluster.UntilAsync(() => cluster["a"].Status.State == state, $"a is {state}", within: TimeSpan.FromSeconds(2));
        Assert.Contains("older copy: it lacks record", cluster["a"].Status.Reason);
    }

    private void LoseLastRecord() => Run("""
        CREATE TABLE lost AS SELECT * FROM journal ORDER BY ordering DESC LIMIT 1;
        DELETE FROM journal WHERE ordering IN (SELECT ordering FROM lost)
        """);

    private void Run(string sql) => SqliteFiles.With(Journal, connection => SqliteFiles.Ask(connection, sql));
}
