using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Samples.Orders;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.Samples.Tests.Orders;

public sealed class ClaimSpec
{
    [Fact]
    public Task An_order_keeps_its_worker_through_any_fault() => VirtualTime.RunAsync(seeds: 20, async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddOrders(app.Configuration));
        await Claim("a", "ann").ExpectMsgAsync(new ClaimResult.Won("ann"));

        await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(5));

        await Claim("b", "bob").ExpectMsgAsync(new ClaimResult.Won("ann"));

        SimulatedProbe Claim(string node, string worker)
        {
            var probe = cluster.CreateTestProbe(node);
            probe.Send(cluster.ServicesOf(node).GetRequiredService<ActorRegistry>().Get<OrderDesk>(), new Claim("17", worker));
            return probe;
        }
    });
}
