using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Coordination;
using Paxos.Coordination.Messaging;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Clusters;

[Trait("Tier", "ci")]
public sealed class GracefulStopSpec
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task A_stop_releases_what_the_actors_hold_and_hands_over(bool isHosted, bool isClient) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await (isHosted ? HostedCluster.StartAsync(nodes: 3, AddNode) : SimulatedCluster.StartAsync());
        var name = isClient ? "app" : await cluster.LeaderAsync();
        if (isClient && isHosted)
            await cluster.StartAppAsync(name, AddClient);
        else if (isClient)
            cluster.StartApp(name);
        var (system, other) = (cluster.System(name), cluster[cluster.Names.First(node => node != name)]);
        Hold(system, isClient ? PaxosClient.For(system) : cluster[name]);
        await cluster.UntilAsync(async () => await HeldAsync(other) == 2, "the actor holds its lock and its key");
        var began = VirtualTime.Elapsed;

        await cluster.StopAsync(name);

        Assert.Contains(other.Status.Groups[0].Leader?.ToString(), cluster.Up);
        Assert.Equal(0, await HeldAsync(other));
        // An expiry would take longer.
        Assert.InRange(VirtualTime.Elapsed - began, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    });

    [Fact]
    public async Task A_stop_in_real_time_releases_what_the_actors_hold()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: "akka.coordinated-shutdown.phases.paxos-releases.timeout = 60s");
        Hold(cluster.System("a"), cluster["a"]);
        await cluster.UntilAsync(async () => await HeldAsync(cluster["b"]) == 2, "the actor holds its lock and its key");

        await cluster.StopAsync("a");

        Assert.Equal(0, await HeldAsync(cluster["b"]));
    }

    private static void Hold(ActorSystem system, IPaxos paxos)
    {
        var (gateway, holder) = (system.ActorOf(CoordinationGateway.Props(paxos)), system.ActorOf(Props.Create(() => new Holder())));
        gateway.Tell(new AcquireLock("job", holder), holder);
        gateway.Tell(new PutEphemeral<int>("worker", 1, holder), holder);
    }

    private static async Task<int> HeldAsync(PaxosExtension paxos) =>
        (await paxos.ListLocksAsync()).Items.Count + (await paxos.Registers.RangeAsync("worker")).Items.Count;

    private static void AddNode(IHostApplicationBuilder app) => app.Services.AddPaxos().AddAkka("shop", akka => akka.WithPaxos(options =>
    {
        options.Node = "db1";
        options.Members = new Dictionary<string, string> { ["db1"] = "127.0.0.1:4053" };
        options.DataDirectory = "data";
    }));

    private static void AddClient(IHostApplicationBuilder app) =>
        app.Services.AddAkka("app", akka => akka.WithPaxosClient(options => options.Contacts = ["127.0.0.1:4053"]));

    private sealed class Holder : UntypedActor
    {
        protected override void OnReceive(object message)
        {
        }
    }
}
