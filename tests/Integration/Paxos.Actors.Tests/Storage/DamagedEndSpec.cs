using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

public sealed class DamagedEndSpec
{
    private const string OnSegments = "paxos.journal-plugin = \"paxos.segment-journal\"\n";

    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);

    [Theory]
    [InlineData("stop")]
    [InlineData("crash")]
    [InlineData("power loss")]
    public Task A_node_that_has_lost_its_last_commit_does_not_start(string end) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        await cluster["a"].Register<int>("count").WriteAsync(1);
        if (end == "power loss")
            await Task.Delay(Quiet, VirtualTime.Clock);
        await (end == "stop" ? cluster.StopAsync("a") : cluster.CrashAsync("a"));
        if (end != "crash")
            Assert.False(LoseAllOfTheEndFile(cluster));
        var intact = Directory.GetFiles(Folder(cluster)).ToDictionary(path => path, File.ReadAllBytes);
        var file = ZeroLastFrame(cluster);

        for (var start = 0; start < 2; start++)
        {
            var refusal = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message;
            Assert.Contains($"{file} is intact only up to", refusal, StringComparison.Ordinal);
            Assert.Contains("paxos members replace", refusal, StringComparison.Ordinal);
            Assert.Contains("exactly as it was when the node last ran", refusal, StringComparison.Ordinal);
        }

        File.WriteAllBytes(file, intact[file]);
        await cluster.Start("a").ReadyAsync();
        Assert.Equal(1, (await cluster["a"].Register<int>("count").ReadAsync())?.Value);
    });

    [Fact]
    public Task The_offline_commands_see_the_damage_and_leave_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await cluster.StopAsync("a");
        var (file, directory) = (ZeroLastFrame(cluster), cluster.DirectoryOf("a"));

        using (var scratch = new TemporaryDirectory())
        using (var node = OfflineNode.Open(directory, scratch.Path))
            Assert.Contains(node.Problems, problem => problem.What.Contains(file, StringComparison.Ordinal) && problem.Loses is not null);
        foreach (var toSegments in (bool[])[true, false])
        {
            var refusal = Assert.Throws<PaxosConfigurationException>(() => JournalMove.Run(directory, toSegments, Platform.Real));
            Assert.Contains(file, refusal.Message, StringComparison.Ordinal);
        }
        await using var next = Simulated.Create(nodes: 1);
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => next.RecoverAsync(directory, "a"));
        Assert.Contains(file, refused.Message, StringComparison.Ordinal);
        Assert.Contains(file, Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_move_to_SQLite_deletes_the_end_and_a_stale_one_stops_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        for (var i = 1; i <= 5; i++)
            await cluster["a"].Register<int>("count").WriteAsync(i);
        await cluster.StopAsync("a");
        var file = DurableEndFile.PathOf(Folder(cluster));
        var stale = File.ReadAllBytes(file);
        foreach (var toSegments in (bool[])[false, true])
        {
            JournalMove.Run(cluster.DirectoryOf("a"), toSegments, Platform.Real);
            Assert.Equal(toSegments, File.Exists(file));
            // A version that does not know the file leaves it.
            File.WriteAllBytes(file, stale);
            cluster.Start("a");
            await cluster.ReadyAsync();
            Assert.Equal(5, (await cluster["a"].Register<int>("count").ReadAsync())?.Value);
            await cluster.StopAsync("a");
        }
    });

    [Fact]
    public Task Many_commits_share_a_sync_of_the_end_and_an_idle_node_has_none() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        await Task.Delay(Quiet, VirtualTime.Clock);
        List<string> synced = [];
        DiskOf(cluster).FailsSync = path =>
        {
            synced.Add(Path.GetFileName(path));
            return false;
        };
        for (var i = 0; i < 20; i++)
            await cluster["a"].Register<int>("count").WriteAsync(i);
        await Task.Delay(Quiet, VirtualTime.Clock);
        Assert.True(synced.Count > 20);
        Assert.Single(synced, DurableEndFile.Name);

        synced.Clear();
        await Task.Delay(Quiet * 5, VirtualTime.Clock);
        Assert.Empty(synced);
    });

    [Fact]
    public Task A_failed_sync_of_the_end_is_logged_once_and_repeated() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        cluster.DiskOf("a").FailSyncs(times: 3, DurableEndFile.Name);
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await cluster.UntilAsync(() => Lines("can be written again") == 1, "the sync succeeds");
        Assert.Equal((3, 1), (cluster.DiskOf("a").Failures, Lines("could not be written")));
        await cluster.CrashAsync("a");
        Assert.False(LoseAllOfTheEndFile(cluster));

        int Lines(string text) =>
            cluster.LogOf("a").Count(entry => $"{entry.Message}".Contains($"{DurableEndFile.Name} {text}", StringComparison.Ordinal));
    });

    private static VirtualDisk DiskOf(SimulatedCluster cluster) => VirtualDisk.Of(cluster.DirectoryOf("a"))!;

    private static string Folder(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("a"), DataDirectory.Segments);

    // The worst power loss for this file. Returns true if the file had a page that was not synced.
    private static bool LoseAllOfTheEndFile(SimulatedCluster cluster)
    {
        var path = DurableEndFile.PathOf(Folder(cluster));
        var pages = DiskOf(cluster).PagesOf(path);
        pages.OnSyncFailed();
        return pages.Lose(path, new SeededRandom(1)) > 0;
    }

    private static string ZeroLastFrame(SimulatedCluster cluster)
    {
        using var reader = new SegmentReader(Folder(cluster));
        var last = reader.Segments.Last();
        using var file = reader.Files.Open(last.Header.Number, FileAccess.Write);
        RandomAccess.Write(file, new byte[last.End - last.LastFrameAt], last.LastFrameAt);
        return reader.Files.PathOf(last.Header.Number);
    }
}
