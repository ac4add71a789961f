using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>The only member is wiped, so an unrelated cluster answers at the client's contact.</summary>
public sealed class OtherClusterSpec
{
    [Fact]
    public Task A_client_loses_its_lock_and_touches_nothing_of_the_other_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(1, "paxos.leases = on");
        var app = cluster.StartApp();
        var held = await app.Lock("door", new() { Timeout = TimeSpan.FromSeconds(10) }).AcquireAsync();
        await app.Register<string>("lamps/old").WriteAsync("on");
        await using var view = await app.Registers.OpenViewAsync<string>("lamps/");

        await ExchangeAsync(cluster);
        await using var other = await cluster["a"].Lock("door").AcquireAsync();
        await cluster["a"].Register<string>("lamps/new").WriteAsync("on");
        await cluster.UntilAsync(() => held.Lost.IsCancellationRequested, "the app has lost its lock");
        await held.DisposeAsync();

        Assert.Equal(["lamps/old"], view.Current.Items.Keys);
        Assert.Null(await cluster["a"].Lock("door").TryAcquireAsync());
        AssertError(cluster, "restart the app");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_client_follows_a_recovery_but_takes_another_cluster_only_after_its_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(1);
        var app = cluster.StartApp();
        await app.DecideAsync("color", "blue");
        await cluster.StopAsync("a");
        Directory.Move(cluster.DirectoryOf("a"), cluster.DirectoryOf("a") + "-old");
        await cluster.RecoverAsync(cluster.DirectoryOf("a") + "-old", "a");
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await app.DecideAsync("color", "red"));

        await ExchangeAsync(cluster);
        await Assert.ThrowsAsync<NotAppliedException>(() => app.DecideAsync("color", "red"));
        Assert.Null(await cluster["a"].ReadDecisionAsync("color"));
        AssertError(cluster, "restart the app");
        await cluster.StopAsync("app");
        Assert.Equal("red", await cluster.StartApp().DecideAsync("color", "red"));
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
