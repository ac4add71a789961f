using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Query;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>The usual reactions of a correct app to an outage of its store do not fail a run.</summary>
[Trait("Tier", "ci")]
public sealed class OutageSpec
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);

    [Fact]
    public Task A_host_that_exits_is_restarted() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => app.Services
            .AddAkka("shop", akka => akka.WithRemoting("10.0.0.1", 4053))
            .AddHostedService<Follower>());
        cluster.AppFaults = AppFaults.StoreOutage;

        await cluster.ExploreAsync(FaultKinds.None, Duration);

        Assert.NotEqual(0, VirtualTime.CountOf(CoveredEvent.Restart));
        Assert.Equal(["a"], cluster.Up);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_error_of_the_app_is_an_outcome_but_an_assertion_fails(bool asserts)
    {
        var failure = await Record.ExceptionAsync(() => AppFaultsSpec.RunAsync(nodes: 1, async (app, cluster) =>
        {
            cluster.AppFaults = AppFaults.StoreOutage;
            var load = await cluster.ExploreAsync(FaultKinds.None, Duration, async (_, _) =>
            {
                if (await Record.ExceptionAsync(() => app.StoredAsync()) is null)
                    return;
                Assert.False(asserts, "On purpose.");
                throw new InvalidDataException("The list is unavailable.");
            });
            Assert.Contains(load.Unknown, call => call.Error is InvalidDataException);
        }));

        Assert.Equal(asserts ? "Seed 1 failed: On purpose." : null, failure?.Message.Split('\n')[0]);
    }

    private sealed class Follower(ActorSystem system) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => system
            .ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier).AllEvents(Offset.NoOffset())
            .RunWith(Sink.Ignore<EventEnvelope>(), system);
    }
}
