using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Samples.Orders;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.Samples.Tests.Orders;

/// <summary>A service that throws ends its host, and that fails the run.</summary>
public sealed class BadValueSpec
{
    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("""{"Number":"six"}""")]
    [InlineData("null")]
    public Task The_desk_and_the_dispatcher_outlast_unreadable_values_and_an_outage(string truck) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddOrders(app.Configuration));
        var settings = cluster["a"].Register<string>(ShopSettings.Key);
        var desk = cluster.ServicesOf("a").GetRequiredService<ActorRegistry>().Get<OrderDesk>();
        await settings.WriteAsync("""{ "isOpen": false }""");
        await settings.WriteAsync("""{ "IsOpen": "yes" }""");
        await cluster["a"].Register<string>(Truck.Key).WriteAsync(truck);
        await cluster.UntilAsync(() => HasLogged("register 'settings'") && HasLogged("register 'truck'"), "both warn");
        Assert.IsType<ClaimResult.Closed>(await ClaimAsync());

        await cluster.CrashAsync("b");
        await cluster.CrashAsync("c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(40));
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();

        await settings.WriteAsync("""{ "IsOpen": true }""");
        var last = cluster["a"].Register<Truck>(Truck.Key);
        await last.WriteAsync(new Truck(100, "operator"));
        await cluster.UntilAsync(async () => await ClaimAsync() is ClaimResult.Won, "the shop is open");
        await cluster.UntilAsync(async () => (await last.ReadAsync())!.Value.Number > 100, "trucks leave", TimeSpan.FromSeconds(40));

        Task<ClaimResult> ClaimAsync() => desk.Ask<ClaimResult>(new Claim("1", "ann"));

        bool HasLogged(string text) =>
            cluster.Names.SelectMany(cluster.LogOf).Any(line => $"{line.Message} {line.Cause}".Contains(text, StringComparison.Ordinal));
    });
}
