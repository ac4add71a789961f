using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class NodeDiskSpec
{
    [Fact]
    public Task A_slow_disk_delays_writes_until_it_is_healed() => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        await using var cluster = await StartAsync();

        cluster.DiskOf("a").Slow(TimeSpan.FromMilliseconds(400));
        Assert.InRange(await TimeOfAWriteAsync(), TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(800));

        cluster.DiskOf("a").Heal();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.InRange(await TimeOfAWriteAsync(), TimeSpan.FromMilliseconds(0.1), TimeSpan.FromMilliseconds(0.8));

        async Task<TimeSpan> TimeOfAWriteAsync()
        {
            var start = VirtualTime.Elapsed;
            await cluster["a"].Register<int>("n").WriteAsync(2);
            return VirtualTime.Elapsed - start;
        }
    });

    [Fact]
    public Task Only_the_chosen_syncs_fail() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync("paxos.log.snapshot-every-slots = 10");
        cluster.DiskOf("a").FailSyncs(times: 2, file: ".snapshot");

        for (var i = 0; i < 60; i++)
            await cluster["a"].Register<int>("n").WriteAsync(i);

        Assert.Equal(2, cluster.DiskOf("a").Failures);
        Assert.Contains(cluster.LogOf("a"), entry => entry.ToString().Contains("could not be synced", StringComparison.Ordinal));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_full_disk_fails_writes_until_it_is_healed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        cluster.DiskOf("a").Fill();

        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster["a"].Register<string>("large").WriteAsync(new string('x', 100_000)));

        Assert.NotEqual(0, cluster.DiskOf("a").Failures);
        Assert.Contains(cluster.LogOf("a"), entry => entry.ToString().Contains("The disk is full", StringComparison.Ordinal));
        cluster.DiskOf("a").Heal();
        await cluster.ReadyAsync();
        Assert.Equal(1, (await cluster["a"].Register<int>("n").ReadAsync())!.Value);
        await cluster["a"].Register<int>("n").WriteAsync(2);
    });

    // The crash shows that the write did reach the file.
    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public Task A_write_whose_sync_failed_survives_a_crash_but_not_a_power_loss(bool losesPower, int expected) => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        await using var cluster = await StartAsync();
        var disk = cluster.DiskOf("a");
        disk.FailSyncs(file: "journal");
        var unsynced = cluster["a"].Register<int>("n").WriteAsync(2);
        while (disk.Failures == 0)
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1));
        Assert.False(unsynced.IsCompletedSuccessfully);

        await (losesPower ? cluster.LosePowerAsync("a") : cluster.CrashAsync("a"));
        disk.Heal();
        cluster.Start("a");
        await cluster.ReadyAsync();

        Assert.Equal(expected, (await cluster["a"].Register<int>("n").ReadAsync())!.Value);
    });

    // The first write opens the node's session, so each later write is one commit.
    private static async Task<SimulatedCluster> StartAsync(string settings = "")
    {
        var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings);
        await cluster["a"].Register<int>("n").WriteAsync(1);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        return cluster;
    }
}
