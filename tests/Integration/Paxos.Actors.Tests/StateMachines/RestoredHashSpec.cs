using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A restore that changes the hash of the state is reported, and its snapshot outlasts compaction.</summary>
public sealed class RestoredHashSpec
{
    private const string Compacts = "paxos.log.snapshot-every-slots = 10\npaxos.log.retain-slots = 5";

    [Theory]
    [InlineData("Restore loses data", false)]
    public Task A_node_reports_a_changed_hash_and_keeps_serving(string defect, bool isOwnSnapshot) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Compacts, setup: Tally.Release(defect));
        cluster.ComparesReplicas = false;
        if (!isOwnSnapshot)
            await cluster.StopAsync("b");
        await RestartAfterSnapshotsAsync();
        var kept = Kept();

        Assert.Equal(defect == "" ? 0 : 1, kept.Length);
        Assert.Equal(kept.Length, cluster["b"].Status.Notices.Count(notice => notice.Contains("another hash than before")));

        await RestartAfterSnapshotsAsync();
        Assert.Equal(kept, Kept());
        Assert.All(kept, copy => Assert.False(File.Exists(Path.ChangeExtension(copy, null))));

        string[] Kept() => Directory.GetFiles(cluster.DirectoryOf("b"), "*.kept", SearchOption.AllDirectories);

        async Task RestartAfterSnapshotsAsync()
        {
            for (var i = 0; i < 100; i++)
                await Tally.AddAsync(cluster["a"]);
            await cluster.RestartAsync("b");
            await cluster.ReadyAsync();
            await Tally.AddAsync(cluster["b"]);
        }
    });

    [Theory]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData("Restore loses data", true)]
    [Trait("Tier", "ci")]
    public Task A_node_reports_a_changed_hash_and_keeps_serving_in_more_cases(string defect, bool isOwnSnapshot) =>
        A_node_reports_a_changed_hash_and_keeps_serving(defect, isOwnSnapshot);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_recovery_from_the_kept_snapshot_loses_at_most_the_later_commands(bool isCompacted) => VirtualTime.RunAsync(async () =>
    {
        using var copy = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync(Compacts, nodes: 1, Tally.Release("Restore loses data"));
        old.ComparesReplicas = false;
        await AddAsync(old, 100);
        await (await old.RestartAsync("a")).ReadyAsync();
        await old.NoticedAsync("a", "another hash than before");
        var damaged = await Tally.ReadAsync(old["a"]);
        Assert.True(damaged < 100);
        await AddAsync(old, isCompacted ? 100 : 0);
        await old["a"].Register<string>("lamp").WriteAsync("on");
        var names = await old.DecideManyAsync(3);

        await old.StopAsync("a");
        Folders.Copy(old.DirectoryOf("a"), copy.Path);
        var kept = Assert.Single(Directory.GetFiles(copy["snapshots"], "*.kept"));
        Array.ForEach(Directory.GetFiles(copy["snapshots"], "tally-*.snapshot"), File.Delete);
        File.Move(kept, Path.ChangeExtension(kept, null));
        await using var next = Simulated.Create(Compacts, nodes: 1, Tally.Release());
        if (isCompacted)
            Assert.Contains("--partial", (await Assert.ThrowsAsync<InvalidDataException>(() => next.RecoverAsync(copy.Path, "a"))).Message);
        await next.RecoverAndReportAsync(copy.Path, "a", isPartial: isCompacted);
        await next.Start("a").ReadyAsync();

        var tally = await Tally.ReadAsync(next["a"]);
        // The defect has halved the snapshot's tally, and the replay has added the rest of the 100 commands.
        if (isCompacted)
            Assert.Equal(damaged, (tally / 2) + (100 - tally));
        else
            Assert.Equal(100UL, tally);
        Assert.Equal("on", (await next["a"].Register<string>("lamp").ReadAsync())?.Value);
        await next.AssertDecidedAsync("a", names);
    });

    private static async Task AddAsync(SimulatedCluster cluster, int count)
    {
        for (var i = 0; i < count; i++)
            await Tally.AddAsync(cluster["a"]);
    }
}
