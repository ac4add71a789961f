using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class HostedClusterSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public Task A_hosted_service_pauses_dies_restarts_and_stops_with_its_process() => VirtualTime.RunAsync(async () =>
    {
        var (ticks, ends) = (0, 0);
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => AddApp(app, TickAsync));
        var first = cluster.ServicesOf("a");
        Assert.Same(cluster.ClockOf("a"), first.GetRequiredService<TimeProvider>());
        Assert.True(await TicksAsync());
        cluster.Pause("a");
        Assert.False(await TicksAsync());
        await cluster.CrashAsync("a");
        Assert.Equal((false, 0), (await TicksAsync(), ends));

        cluster.Start("a");
        await cluster.ReadyAsync();
        Assert.NotSame(first, cluster.ServicesOf("a"));
        Assert.True(await TicksAsync());
        await cluster.StopAsync("a");
        Assert.Equal(1, ends);

        async Task TickAsync(CancellationToken stopping)
        {
            for (; !stopping.IsCancellationRequested; ticks++)
            {
                await Task.Yield();
                await Task.Delay(100, CancellationToken.None);
            }
            ends++;
        }

        async Task<bool> TicksAsync()
        {
            var before = ticks;
            await Task.Delay(Second);
            return ticks > before;
        }
    });

    [Fact]
    public Task A_hosted_client_calls_the_hosted_members() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 2, app => AddApp(app, _ => Task.CompletedTask));
        var shop = await cluster.StartAppAsync("shop", app => app.Services.AddPaxos().AddAkka(
            "shop", akka => akka.WithPaxosClient(options => options.Contacts = ["10.0.0.1:4053"])));
        await shop.GetRequiredService<IPaxos>().DecideAsync("color", "blue");
        Assert.Equal("blue", await cluster.ServicesOf("b").GetRequiredService<IPaxos>().ReadDecisionAsync("color"));
    });

    [Fact]
    public async Task A_service_that_throws_fails_the_run_and_the_report_has_the_random_faults()
    {
        var unshrunk = new VirtualTimeOptions { MaxShrinkRuns = 0 };
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(unshrunk, async () =>
        {
            await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => AddApp(app, async stopping =>
            {
                await Task.Delay(8 * Second, stopping);
                throw new FormatException("Oops");
            }));
            await cluster.ExploreAsync(FaultKinds.SlowDisk, 20 * Second);
        }));
        Assert.Matches("(?s)a has exited. FormatException: Oops.*PAXOS_SEED=.*The random faults:.* s: SlowDisk of a for ", failed.Message);
    }

    // The members are those of production.
    private static void AddApp(IHostApplicationBuilder app, Func<CancellationToken, Task> work) => app.Services
        .AddPaxos()
        .AddAkka("orders", akka => akka.WithPaxos(options =>
        {
            options.Node = "db1";
            options.Members = new Dictionary<string, string> { ["db1"] = "10.0.0.1:4053", ["db2"] = "10.0.0.2:4053" };
            options.DataDirectory = "/var/lib/orders";
        }))
        .AddHostedService(_ => new Worker(work));

    private sealed class Worker(Func<CancellationToken, Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(stoppingToken);
    }
}
