using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>Plays the race of "Fenced writes" in docs/guide/registers.md. Each of two holders of a lock adds one to a count.</summary>
public sealed class FencedUpdateSpec
{
    private const string Key = "reports/count";

    // The increment of the next holder. It must call the former holder's write between its first read and its write.
    private delegate Task Increment(SimulatedCluster cluster, RegisterOptions fenced, Func<Task> formerWrite);

    [Fact]
    public Task The_token_alone_loses_the_update_of_the_former_holder() => RaceAsync(expected: 11, async (cluster, fenced, formerWrite) =>
    {
        var count = cluster["b"].Register<int>(Key);
        var read = await count.ReadAsync();
        await formerWrite();
        await count.PutAsync(read!.Value + 1, fenced);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task UpdateAsync_keeps_both_updates() => RaceAsync(expected: 12, (cluster, fenced, formerWrite) =>
        cluster["b"].Register<int>(Key).UpdateAsync(
            old =>
            {
                _ = formerWrite();
                return old + 1;
            },
            fenced));

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_condition_keeps_both_updates() => RaceAsync(expected: 12, async (cluster, fenced, formerWrite) =>
    {
        var count = cluster["b"].Register<int>(Key);
        Assert.Null(await TryAsync());
        Assert.NotNull(await TryAsync());

        async Task<Versioned<int>?> TryAsync()
        {
            var read = await count.ReadAsync();
            await formerWrite();
            return await count.PutAsync(read!.Value + 1, fenced with { Condition = new(read.Version) });
        }
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task CompareAndSet_keeps_both_updates() => RaceAsync(expected: 12, async (cluster, fenced, formerWrite) =>
    {
        var (gateway, holder) = (cluster.System("b").ActorOf(PaxosGateway.Props(cluster["b"])), cluster.CreateTestProbe("b"));
        Assert.IsType<VersionMismatch>(await TryAsync());
        Assert.IsType<PutSuccess>(await TryAsync());

        async Task<GatewayReply> TryAsync()
        {
            holder.Send(gateway, new Get<int>(Key));
            var read = await holder.ExpectMsgAsync<GetSuccess<int>>();
            await formerWrite();
            holder.Send(gateway, new CompareAndSet<int>(read.Key, read.Version, read.Value + 1) { Options = fenced });
            return await holder.ExpectMsgAsync<GatewayReply>();
        }
    });

    private static Task RaceAsync(int expected, Increment increment) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        var count = cluster["b"].Register<int>(Key);
        await count.WriteAsync(10);
        var former = await cluster["a"].Lock("reports").AcquireAsync();
        var read = await cluster["a"].Register<int>(Key).ReadAsync();
        cluster.Pause("a");
        await using var next = await cluster["b"].Lock("reports").AcquireAsync();
        cluster.Resume("a");
        await cluster.AllAppliedAsync();

        // The late write goes through b, so that it stays ahead of b's write even if the increment cannot await it.
        Task<Versioned<int>?>? late = null;
        await increment(
            cluster,
            new RegisterOptions { FencingToken = next.Token },
            () => late ??= count.PutAsync(read!.Value + 1, new() { FencingToken = former.Token }));

        Assert.True(former.Token < next.Token);
        Assert.Equal(11, (await late!)!.Value);
        Assert.Equal(expected, (await count.ReadAsync())!.Value);
    });
}
