using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Damage after which SQLite reports no error, but lacks the last records.</summary>
public sealed class SqliteEndSpec
{
    private const string OnSegments = "paxos.journal-plugin = \"paxos.segment-journal\"\n";
    private const string Rows = "SELECT MAX(ordering) FROM journal";

    [Theory]
    [InlineData(SpecJournal.Sqlite)]
    public Task A_node_that_has_lost_the_end_of_its_write_ahead_log_does_not_start(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        var (directory, log) = (cluster.DirectoryOf("a"), $"{JournalOf(cluster)}-wal");
        // Read while the node runs, because the pool of Akka.Persistence.Sql tidies up even in a simulated crash.
        var files = new[] { JournalOf(cluster), log }.ToDictionary(file => file, ReadShared);
        await cluster.CrashAsync("a");
        File.Delete($"{JournalOf(cluster)}-shm");
        files[log][files[log].Length / 2] ^= 1;
        foreach (var (file, bytes) in files)
            File.WriteAllBytes(file, bytes);

        await using var next = Simulated.Create(nodes: 1);
        Assert.Contains(
            "was durable up to row", (await Assert.ThrowsAsync<InvalidDataException>(() => next.RecoverAsync(directory, "a"))).Message);
        foreach (var use in (Action[])[() => cluster.Start("a"), () => JournalMove.Run(directory, journal != OnSegments, Platform.Real)])
            Assert.Matches("was durable up to row.*paxos members replace", Assert.Throws<PaxosConfigurationException>(use).Message);

        Assert.Contains("exactly as it was", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message);
        files[log][files[log].Length / 2] ^= 1;
        foreach (var (file, bytes) in files)
            File.WriteAllBytes(file, bytes);
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    [Theory]
    [InlineData(OnSegments)]
    [InlineData(Simulated.OnSqlJournal)]
    [Trait("Tier", "ci")]
    public Task A_node_that_has_lost_the_end_of_its_write_ahead_log_does_not_start_in_more_cases(string journal) =>
        A_node_that_has_lost_the_end_of_its_write_ahead_log_does_not_start(journal);

    [Fact]
    public Task Evidence_that_is_stale_damaged_or_missing_stops_no_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1);
        for (var i = 1; i <= 5; i++)
            await cluster["a"].Register<int>("count").WriteAsync(i);
        await cluster.StopAsync("a");
        var file = JournalOf(cluster) + SqliteEnd.Suffix;
        var (stale, rows) = (File.ReadAllBytes(file), (long)cluster.RunSql("a", Rows)!);
        JournalMove.Run(cluster.DirectoryOf("a"), toSegments: true, Platform.Real);
        Assert.True((long)cluster.RunSql("a", Rows)! < rows);

        foreach (var change in (Action[])[
            () => File.WriteAllBytes(file, stale),
            () => File.WriteAllBytes(file, [.. File.ReadAllBytes(file).Select((each, at) => at == 27 ? byte.MaxValue : each)]),
            () => File.WriteAllBytes(file, []),
            () => File.Delete(file)])
        {
            change();
            cluster.Start("a");
            await cluster.ReadyAsync();
            Assert.Equal(5, (await cluster["a"].Register<int>("count").ReadAsync())!.Value);
            await cluster.StopAsync("a");
        }
    });

    [Fact]
    public Task A_changed_key_in_the_index_does_not_hide_a_record() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.StopAsync("a");
        var id = (string)cluster.RunSql("a", "SELECT persistence_id FROM journal WHERE persistence_id LIKE '%/acceptor'")!;
        var page = (long)cluster.RunSql("a", "SELECT rootpage FROM sqlite_master WHERE name = 'journal_uq'")!;
        var (bytes, key) = (File.ReadAllBytes(JournalOf(cluster)), Encoding.UTF8.GetBytes(id));
        var index = bytes.AsSpan((int)(page - 1) * SqliteFiles.PageBytes, SqliteFiles.PageBytes);
        var intact = bytes.ToArray();
        index[index.IndexOf(key) + key.Length - 1] ^= 1;
        File.WriteAllBytes(JournalOf(cluster), bytes);

        Assert.Equal("ok", cluster.RunSql("a", "PRAGMA quick_check"));
        Assert.Matches("is damaged.*exactly as it was", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message);

        File.WriteAllBytes(JournalOf(cluster), intact);
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    private static string JournalOf(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("a"), DataDirectory.JournalName);

    private static byte[] ReadShared(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }
}
