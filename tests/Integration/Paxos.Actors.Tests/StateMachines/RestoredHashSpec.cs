using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A restore that changes the hash of the state is reported, and its snapshot outlasts compaction.</summary>
public sealed class RestoredHashSpec
{
    private const string Compacts = "paxos.log.snapshot-every-slots = 10\npaxos.log.retain-slots = 5";

    [Theory]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData("Restore loses data", true)]
    [InlineData("Restore loses data", false)]
    public Task A_node_reports_a_changed_hash_and_keeps_serving(string defect, bool isOwnSnapshot) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Compacts, setup: Tally.Release(defect));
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
}
