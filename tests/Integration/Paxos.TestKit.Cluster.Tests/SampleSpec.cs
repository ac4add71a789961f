using Paxos.TestKit.Clusters;
using Xunit.Abstractions;

namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class SampleSpec(ITestOutputHelper output)
{
    private const int Seeds = 30;

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_fenced_sample_survives_all_faults() =>
        VirtualTime.RunAsync(new VirtualTimeOptions { Output = _ => { } }, () => new SampleRun(isFenced: true).ExploreAsync());

    [Fact]
    [Trait("Tier", "nightly")]
    public Task The_fenced_sample_survives_all_faults_with_fresh_seeds() => VirtualTime.RunAsync(FreshSeeds.Of(Seeds), () =>
    {
        VirtualTime.Require(CoveredEvent.ExpiredLock, CoveredEvent.Restart, CoveredEvent.LeaderChange);
        return new SampleRun(isFenced: true).ExploreAsync();
    });

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task Without_the_token_at_least_one_seed_of_ten_fails()
    {
        var found = 0;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var options = new VirtualTimeOptions { FirstSeed = seed, RepeatsFailedSeed = false, Output = _ => { } };
            var failure = await Record.ExceptionAsync(() => VirtualTime.RunAsync(options, new SampleRun(isFenced: false).ExploreAsync));
            if (failure is not null)
            {
                Assert.Matches($"^Seed {seed} failed: . has written '", failure.Message);
                found++;
            }
        }

        output.WriteLine($"{found} of {Seeds} seeds");
        Assert.InRange(found, Seeds / 10, Seeds);
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(FaultKinds.Crash)]
    [InlineData(FaultKinds.Partition)]
    [InlineData(FaultKinds.Pause)]
    public Task The_singleton_moves_quickly_and_only_the_lost_node_restarts(FaultKinds kind) => VirtualTime.RunAsync(async () =>
    {
        var run = new SampleRun(isFenced: true);
        await run.StartAsync();
        var (cluster, old, since) = (run.Cluster, run.CounterNode!, VirtualTime.Elapsed);
        if (kind == FaultKinds.Partition)
            cluster.Network.Isolate(old);
        else if (kind == FaultKinds.Pause)
            cluster.Pause(old);
        else
            await cluster.CrashAsync(old);

        await cluster.UntilAsync(() => run.CounterNode != old, "the counter moves", within: TimeSpan.FromSeconds(20));

        output.WriteLine($"The counter has moved after {(VirtualTime.Elapsed - since).TotalSeconds:F1} s.");
        cluster.Network.Heal();
        if (kind == FaultKinds.Pause)
            cluster.Resume(old);
        else if (kind == FaultKinds.Crash)
            cluster.Start(old);
        await cluster.ReadyAsync();
        Assert.Equal(1, VirtualTime.CountOf(CoveredEvent.Restart));
    });

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task A_shard_that_is_allocated_twice_works_again_after_its_holder_restarts()
    {
        var restarts = 0;

        await VirtualTime.RunAsync(new VirtualTimeOptions { Seeds = 10 }, async () =>
        {
            // Rebalancing is off, because it would store the correct shard allocations again.
            var run = new SampleRun(isFenced: true, "akka.cluster.sharding.rebalance-interval = 1h");
            await run.StartAsync();
            await RestoreStaleAllocationsAsync(run);

            await run.AllWriteAgainAsync("a");

            restarts += run.RestartsForShards;
        });

        // In some seeds, the gossip comes too late, or each shard is allocated to its former node by chance.
        output.WriteLine($"{restarts} restarts");
        Assert.NotEqual(0, restarts);
    }

    private static async Task RestoreStaleAllocationsAsync(SampleRun run)
    {
        var cluster = run.Cluster;
        await cluster.ReadyAsync();

        // The coordinator runs beside the counter. It cannot store where the first shard runs, and will try again when it resumes.
        var old = run.CounterNode!;
        cluster.Network.Isolate(old);
        await run.ServeAsync(old, 0);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        cluster.Pause(old);
        cluster.Network.Heal();
        await cluster.UntilAsync(() => run.CounterNode != old, "the counter moves");

        // A new process has not quarantined the removed node, so it accepts its gossip.
        foreach (var node in cluster.Names.Where(node => node != old))
        {
            await run.RestartAsync(node);
            await cluster.ReadyAsync(except: old);
        }
        await run.AllWriteAgainAsync(cluster.Names.First(node => node != old));

        // The resumed node gossips its stale shard allocations, and the next coordinator starts from them.
        // The delay covers one retry of its write (5 s) and one round of gossip (2 s).
        var coordinator = run.CounterNode!;
        cluster.Resume(old);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(8));
        await cluster.CrashAsync(old);
        await cluster.CrashAsync(coordinator);
        await run.RestartAsync(coordinator);
        await run.RestartAsync(old);
        await cluster.ReadyAsync();
    }
}

internal static class FreshSeeds
{
    /// <summary>.ci/nightly sets SEED.</summary>
    public static VirtualTimeOptions Of(int count) =>
        new() { FirstSeed = int.TryParse(Environment.GetEnvironmentVariable("SEED"), out var first) ? first : 1, Seeds = count };
}
