using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.DependencyInjection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>
/// Akka.Cluster removes node c, and all other nodes restart before c shuts down. They then join c, so Akka.Cluster never shuts it down.
/// </summary>
[Trait("Tier", "ci")]
public sealed class QuarantineSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_app_that_ignores_the_quarantine_votes_when_it_has_ended(bool isByRole) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBankAsync(isByRole, exitsOnQuarantine: false);

        var quarantined = await QuarantineAndRestartOthersAsync(cluster);
        Assert.Equal(HealthStatus.Unhealthy, await LivenessOfAsync(quarantined));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(HealthStatus.Healthy, await LivenessOfAsync(quarantined));
        Assert.Same(quarantined, cluster.System("c"));
        Assert.Equal(3, Cluster.Get(cluster.System("a")).State.Members.Count(member => member.Status == MemberStatus.Up));
        Assert.Empty(cluster["c"].Status.Notices);
        await cluster.CrashAsync("b");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_app_that_exits_on_quarantine_gets_its_voter_back(bool isByRole) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartBankAsync(isByRole, exitsOnQuarantine: true);

        var quarantined = await QuarantineAndRestartOthersAsync(cluster);
        await cluster.ReadyAsync();

        Assert.NotSame(quarantined, cluster.System("c"));
        // Without b, a quorum needs c.
        await cluster.CrashAsync("b");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));
    });

    [Fact]
    public Task The_sample_exits_on_quarantine() => VirtualTime.RunAsync(async () =>
    {
        var run = new SampleRun(isFenced: true);
        await run.StartAsync();
        await run.Cluster.ReadyAsync();
        // If node d kept running, a and b could rejoin through d instead of c.
        await run.Cluster.StopAsync("d");

        var quarantined = await QuarantineAndRestartOthersAsync(run.Cluster);
        await run.Cluster.ReadyAsync();

        Assert.NotSame(quarantined, run.Cluster.System("c"));
        await run.AllWriteAgainAsync("c");
    });

    private static Task<SimulatedCluster> StartBankAsync(bool isByRole, bool exitsOnQuarantine) => HostedCluster.StartAsync(
        nodes: 3,
        app => app.Services.AddBank(RememberEntitiesStore.Eventsourced, _ => { }, isByRole, exitsOnQuarantine).AddHealthChecks());

    private static async Task<HealthStatus> LivenessOfAsync(ActorSystem system)
    {
        var checks = DependencyResolver.For(system).Resolver.GetService<HealthCheckService>();
        return (await checks.CheckHealthAsync(check => check.Tags.Contains("liveness"))).Status;
    }

    /// <summary>Returns the quarantined actor system of node c.</summary>
    private static async Task<ActorSystem> QuarantineAndRestartOthersAsync(SimulatedCluster cluster)
    {
        string[] others = ["a", "b"];
        var (system, quarantine) = (cluster.System("c"), cluster["c"].WhenQuarantined);
        cluster.Pause("c");
        await cluster.UntilAsync(() => others.All(node => Cluster.Get(cluster.System(node)).State.Members.Count == 2), "c is removed");
        cluster.Resume("c");
        await cluster.UntilAsync(() => quarantine.IsCompleted, "c notices its quarantine");

        await Task.WhenAll(others.Select(cluster.CrashAsync));
        foreach (var node in others)
            cluster.Start(node);
        return system;
    }
}
