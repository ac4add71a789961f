using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Serilog;

namespace Paxos.TestKit.AkkaCluster.Tests;

[Trait("Tier", "ci")]
public sealed class ReportSpec
{
    [Fact]
    public async Task The_chart_shows_downings_and_moves()
    {
        var failure = await Assert.ThrowsAsync<SpecFailedException>(() => AppFaultsSpec.RunAsync(nodes: 3, async (app, cluster) =>
        {
            await LoseTheOldestAsync(app, cluster);
            Assert.Fail("On purpose.");
        }));

        Assert.All(
            ["is downed by Akka.Cluster", "takes over the singleton 'report' from a", @"takes over the shard 'shelves/\d' from a"],
            line => Assert.Matches(line, failure.Message));
    }

    [Fact]
    public async Task The_coverage_counts_them_and_the_unknown_calls()
    {
        var (last, unknown) = ("", 0);

        await AppFaultsSpec.RunAsync(nodes: 3, async (app, cluster) => unknown = await LoseTheOldestAsync(app, cluster), it => last = it);

        Assert.NotEqual(0, unknown);
        Assert.Matches($"unknown outcomes: {unknown}, .* downings: 1, singleton moves: 1, shard moves: [1-9].$", last);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Each_line_of_Serilog_appears_once(bool isProvider) => VirtualTime.RunAsync(async () =>
    {
        await using var serilog = new LoggerConfiguration().CreateLogger();
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
            (isProvider ? app.Logging.AddSerilog(serilog).Services : app.Services.AddSerilog(serilog)).AddAkka("shop", _ => { }));
        var logger = cluster.ServicesOf("a").GetRequiredService<ILogger<ReportSpec>>();

        cluster.System("a").Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, Write, cancelable: null);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(["order 1", "order 2"], cluster.LogOf("a").Select(entry => $"{entry.Message}").Where(line => line is ['o', 'r', ..]));

        void Write()
        {
            logger.Log(LogLevel.Warning, eventId: default, "order 1", exception: null, (text, _) => text);
            serilog.ForContext<ReportSpec>().Information("order {Number}", 2);
        }
    });

    // Returns the number of unknown calls.
    private static async Task<int> LoseTheOldestAsync(Warehouse app, SimulatedCluster cluster)
    {
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        for (var shelf = 0; shelf < 10; shelf++)
            await app.StockAsync("b", parcel: -shelf, shelf);
        await cluster.CrashAsync("a");
        var load = await cluster.ExploreAsync(
            FaultKinds.SlowDisk, TimeSpan.FromSeconds(80), (node, parcel) => app.StockAsync(node, parcel, shelf: parcel % 10));
        return load.Unknown.Count;
    }
}
