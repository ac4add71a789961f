using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.PlantedBugs;

/// <summary>Each node counts the orders in a register. With the bug, it stores its position after the count, in a second write.</summary>
[Trait("Tier", "nightly")]
public sealed class ProjectionBugTests(ITestOutputHelper output)
{
    private const int Seeds = 40;

    [Theory]
    [InlineData(FaultKinds.All)]
    [InlineData(FaultKinds.Crash | FaultKinds.PowerLoss)]
    public async Task At_least_one_seed_of_ten_finds_a_position_that_is_stored_too_late(FaultKinds kinds)
    {
        var found = 0;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var options = new VirtualTimeOptions { FirstSeed = seed, RepeatsFailedSeed = false, MaxShrinkRuns = 0, Output = _ => { } };
            if (await Record.ExceptionAsync(() => VirtualTime.RunAsync(options, () => RunAsync(kinds))) is { } failure)
            {
                Assert.Contains("was counted twice", failure.Message.Split('\n')[0], StringComparison.Ordinal);
                found++;
            }
        }

        output.WriteLine($"{kinds}: {found} of {Seeds} seeds");
        Assert.InRange(found, Seeds / 10, Seeds);
    }

    private static async Task RunAsync(FaultKinds kinds)
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddPaxos()
            .AddAkka("shop", akka => akka.WithPaxos(new PaxosOptions()))
            .AddHostedService(services => new Projection(services.GetRequiredService<IPaxos>(), app.Configuration["Paxos:Node"]!)));

        await cluster.ExploreAsync(
            kinds, TimeSpan.FromSeconds(15), (node, number) => cluster[node].Register<int>($"orders/{number}").WriteAsync(number));

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        foreach (var node in cluster.Names)
        {
            var counted = (await cluster["a"].Register<int[]>($"counted/{node}").ReadAsync())?.Value ?? [];
            Assert.True(counted.Distinct().Count() == counted.Length, "An order was counted twice.");
        }
    }

    private sealed class Projection(IPaxos paxos, string node) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var (counted, position) = (paxos.Register<int[]>($"counted/{node}"), paxos.Register<WatchPosition>($"position/{node}"));
            WatchPosition? after = null;
            await RepeatAsync(async () => after = (await position.ReadAsync(stoppingToken))?.Value);
            var batches = paxos.Registers.WatchBatchesAsync<int>("orders/", isPrefix: true, after, ct: stoppingToken);
            await foreach (var batch in batches)
            {
                int[] orders = [.. batch.Changes.Select(change => change.Value!.Value)];
                var once = new RegisterOptions { IdempotencyKey = $"{node}/{VirtualTime.Elapsed.Ticks}/{batch.Revision}" };
                await RepeatAsync(() => counted.UpdateAsync(old => batch.IsReset ? orders : [.. old ?? [], .. orders], once));
                await RepeatAsync(() => position.WriteAsync(batch.Position));
            }

            async Task RepeatAsync(Func<Task> call)
            {
                while (await Record.ExceptionAsync(call) is NotAppliedException or OutcomeUnknownException)
                    await Task.Delay(100, stoppingToken);
            }
        }
    }
}
