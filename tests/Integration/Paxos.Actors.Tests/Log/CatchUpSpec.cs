using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class CatchUpSpec
{
    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_node_is_not_ready_while_its_snapshot_travels_and_the_log_after_that_snapshot_stays(string protocol) =>
        VirtualTime.RunAsync(async () =>
    {
        const string Settings = "paxos.log { snapshot-every-slots = 10, retain-slots = 2, retry-max = 30s }";
        await using var cluster = await Simulated.StartAsync($"{protocol}\n{Settings}");
        var leader = await cluster.LeaderAsync();
        var slow = cluster.Others(leader)[0];
        await cluster.CrashAsync(slow);
        await WriteAsync(40);
        var travelling = cluster.Network.Hold<SnapshotChunk>(from: leader, to: slow);
        cluster.Start(slow);
        await travelling.FiredAsync();
        var served = cluster[leader].Status.Groups[0].Applied;
        await Eventually.HoldsAsync(() => cluster[slow].Status.Groups[0].Leader is not null, () => "no leader is known");
        Assert.False(cluster[slow].Status.IsReady);
        Assert.Contains("catching up", cluster[slow].Status.Missing, StringComparison.Ordinal);

        await WriteAsync(60);
        Assert.InRange(cluster[leader].Status.Groups[0].Trimmed, 1UL, served);
        travelling.Stop();
        cluster.Network.Release(travelling);
        await cluster[slow].ReadyAsync();
        Assert.Equal(59, (await cluster[slow].Register<int>("n").ReadAsync())!.Value);

        async Task WriteAsync(int count)
        {
            for (var i = 0; i < count; i++)
                await cluster[leader].Register<int>("n").WriteAsync(i);
        }
    });
}
