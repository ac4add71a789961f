using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

public sealed class SegmentJournalSpec
{
    private const string Trimming = """
        paxos.log { snapshot-every-slots = 10, retain-slots = 5, retain-bytes = 1 }
        paxos.segment-journal.segment-bytes = 4000

        """;

    private const string OnSegments = "paxos.journal-plugin = \"paxos.segment-journal\"\n";
    private const string LogRows = "SELECT COUNT(*) FROM journal WHERE persistence_id LIKE '%/log-%'";

    [Fact]
    public Task The_logs_are_in_segments_which_are_deleted_and_survive_a_power_loss() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Trimming + OnSegments);
        await FillAsync(cluster, 100);
        Assert.Equal(0L, cluster.RunSql("a", LogRows));
        Assert.DoesNotContain(Path.Combine(Folder(cluster, "a"), "0000000001.journal"), Directory.GetFiles(Folder(cluster, "a")));
        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await HasAsync(cluster, 100);
    });

    [Theory]
    [InlineData(OnSegments, Simulated.OnSqlJournal, true)]
    [InlineData(SpecJournal.Sqlite, OnSegments, false)]
    public Task A_setting_does_not_move_the_logs(string first, string second, bool hasSegments) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(first, nodes: 1);
        await FillAsync(cluster, 3);
        await cluster.RestartAsync("a", more: second);
        await HasAsync(cluster, 3);
        Assert.Equal(hasSegments, Directory.Exists(Folder(cluster, "a")));
        Assert.Contains(cluster.LogOf("a"), entry => $"{entry.Message}".Contains("paxos journal move", StringComparison.Ordinal));
    });

    [Fact]
    public Task A_node_does_not_start_without_its_own_segments() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments);
        await Task.WhenAll(cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        var elsewhere = "paxos.sqlite-journal.connection-string = \"Data Source=:memory:\"";
        Assert.Contains("outside the data directory", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c", elsewhere)).Message, StringComparison.Ordinal);
        Directory.Delete(Folder(cluster, "c"), recursive: true);
        Assert.Contains("0000000001.journal is missing", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c")).Message, StringComparison.Ordinal);
        foreach (var toSegments in (bool[])[true, false])
            Assert.StartsWith($"The journal {Folder(cluster, "c")} is damaged", Assert.Throws<PaxosConfigurationException>(() => Move(cluster, "c", toSegments)).Message, StringComparison.Ordinal);
        Directory.Move(Folder(cluster, "b"), Folder(cluster, "c"));
        Assert.Contains("belongs to another node", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c")).Message, StringComparison.Ordinal);
    });

    // The peers would refuse a node whose number of records has fallen.
    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task The_logs_move_to_segments_and_back_node_by_node(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Trimming}{SpecJournal.Sqlite}\n{protocol}");
        var count = 0;
        foreach (var toSegments in (bool[])[true, false, true])
        {
            await FillAsync(cluster, count += 17);
            await Task.Delay(TimeSpan.FromSeconds(2), VirtualTime.Clock);
            foreach (var node in cluster.Names)
            {
                Assert.Throws<PaxosConfigurationException>(() => Move(cluster, node, toSegments));
                await cluster.CrashAsync(node);
                Assert.True(Move(cluster, node, toSegments) > 0);
                Assert.Null(Move(cluster, node, toSegments));
                Assert.Equal((toSegments, toSegments), (Directory.Exists(Folder(cluster, node)), cluster.RunSql(node, LogRows) is 0L));
                cluster.Start(node);
                await HasAsync(cluster, count);
            }
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public Task A_move_that_fails_at_any_sync_loses_nothing(bool toSegments) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Trimming + (toSegments ? SpecJournal.Sqlite : OnSegments), nodes: 1);
        await FillAsync(cluster, 23);
        var disk = VirtualDisk.Of(cluster.DirectoryOf("a"))!;
        var failing = 0;
        for (var hasFailed = true; hasFailed; failing++)
        {
            await cluster.CrashAsync("a");
            Move(cluster, "a", !toSegments);
            var syncs = 0;
            disk.FailsSync = _ => syncs++ >= failing;
            var failure = Record.Exception(() => Move(cluster, "a", toSegments));
            Assert.True(failure is null or IOException or PaxosConfigurationException, $"{failure}");
            hasFailed = syncs > failing;
            disk.Heal();
            await cluster.LosePowerAsync("a");
            cluster.Start("a");
            await HasAsync(cluster, 23);
        }
        Assert.True(failing > 4);
    });

    [Fact]
    public Task A_recovery_reads_the_segments_and_names_their_damage() => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync(OnSegments, nodes: 1);
        await FillAsync(old, 5);
        await old.CrashAsync("a");
        await using var next = Simulated.Create(OnSegments, nodes: 2);
        await next.RecoverAsync(old.DirectoryOf("a"), "a");
        next.Start("a");
        await HasAsync(next, 5);

        var file = Directory.GetFiles(Folder(old, "a")).Single();
        var bytes = File.ReadAllBytes(file);
        bytes[SegmentHeader.Bytes + 50] ^= 1;
        File.WriteAllBytes(file, bytes);
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => next.RecoverAsync(old.DirectoryOf("a"), "b"));
        Assert.Contains($"{file} is damaged", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_SQLite_file_from_before_a_move_does_not_cost_the_segments() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1);
        await FillAsync(cluster, 3);
        await cluster.CrashAsync("a");
        string[] SqliteFiles() => Directory.GetFiles(cluster.DirectoryOf("a"), $"{DataDirectory.JournalName}*");
        var copies = SqliteFiles().ToDictionary(file => file, File.ReadAllBytes);
        Move(cluster, "a", toSegments: true);
        cluster.Start("a");
        await cluster.ReadyAsync();
        await FillAsync(cluster, 5);
        await cluster.CrashAsync("a");
        Array.ForEach(SqliteFiles(), File.Delete);
        foreach (var (file, bytes) in copies)
            File.WriteAllBytes(file, bytes);

        foreach (var use in (Action[])[() => Move(cluster, "a", toSegments: true), () => Move(cluster, "a", toSegments: false), () => cluster.Start("a")])
            Assert.Contains("has newer records", Assert.Throws<PaxosConfigurationException>(use).Message, StringComparison.Ordinal);
        await using var next = Simulated.Create(nodes: 1);
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => next.RecoverAsync(cluster.DirectoryOf("a"), "a"));
        Assert.Contains("has newer records", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_compaction_that_a_crash_has_prevented_follows_the_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Trimming + OnSegments, nodes: 1);
        await FillAsync(cluster, 1);
        await cluster.CrashAsync("a");
        using (var store = SegmentStore.Open(Folder(cluster, "a"), segmentBytes: 4000))
        {
            for (var i = 0; i < 10; i++)
                Storage.SegmentRows.Write(store, "deleted", new string('x', 4000));
            store.DeleteSome("deleted", 10);
        }
        Assert.True(Directory.GetFiles(Folder(cluster, "a")).Length > 10);
        cluster.Start("a");
        await HasAsync(cluster, 1);
        Assert.InRange(Directory.GetFiles(Folder(cluster, "a")).Length, 1, 3);
    });

    private static string Folder(SimulatedCluster cluster, string node) => Path.Combine(cluster.DirectoryOf(node), DataDirectory.Segments);

    private static long? Move(SimulatedCluster cluster, string node, bool toSegments) => JournalMove.Run(cluster.DirectoryOf(node), toSegments, Platform.Real);

    private static async Task FillAsync(SimulatedCluster cluster, int count)
    {
        await cluster["a"].DecideAsync("color", "blue");
        for (var i = 1; i <= count; i++)
            await cluster["a"].Register<int>("count").WriteAsync(i);
    }

    private static async Task HasAsync(SimulatedCluster cluster, int count)
    {
        await cluster.ReadyAsync();
        foreach (var node in cluster.Up)
            Assert.Equal((count, "blue"), ((await cluster[node].Register<int>("count").ReadAsync())!.Value, await cluster[node].ReadDecisionAsync("color")));
    }
}
