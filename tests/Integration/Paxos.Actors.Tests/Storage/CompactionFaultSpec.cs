using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>The oldest segment has the record of an idle proposer, which a compaction must copy.</summary>
public sealed class CompactionFaultSpec
{
    // Compaction must read a record that no snapshot replaces. The proposer of Multi-Paxos has one, and Raft has none.
    private const string Settings = """
        paxos.protocol = paxos
        paxos.journal-plugin = "paxos.segment-journal"
        paxos.log { snapshot-every-slots = 10, retain-slots = 5, retain-bytes = 1 }
        paxos.segment-journal.segment-bytes = 8000
        paxos.scrub.bytes-per-second = 0
        """;

    [Theory]
    [InlineData("id", "does not have record")]
    [InlineData("message", "does not have record")]
    [InlineData("cut", "does not have record")]
    [InlineData("unreadable", "cannot be read")]
    [InlineData("forbidden", "cannot be read")]
    [Trait("Tier", "ci")]
    public Task A_node_whose_compaction_finds_damage_stops_voting(string damage, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        // The writer has left the oldest segment, but no compaction has begun.
        await cluster["a"].Register<string>("large").WriteAsync(new string('x', 8000));
        await cluster["a"].Register<string>("large").WriteAsync("");
        var file = Damage(cluster, damage);

        await cluster.UntilAsync(
            async () =>
            {
                await Record.ExceptionAsync(() => cluster["a"].Register<string>("large").WriteAsync(new string('y', 1000)));
                return cluster["a"].Status.State == NodeState.Failed;
            },
            "the node fails",
            within: TimeSpan.FromSeconds(10));
        Assert.Contains($"{file} {cause}", cluster["a"].Status.Reason, StringComparison.Ordinal);
        var remedy = damage is "forbidden" ? "restart the node" : "paxos members replace";
        Assert.Contains(remedy, cluster["a"].Status.Reason, StringComparison.Ordinal);
        Assert.Equal(damage is "forbidden", cluster["a"].WhyRestartIsNeeded is not null);
        await cluster.StopAsync("a");
        if (damage is not ("unreadable" or "forbidden"))
            Assert.Contains(file, Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_read_that_fails_while_nothing_is_written_is_repeated_until_it_succeeds() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        var file = Damage(cluster, "unreadable");
        while (DiskOf(cluster).Failures == 0)
            await WriteAsync(cluster, 1);
        await cluster.UntilAsync(() => DiskOf(cluster).Failures > 5, "the read is repeated");
        DiskOf(cluster).Heal();
        await cluster.UntilAsync(() => !File.Exists(file), "the segment is deleted");
        Assert.Equal(NodeState.Running, cluster["a"].Status.State);
    });

    [Fact]
    public Task A_segment_that_cannot_be_deleted_holds_back_no_other_and_no_start() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings, nodes: 1);
        var (first, second) = (Segment(cluster, 1), Segment(cluster, 4));
        DiskOf(cluster).FailsDelete = path => path == first;
        await WriteAsync(cluster, 60);
        await cluster.UntilAsync(() => !File.Exists(second), "the later segments are deleted");
        Assert.Single(cluster.LogOf("a"), entry => $"{entry.Message}".Contains($"{first} could not be deleted", StringComparison.Ordinal));

        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        Assert.True(File.Exists(first));
        DiskOf(cluster).Heal();
        await cluster.UntilAsync(() => !File.Exists(first), "the first segment is deleted");
    });

    private static VirtualDisk DiskOf(SimulatedCluster cluster) => VirtualDisk.Of(cluster.DirectoryOf("a"))!;

    private static string Folder(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("a"), DataDirectory.Segments);

    private static string Segment(SimulatedCluster cluster, long number)
    {
        using var files = new SegmentFiles(Folder(cluster));
        return files.PathOf(number);
    }

    private static async Task WriteAsync(SimulatedCluster cluster, int count)
    {
        for (var i = 0; i < count; i++)
            await cluster["a"].Register<string>("large").WriteAsync(new string('y', 1000));
    }

    private static string Damage(SimulatedCluster cluster, string damage)
    {
        using var reader = new SegmentReader(Folder(cluster));
        var file = reader.Files.PathOf(1);
        var (id, place) = reader.Index.RecordsIn(1)
            .First(record => record.PersistenceId.EndsWith("/log-proposer", StringComparison.Ordinal));
        using (var handle = reader.Files.Open(1, FileAccess.Write))
        {
            if (damage == "cut")
                RandomAccess.SetLength(handle, place.At);
            else if (damage is "id" or "message")
                RandomAccess.Write(handle, "!!"u8, place.At + (damage == "id" ? 5 : id.Length + 6));
        }
        if (damage == "unreadable")
            DiskOf(cluster).FailsRead = path => path == file;
        if (damage == "forbidden")
            DiskOf(cluster).FailsRead = path => path == file ? throw new UnauthorizedAccessException("Permission denied") : false;
        return file;
    }
}
