using LinqToDB;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Actors.Tests.Healing;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>
/// A journal in a SQLite file that the app has chosen. These specs run in real time, because SQLite waits for locks in it.
/// </summary>
public sealed class OutsideSqliteSpec : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    private string Connection => $"Data Source={directory["app.db"]}";

    private string Settings => AppNode.Sql(ProviderName.SQLiteMS, Connection);

    public void Dispose() => directory.Dispose();

    [Fact]
    public Task Our_own_plugin_creates_its_table_and_gives_the_file_a_write_ahead_log() => The_file_gets_a_write_ahead_log("ours");

    [Theory]
    [InlineData("SQLite.MS")]
    [InlineData("Microsoft.Data.Sqlite")]
    [InlineData("options")]
    [Trait("Tier", "ci")]
    public async Task The_file_gets_a_write_ahead_log(string setup)
    {
        Ask("CREATE TABLE orders (id)");
        Assert.Equal("delete", Ask("PRAGMA journal_mode"));
        var options = setup is "options" ? new DataOptions().UseConnectionString(ProviderName.SQLiteMS, Connection) : null;
        var settings = setup switch
        {
            "ours" => $"{SpecJournal.Sqlite}\npaxos.sqlite-journal.connection-string = {PluginSection.Quoted(Connection)}",
            "options" => "",
            _ => AppNode.Sql(setup, Connection),
        };

        foreach (var color in (string[])["blue", "red"])
        {
            await using var node = await AppNode.StartAsync(directory["a"], settings, options);
            Assert.Equal("blue", await node.Paxos.DecideAsync("color", color));
            Assert.Equal("wal", Ask("PRAGMA journal_mode"));
            Assert.Empty(node.Notices);
        }
    }

    [Theory]
    [InlineData("", "read-uncommitted")]
    [InlineData(";Cache=Shared", "read-committed")]
    [Trait("Tier", "ci")]
    public async Task Only_a_shared_cache_needs_another_isolation_level(string cache, string level)
    {
        await using var node = await AppNode.StartAsync(directory["a"], AppNode.Sql(ProviderName.SQLiteMS, Connection + cache));

        Assert.Equal(level, node.Paxos.System.Settings.Config.GetString($"{node.Paxos.Journal.Plugin}.read-isolation-level"));
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [UnixFact]
    [Trait("Tier", "ci")]
    public async Task A_file_that_cannot_have_a_write_ahead_log_is_refused()
    {
        // Like a network file system, this driver has no shared memory.
        var settings = AppNode.Sql(ProviderName.SQLiteMS, $"{Connection};Vfs=unix-dotfile");

        Assert.Contains("cannot give the file a write-ahead log", await AppNode.RefusalAsync(directory["a"], settings));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Events_of_the_app_in_the_same_table_get_a_warning_until_they_are_gone()
    {
        await using var node = await AppNode.StartAsync(directory["a"], Settings);

        Ask("INSERT INTO journal (created, deleted, persistence_id, sequence_number, message) VALUES (0, 0, 'order-1', 1, x'00')");
        await node.HasNoticeAsync("such as those of order-1");
        Ask("DELETE FROM journal WHERE persistence_id = 'order-1'");
        await node.HasNoNoticeAsync();
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Options_that_lead_into_the_data_directory_keep_the_checks_of_its_file()
    {
        var file = Path.Combine(directory["a"], DataDirectory.JournalName);
        var options = new DataOptions().UseConnectionString(ProviderName.SQLiteMS, $"Data Source={file};Pooling=False");
        await using (var node = await AppNode.StartAsync(directory["a"], "", options))
            await node.Paxos.DecideAsync("color", "blue");
        await File.WriteAllTextAsync(file, new string('x', 8192));

        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(() => AppNode.StartAsync(directory["a"], "", options));

        Assert.Contains(file, refusal.Message);
    }

    [UnixFact]
    [Trait("Tier", "ci")]
    public async Task The_backup_of_a_sole_node_whose_file_was_deleted_has_all_data()
    {
        await using (var node = await AppNode.StartAsync(directory["a"], Settings))
        {
            await node.Paxos.DecideAsync("color", "blue");
            await node.Paxos.Register<string>("lamp").WriteAsync("on");
            File.Delete(directory["app.db"]);
            await Eventually.HoldsAsync(() => node.Paxos.Status.State == NodeState.Failed, () => $"{node.Paxos.Status}");
            await using var file = File.Create(directory["backup"]);
            await node.Paxos.BackupLastCopyAsync(file);
        }

        await PaxosBackup.RestoreAsync(directory["backup"], directory["new"], new RestoreOptions { Replace = true }, new("a"));
        await using var restored = await AppNode.StartAsync(directory["new"], "");

        Assert.Equal("blue", await restored.Paxos.DecideAsync("color", "red"));
        Assert.Equal("on", (await restored.Paxos.Register<string>("lamp").ReadAsync())?.Value);
    }

    [UnixFact]
    [Trait("Tier", "ci")]
    public Task A_node_whose_file_was_deleted_is_replaced_without_a_loss() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SpecJournal.Sqlite);
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c", $"paxos.sqlite-journal.connection-string = {PluginSection.Quoted(Connection)}");
        await cluster.ReadyAsync();
        var names = await cluster.DecideManyAsync(3);
        File.Delete(directory["app.db"]);
        await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Failed, "c has stopped");
        Assert.Contains("app.db was deleted or replaced", cluster["c"].Status.Reason);
        await cluster.ReadyAsync(except: "c");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");

        await cluster.StopAsync("c");
        Directory.Move(cluster.DirectoryOf("c"), $"{cluster.DirectoryOf("c")}-old");
        cluster.Start("c", Simulated.Joins);
        await Eventually.SucceedsAsync(() => cluster["a"].Members.ReplaceAsync("c"));
        await cluster.HasAsync("abc/");

        await cluster.AssertDecidedAsync("c", names);
        Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())?.Value);
    });

    private object? Ask(string sql)
    {
        using var connection = new SqliteConnection($"{Connection};Pooling=False");
        connection.Open();
        return SqliteFiles.Ask(connection, sql);
    }
}
