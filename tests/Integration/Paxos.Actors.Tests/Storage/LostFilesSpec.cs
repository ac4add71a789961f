using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A clean-up job deletes or replaces the files of running nodes.</summary>
public sealed class LostFilesSpec
{
    private const string SmallSegments = $"{SpecJournal.Segments}\npaxos.segment-journal.segment-bytes = 8000";

    private static readonly TimeSpan TenSeconds = TimeSpan.FromSeconds(10);

    [UnixTheory]
    [InlineData(SmallSegments, "identity", "deleted")]
    [InlineData(SmallSegments, "journal.db", "deleted")]
    [InlineData(SmallSegments, "journal.db", "replaced")]
    [InlineData(SmallSegments, "journal.db-wal", "deleted")]
    [InlineData(SmallSegments, "decisions.db", "deleted")]
    [InlineData(SmallSegments, "decisions.db", "replaced")]
    [InlineData(SmallSegments, "decisions.db-wal", "deleted")]
    [InlineData(SmallSegments, "segments/0000000001.journal", "deleted")]
    [InlineData(SpecJournal.Segments, "segments/0000000001.journal", "deleted")]
    [InlineData(SpecJournal.Segments, "segments/0000000001.journal", "replaced")]
    [InlineData(SpecJournal.Segments, "segments/0000000001.journal", "overwritten")]
    [InlineData(SpecJournal.Sqlite, "journal.db", "replaced")]
    [InlineData(SpecJournal.Sql, "journal.db", "deleted")]
    [Trait("Tier", "ci")]
    public Task A_node_without_its_file_stops_voting(string journal, string name, string fault) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync(journal);
        var file = Path.Combine(cluster.DirectoryOf("c"), name);
        File.Copy(file, folder["copy"]);
        for (var i = 0; i < 3; i++)
            await cluster["a"].Register<string>("large").WriteAsync(new string('x', 5000));
        await cluster.AllAppliedAsync();
        if (fault is "overwritten")
            Overwrite(file, await File.ReadAllBytesAsync(folder["copy"]));
        else
            File.Delete(file);
        if (fault is "replaced")
            File.Copy(folder["copy"], file);

        await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Failed, "c has stopped", TenSeconds);
        Assert.Contains($"{file} was deleted or replaced", cluster["c"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains("Before any restart", cluster["c"].Status.Reason, StringComparison.Ordinal);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var sent = cluster.Network.Watch<Message>(from: "c");
        await cluster.ReadyAsync(except: "c");
        await cluster["a"].Register<string>("large").WriteAsync("");
        Assert.Equal(("blue", 0), (await cluster["a"].DecideAsync("color", "blue"), sent.Fired));
    });

    [UnixTheory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task The_last_copy_of_a_deleted_cluster_is_restored(string protocol) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        var settings = $"{protocol}\npaxos.registers.groups = 2";
        await using var old = await Simulated.StartAsync(settings);
        await Assert.ThrowsAsync<NotAppliedException>(() => old["a"].BackupLastCopyAsync(Stream.Null));
        var names = await old.DecideManyAsync(100);
        foreach (var node in old.Names)
            Directory.Delete(old.DirectoryOf(node), recursive: true);
        // These go into the deleted files.
        names.AddRange(await old.DecideManyAsync(5, "late"));
        foreach (var name in names.Take(10))
            await old["a"].Register<string>(name).WriteAsync(name);
        await old.UntilAsync(() => old.Names.All(node => old[node].Status.State == NodeState.Failed), "all have stopped", TenSeconds);

        await Assert.ThrowsAsync<NotAppliedException>(() => old["a"].BackupAsync(Stream.Null));
        Assert.Null(old["a"].WhyRestartIsNeeded);
        await using (var file = File.Create(folder["backup"]))
            await old["a"].BackupLastCopyAsync(file);

        await using var restored = Simulated.Create(settings);
        Assert.True((await restored.RestoreAsync(folder["backup"], "a")).IsPossiblyIncomplete);
        await restored.Start("a").ReadyAsync();
        await restored.AssertDecidedAsync("a", names);
        Assert.Equal(names.Take(10), (await restored["a"].Registers.RangeAsync("")).Items.Select(item => item.Key));
    });

    [UnixFact]
    public Task The_advice_keeps_the_writes_that_the_last_copy_lacks() => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync();
        File.Delete(old.StoreOf("c"));
        await old.UntilAsync(() => old["c"].Status.State == NodeState.Failed, "c has stopped", TenSeconds);
        await old.ReadyAsync(except: "c");
        await old["a"].Register<string>("lamp").WriteAsync("on");
        await old.CrashAsync("b");
        await using (var file = File.Create(folder["backup"]))
            await old["c"].BackupLastCopyAsync(file);

        await using var restored = Simulated.Create();
        await restored.RestoreAsync(folder["backup"], "a");
        await restored.Start("a").ReadyAsync();
        Assert.Null(await restored["a"].Register<string>("lamp").ReadAsync());

        Assert.Contains("run 'paxos recover' on an intact disk", old["c"].Status.Reason, StringComparison.Ordinal);
        await old.CrashAsync("a");
        await using var recovered = Simulated.Create();
        await recovered.RecoverAsync(old.DirectoryOf("a"), "a");
        await recovered.Start("a").ReadyAsync();
        Assert.Equal("on", (await recovered["a"].Register<string>("lamp").ReadAsync())?.Value);

        Assert.Contains("Start the voters that are down", old["c"].Status.Reason, StringComparison.Ordinal);
        old.Start("a");
        await old.Start("b").ReadyAsync();
        Assert.Equal("on", (await old["b"].Register<string>("lamp").ReadAsync())?.Value);
    });

    private static void Overwrite(string file, byte[] bytes)
    {
        using var stream = new FileStream(file, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite);
        stream.Write(bytes);
    }
}
