using System.Diagnostics;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Actors.Tests.Storage;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A copy of a data directory never changes the files of the original, whatever links it has.</summary>
public sealed class LinkedDirectorySpec : IDisposable
{
    private const string OnSegments = "paxos.journal-plugin = \"paxos.segment-journal\"\n";

    private readonly TemporaryDirectory temporary = new();

    private string Copy => temporary["copy"];

    public void Dispose() => temporary.Dispose();

    [UnixFact]
    public Task A_copy_with_a_link_to_the_segments_is_refused() => IsRefusedAsync(DataDirectory.Segments);

    [UnixFact]
    public Task A_copy_with_a_link_to_the_snapshots_is_refused() => IsRefusedAsync(DataDirectory.Snapshots);

    [UnixFact]
    public Task A_copy_with_a_link_to_the_SQLite_file_is_refused() => IsRefusedAsync(DataDirectory.JournalName);

    [UnixFact]
    public Task A_directory_with_links_can_be_renamed_moved_and_reached_through_a_link() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(DataDirectory.Segments, DataDirectory.Snapshots, DataDirectory.JournalName);
        await cluster.StopAsync("a");
        var original = cluster.DirectoryOf("a");
        Directory.Move(original, temporary["renamed"]);
        Open(temporary["renamed"]).Dispose();
        Run("cp", "-a", temporary["renamed"], temporary["moved"]);
        Assert.Contains("belongs to the data directory", Refusal(() => Open(temporary["moved"])));
        File.Delete(Path.Combine(temporary["renamed"], DataDirectory.IdentityName));
        Open(temporary["moved"]).Dispose();
        Directory.CreateSymbolicLink(original, temporary["moved"]);
        cluster.Start("a");
        await HasAsync(cluster, 2);
    });

    [UnixFact]
    public Task A_link_into_another_data_directory_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await cluster.StopAsync("a");
        Run("cp", "-a", cluster.DirectoryOf("a"), Copy);
        Directory.Delete(Path.Combine(Copy, DataDirectory.Segments), recursive: true);
        Directory.CreateSymbolicLink(Path.Combine(Copy, DataDirectory.Segments), Path.Combine(cluster.DirectoryOf("a"), "segments"));
        Assert.Contains($"belongs to the data directory {cluster.DirectoryOf("a")}", Refusal(() => Open(Copy)));
    });

    [UnixFact]
    public Task A_move_to_SQLite_gives_a_copy_logs_of_its_own() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(DataDirectory.Segments);
        Run("cp", "-a", cluster.DirectoryOf("a"), Copy);
        Assert.Contains("in use by another process", Refusal(() => JournalMove.Run(Copy, toSegments: false, Platform.Real)));
        await cluster.StopAsync("a");
        Assert.True(JournalMove.Run(Copy, toSegments: false, Platform.Real) > 0);
        Open(Copy).Dispose();
        cluster.Start("a");
        await HasAsync(cluster, 2);
    });

    [UnixFact]
    public Task A_recovery_reads_the_write_ahead_log_of_a_linked_SQLite_file() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(DataDirectory.JournalName);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.CrashAsync("a");
        var file = RealPath.Of(Path.Combine(cluster.DirectoryOf("a"), DataDirectory.JournalName));
        Assert.True(new FileInfo($"{file}-wal").Length > 0);
        using var node = Examine(cluster.DirectoryOf("a"));
        Assert.Equal("blue", Assert.Single(node.Decisions!.Read()).Value);
    });

    [UnixFact]
    public Task A_copy_with_hard_links_gets_files_of_its_own() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await cluster.CrashAsync("a");
        var original = cluster.DirectoryOf("a");
        foreach (var file in Directory.GetFiles(original, "*", SearchOption.AllDirectories))
        {
            var link = Path.Combine(Copy, Path.GetRelativePath(original, file));
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            Run("ln", file, link);
            Assert.Equal(2u, FileNode.Of(link)!.Value.Names);
        }
        List<byte[]> Contents() => [.. Directory.GetFiles(original, "*", SearchOption.AllDirectories).Order().Select(File.ReadAllBytes)];
        var before = Contents();

        using var trial = Open(Copy);
        using (var store = SegmentStore.Open(trial.SegmentDirectory))
            SegmentRows.Write(store, "trial", "value");
        SqliteFiles.With(trial.JournalFile, connection => SqliteFiles.Ask(connection, "DELETE FROM journal"));
        Assert.Equal(before, Contents());
        cluster.Start("a");
        await HasAsync(cluster, 2);
    });

    [UnixTheory]
    [InlineData(DataDirectory.Segments, false)]
    [InlineData(DataDirectory.Snapshots, false)]
    [InlineData(DataDirectory.JournalName, false)]
    [InlineData(DataDirectory.JournalName, true)]
    [InlineData(DataDirectory.StoreName, false)]
    [InlineData(DataDirectory.StoreName, true)]
    [Trait("Tier", "ci")]
    public Task A_copy_that_gets_the_target_of_its_link_has_all_data(string part, bool crashes) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(part);
        var (original, link) = (cluster.DirectoryOf("a"), Path.Combine(Copy, part));
        var (advice, names) = await CopyAgainAsync(cluster, crashes);
        Assert.Contains($"replace the link {link} with a copy of its target", advice);

        var target = RealPath.Of(link);
        File.Delete(link);
        Run("cp", "-a", target, link);
        if (File.Exists($"{target}-wal"))
        {
            Assert.Contains($"copy {target}-wal to {link}-wal", advice);
            File.Copy($"{target}-wal", $"{link}-wal");
        }
        Open(Copy).Dispose();

        Directory.Move(target, $"{target}-gone");
        cluster.Wipe("a");
        Directory.Move(Copy, original);
        cluster.Start("a");
        await HasAsync(cluster, 3);
        await cluster.AssertDecidedAsync("a", names);
    });

    [UnixTheory]
    [InlineData(DataDirectory.Segments)]
    [InlineData(DataDirectory.JournalName)]
    [Trait("Tier", "ci")]
    public Task A_new_copy_replaces_the_directory_whose_identity_was_renamed(string part) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(part);
        var original = cluster.DirectoryOf("a");
        var (advice, names) = await CopyAgainAsync(cluster, crashes: false);
        Assert.Contains("keep the link instead, and rename the file 'identity' in the other directory", advice);

        File.Move(Path.Combine(original, DataDirectory.IdentityName), Path.Combine(original, "identity-old"));
        Open(Copy).Dispose();

        // The simulated node has a fixed path.
        Directory.Move(original, $"{original}-gone");
        Directory.Move(Copy, original);
        cluster.Start("a");
        await HasAsync(cluster, 3);
        await cluster.AssertDecidedAsync("a", names);
    });

    // The first copy is refused, and lacks the returned decisions and the count 3.
    private async Task<(string Advice, List<string> Names)> CopyAgainAsync(SimulatedCluster cluster, bool crashes)
    {
        Run("cp", "-a", cluster.DirectoryOf("a"), Copy);
        var advice = Refusal(() => Open(Copy));
        Assert.Contains("stop the node, and copy its directory again", advice);
        var names = await cluster.DecideManyAsync(3);
        await cluster.StoresHaveAsync(3, "a");
        await cluster["a"].Register<int>("count").WriteAsync(3);
        await (crashes ? cluster.CrashAsync("a") : cluster.StopAsync("a"));
        Directory.Move(Copy, temporary["first"]);
        Run("cp", "-a", cluster.DirectoryOf("a"), Copy);
        Assert.Contains("belongs to the data directory", Refusal(() => Open(Copy)));
        return (advice, names);
    }

    private Task IsRefusedAsync(string part) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(part);
        Run("cp", "-a", cluster.DirectoryOf("a"), Copy);
        Action[] writers = [() => Open(Copy), () => JournalMove.Run(Copy, toSegments: true, Platform.Real)];
        Assert.All(writers.Append(() => Examine(Copy)), use => Assert.Contains("in use by another process", Refusal(use)));
        await cluster["a"].Register<int>("count").WriteAsync(3);

        await cluster.StopAsync("a");
        var conflict = $"belongs to the data directory {cluster.DirectoryOf("a")}";
        Assert.All(writers, use => Assert.Contains(conflict, Refusal(use)));
        using (var examined = Examine(Copy))
            Assert.Contains(examined.Problems, problem => problem.What.Contains(conflict, StringComparison.Ordinal));
        cluster.Start("a");
        await HasAsync(cluster, 3);
    });

    // Returns a running node, whose parts are next to its directory.
    private static async Task<SimulatedCluster> StartAsync(params string[] linked)
    {
        var cluster = await Simulated.StartAsync(OnSegments, nodes: 1);
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await cluster.StopAsync("a");
        foreach (var part in linked)
        {
            var (link, target) = (Path.Combine(cluster.DirectoryOf("a"), part), $"{cluster.DirectoryOf("a")}-{part}");
            Directory.Move(link, target);
            File.CreateSymbolicLink(link, target);
        }
        cluster.Start("a");
        await HasAsync(cluster, 1);
        await cluster["a"].Register<int>("count").WriteAsync(2);
        return cluster;
    }

    private static async Task HasAsync(SimulatedCluster cluster, int count)
    {
        await cluster.ReadyAsync();
        Assert.Equal(count, (await cluster["a"].Register<int>("count").ReadAsync())!.Value);
    }

    private static DataDirectory Open(string directory)
    {
        var identity = IdentityFile.Decode(File.ReadAllBytes(Path.Combine(directory, DataDirectory.IdentityName)))!.Value.Identity;
        return DataDirectory.Open(directory, identity.Cluster, new NodeId("a"), bootstrap: false);
    }

    private OfflineNode Examine(string directory) =>
        OfflineNode.Open(directory, Directory.CreateDirectory(temporary[Path.GetRandomFileName()]).FullName);

    private static string Refusal(Action use) => Assert.Throws<PaxosConfigurationException>(use).Message;

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }
}
