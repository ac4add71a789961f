using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>The only member is wiped, so an unrelated cluster answers at the client's contact.</summary>
public sealed class OtherClusterSpec
{
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    [Fact]
    public Task A_client_ends_what_it_holds_and_touches_nothing_of_the_other_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(1, "paxos.leases = on");
        var app = cluster.StartApp();
        var held = await app.Lock("door", new() { Timeout = Long }).AcquireAsync();
        var session = await app.Registers.OpenSessionAsync(Long);
        for (var i = 0; i < 5; i++)
            await app.Register<string>("lamps/old").WriteAsync("on");
        await using var view = await app.Registers.OpenViewAsync<string>("lamps/");

        await ExchangeAsync(cluster);
        await using var other = await cluster["a"].Lock("door", new() { Timeout = Long }).AcquireAsync();
        Assert.Equal(held.Token, other.Token);
        await cluster["a"].Register<string>("lamps/new").WriteAsync("on");
        await cluster.UntilAsync(() => held.Lost.IsCancellationRequested && session.Ended.IsCancellationRequested, "the app has let go");
        await cluster.UntilAsync(() => view.Current.Items.Keys.SequenceEqual(["lamps/new"]), "the view is reset");
        await held.DisposeAsync();
        Assert.Null(await app.Lock("door").TryAcquireAsync());
        AssertError(cluster, "Its sessions and locks end");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task With_the_setting_a_client_follows_a_recovery_but_refuses_another_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(1);
        var app = cluster.StartApp(more: "paxos.client.refuse-other-clusters = on");
        await app.DecideAsync("color", "blue");
        await cluster.StopAsync("a");
        Directory.Move(cluster.DirectoryOf("a"), cluster.DirectoryOf("a") + "-old");
        await cluster.RecoverAsync(cluster.DirectoryOf("a") + "-old", "a");
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await app.DecideAsync("color", "red"));

        await ExchangeAsync(cluster);
        await Assert.ThrowsAsync<NotAppliedException>(() => app.DecideAsync("color", "red"));
        Assert.Null(await cluster["a"].ReadDecisionAsync("color"));
        AssertError(cluster, "is ignored");
    });

    private static async Task ExchangeAsync(SimulatedCluster cluster)
    {
        await cluster.CrashAsync("a");
        cluster.Wipe("a");
        await cluster.Start("a").ReadyAsync();
    }

    private static void AssertError(SimulatedCluster cluster, string words) =>
        Assert.Contains(cluster.LogOf("app"), line => line is Error && $"{line.Message}".Contains(words, StringComparison.Ordinal));
}
