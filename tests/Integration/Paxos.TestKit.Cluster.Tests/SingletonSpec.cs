using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class SingletonSpec
{
    [Fact]
    public Task The_singleton_moves_away_from_a_node_that_is_cut_off() => VirtualTime.RunAsync(async () =>
    {
        List<string> starts = [];
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddAkka("shop", akka => akka
            .WithRemoting("10.0.0.1", 4053)
            .WithPaxos(options => options.DataDirectory = "/var/lib/shop/paxos")
            .WithPaxosSplitBrainProtection()
            .WithClustering()
            .WithSingleton<Clerk>("clerk", Props.Create<Clerk>(app.Configuration["Paxos:Node"], starts))));
        await cluster.UntilAsync(() => starts.Count == 1, "the singleton runs");

        cluster.Network.Isolate(starts[0]);

        await cluster.UntilAsync(() => starts.Count == 2, "the singleton moves");
        cluster.Network.Heal();
        await cluster.ReadyAsync();    // The lost node has restarted, and is up again.
        Assert.NotEqual(starts[0], starts[1]);
    });

    public sealed class Clerk : ReceiveActor
    {
        public Clerk(string node, List<string> starts) => starts.Add(node);
    }
}
