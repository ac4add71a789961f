using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class SimulatedClusterSpec
{
    [Theory]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.journal")]
    public Task What_was_acknowledged_survives_a_power_loss_of_all_nodes(string journal) => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(settings: $"paxos.journal-plugin = \"{journal}\"\npaxos.log.snapshot-every-slots = 10");
        for (var i = 1; i <= 25; i++)
            await cluster["a"].Register<int>("n").WriteAsync(i);

        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync();

        Assert.Equal(25, (await cluster["b"].Register<int>("n").ReadAsync())!.Value);
    });

    [Fact]
    public Task An_app_follows_the_leader_and_loses_its_lock_if_it_is_cut_off() => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var app = cluster.StartApp();
        var held = await app.Lock("job").AcquireAsync();

        await cluster.CrashAsync(await cluster.LeaderAsync());
        await app.Registers.WriteAsync("color", "blue"u8.ToArray(), idempotencyKey: "paint");
        await VirtualTime.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.True(held.IsHeld);

        cluster.Network.Isolate("app");
        var next = await cluster[cluster.Up[0]].Lock("job").AcquireAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(next.Token > held.Token);
    });
}
