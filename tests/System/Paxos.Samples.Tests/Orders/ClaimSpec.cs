using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Samples.Orders;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.Samples.Tests.Orders;

public sealed class ClaimSpec
{
    [Fact]
    [Trait("Tier", "ci")]
    public Task An_order_has_one_worker_through_any_fault() => VirtualTime.RunAsync(seeds: 5, async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddOrders(app.Configuration));
        Dictionary<int, string> winners = [];

        await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(30), async (node, number) =>
        {
            var desk = cluster.ServicesOf(node).GetRequiredService<ActorRegistry>().Get<OrderDesk>();
            var order = number / 3;
            if (await desk.Ask<ClaimResult>(new Claim($"{order}", $"worker-{number}")) is ClaimResult.Won(var worker))
                Assert.Equal(winners.TryAdd(order, worker) ? worker : winners[order], worker);
        });

        Assert.NotEmpty(winners);
    });
}
