using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.Actors;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>Apps whose nodes have roles of Akka.Cluster.</summary>
[Trait("Tier", "ci")]
public sealed class RoleSpec
{
    [Theory]
    [InlineData("clerk", "clerk", true)]
    [InlineData("clerk-eu", "clerk-us", false)]
    public Task Singletons_of_one_name_in_two_roles_get_a_warning(string inEu, string inUs, bool warns) => VirtualTime.RunAsync(async () =>
    {
        List<string> starts = [];
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app =>
        {
            var (role, name) = app.Configuration["Paxos:Node"] is "a" ? ("eu", inEu) : ("us", inUs);
            app.Services.AddAkka("shop", akka => akka
                .WithRemoting("10.0.0.1", 4053)
                .WithPaxos(options => options.DataDirectory = "/var/lib/shop/paxos")
                .WithPaxosSplitBrainProtection()
                .WithClustering(new ClusterOptions { Roles = [role] })
                .WithSingleton<SingletonSpec.Clerk>(name, Props.Create<SingletonSpec.Clerk>(role, starts), new() { Role = role }));
        });

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(warns ? 1 : 2, starts.Count);
        Assert.Equal(warns ? 1 : 0, cluster.Names.SelectMany(cluster.LogOf).Count(entry => $"{entry}".Contains("in different roles")));
    });

    [Fact]
    public Task The_readiness_check_of_a_client_follows_the_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var services = await cluster.StartAppAsync("app", app => app.Services.AddAkka("shop", akka => akka.WithPaxosClient(_ => { })));
        var context = new AkkaHealthCheckContext(services.GetRequiredService<ActorSystem>())
        {
            Registration = new HealthCheckRegistration("paxos.ready", _ => null!, HealthStatus.Unhealthy, tags: null),
        };
        await PaxosClient.For(context.ActorSystem).ReadyAsync();
        Assert.Equal(HealthStatus.Healthy, (await new PaxosReadinessCheck().CheckHealthAsync(context)).Status);

        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(HealthStatus.Unhealthy, (await new PaxosReadinessCheck().CheckHealthAsync(context)).Status);
    });
}
