using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>A command that changes a data directory fails at each of its steps in turn.</summary>
public sealed class FailedCommandSpec
{
    private const string OnSegments = "paxos.journal-plugin = \"paxos.segment-journal\"\n";
    private const string Unexpected = "Nobody expects this.";

    private static readonly string Value = new('v', 60_000);

    public enum Fault
    {
        OneSyncFails,
        DiskFills,
        ProcessDies,
        OtherException,
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(true, Fault.OneSyncFails)]
    [InlineData(true, Fault.DiskFills)]
    [InlineData(true, Fault.ProcessDies)]
    [InlineData(true, Fault.OtherException)]
    [InlineData(false, Fault.OneSyncFails)]
    [InlineData(false, Fault.DiskFills)]
    [InlineData(false, Fault.ProcessDies)]
    public Task A_move_leaves_a_working_node_and_gives_its_space_back(bool toSegments, Fault fault) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(toSegments ? SpecJournal.Sqlite : OnSegments);
        var disk = VirtualDisk.Of(cluster.DirectoryOf("a"))!;
        var failures = 0;
        for (var (step, hasStruck) = (0, true); hasStruck; step++)
        {
            await cluster.StopAsync("a");
            Move(cluster, !toSegments);
            var struck = Strike(disk, fault, step);
            var failure = Record.Exception(() => Move(cluster, toSegments));
            hasStruck = struck();
            failures += failure is null ? 0 : 1;
            if (failure is not null && fault != Fault.ProcessDies)
            {
                Assert.Matches(CauseOf(fault), failure.Message);
                if (!SqliteFiles.With(JournalFile(cluster), SqliteFiles.HasSegments) && toSegments)
                    Assert.Equal(0, SegmentFiles.BytesIn(Folder(cluster)));
            }
            // The node must not need more space to open its SQLite file.
            disk.IsFull = fault == Fault.DiskFills;
            SqliteFiles.Prepare(JournalFile(cluster), mayCreate: false);
            disk.Heal();
            await cluster.LosePowerAsync("a");
            await HasAllAsync(cluster);
        }
        Assert.True(failures > 0);
    });

    [Theory]
    [InlineData(Fault.OneSyncFails, false)]
    [InlineData(Fault.DiskFills, true)]
    [InlineData(Fault.OtherException, true)]
    [Trait("Tier", "ci")]
    public Task A_restore_or_a_recovery_names_the_cause_and_can_be_repeated(Fault fault, bool recovers) => VirtualTime.RunAsync(async () =>
    {
        using var temporary = new TemporaryDirectory();
        await using var old = await StartAsync(OnSegments);
        using (var backup = File.Create(temporary["backup"]))
            await old["a"].BackupAsync(backup);
        await old.StopAsync("a");
        await using var next = Simulated.Create(nodes: 1);
        var disk = VirtualDisk.Of(next.DirectoryOf("a"))!;
        var failures = 0;
        for (var (step, hasStruck) = (0, true); hasStruck; step++)
        {
            var struck = Strike(disk, fault, step);
            var failure = await Record.ExceptionAsync(() =>
                recovers ? next.RecoverAsync(old.DirectoryOf("a"), "a") : next.RestoreAsync(temporary["backup"], "a"));
            hasStruck = struck();
            if (failure is not null)
            {
                Assert.True(hasStruck && failure is IOException or PaxosConfigurationException, $"{failure}");
                Assert.Matches(CauseOf(fault), failure.Message);
                failures++;
                continue;
            }
            await HasAllAsync(next);
            await next.StopAsync("a");
            next.Wipe("a");
        }
        Assert.True(failures > 5);
    });

    [Theory]
    [InlineData(ShapesFile.Name)]
    [InlineData(AssumedSettingsFile.Name)]
    public async Task A_repeated_command_deletes_the_files_that_a_killed_one_has_copied(string name)
    {
        using var directory = new TemporaryDirectory();
        foreach (var file in (string[])[NewDirectory.Marker, name, $"{name}.new"])
            File.WriteAllText(directory[file], "");

        await NewDirectory.FillAsync(directory.Path, _ => Task.CompletedTask);

        Assert.Empty(Directory.GetFiles(directory.Path, $"{name}*"));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public Task Segments_that_a_move_has_left_damaged_do_not_stop_the_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(SpecJournal.Sqlite);
        await cluster.StopAsync("a");
        var disk = VirtualDisk.Of(cluster.DirectoryOf("a"))!;
        var segment = Path.Combine(Folder(cluster), "0000000001.journal");
        disk.BeforeSync = () =>
        {
            if (!File.Exists(segment))
                return;
            disk.BeforeSync = null;
            Directory.CreateDirectory(Path.Combine(Folder(cluster), "stray"));
            File.Copy(segment, segment + ".kept");
            disk.IsDetached = true;
        };
        Assert.NotNull(Record.Exception(() => Move(cluster, toSegments: true)));
        disk.IsDetached = false;
        File.WriteAllBytes(segment, File.ReadAllBytes(segment + ".kept")[..^1]);
        Assert.NotEmpty(new SegmentReader(Folder(cluster)).Damages);

        await HasAllAsync(cluster);
        await cluster.StopAsync("a");
        Assert.True(Move(cluster, toSegments: true) > 0);
        Assert.True(Move(cluster, toSegments: false) > 0);
        Assert.Equal(
            ["0000000001.journal.kept", "stray"], Directory.GetFileSystemEntries(Folder(cluster)).Select(Path.GetFileName).Order());
        await HasAllAsync(cluster);
    });

    [UnixFact]
    public Task A_move_that_fails_keeps_the_link_to_the_other_disk() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync(SpecJournal.Sqlite);
        await cluster.StopAsync("a");
        var target = Directory.CreateDirectory($"{cluster.DirectoryOf("a")}-fast").FullName;
        Directory.CreateSymbolicLink(Folder(cluster), target);
        var (disk, syncs) = (VirtualDisk.Of(target)!, 0);
        disk.FailsSync = path => path.EndsWith(SegmentFiles.Extension, StringComparison.Ordinal) && ++syncs > 1;
        Assert.NotNull(Record.Exception(() => Move(cluster, toSegments: true)));
        disk.Heal();
        Assert.Equal((target, 0), (new DirectoryInfo(Folder(cluster)).LinkTarget, SegmentFiles.BytesIn(target)));
        await HasAllAsync(cluster);
    });

    // The fault begins at the sync with this number. The result ends it, and says whether it has begun.
    private static Func<bool> Strike(VirtualDisk disk, Fault fault, int step)
    {
        var syncs = 0;
        disk.FailsSync = path =>
        {
            // An exception cannot pass through SQLite.
            if ((fault == Fault.OtherException && Path.GetFileName(path).Contains(".db", StringComparison.Ordinal)) || syncs++ != step)
                return false;
            (disk.IsFull, disk.IsDetached) = (fault == Fault.DiskFills, fault == Fault.ProcessDies);
            return fault == Fault.OtherException ? throw new InvalidOperationException(Unexpected) : fault != Fault.DiskFills;
        };
        return () =>
        {
            disk.Heal();
            disk.IsDetached = false;
            return syncs > step;
        };
    }

    private static string CauseOf(Fault fault) => fault switch
    {
        Fault.DiskFills => "disk is full|No space|not enough space",
        Fault.OtherException => Unexpected,
        _ => "could not be synced|disk I/O error",
    };

    private static async Task<SimulatedCluster> StartAsync(string settings)
    {
        var cluster = await Simulated.StartAsync(settings, nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster["a"].Register<string>("large").WriteAsync(Value);
        return cluster;
    }

    private static async Task HasAllAsync(SimulatedCluster cluster)
    {
        cluster.Start("a");
        await cluster.ReadyAsync();
        Assert.Equal(Value, (await cluster["a"].Register<string>("large").ReadAsync())!.Value);
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
    }

    private static string Folder(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("a"), DataDirectory.Segments);

    private static string JournalFile(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("a"), DataDirectory.JournalName);

    private static long? Move(SimulatedCluster cluster, bool toSegments) =>
        JournalMove.Run(cluster.DirectoryOf("a"), toSegments, Platform.Real);
}
