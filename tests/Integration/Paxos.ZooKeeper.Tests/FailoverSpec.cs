using Paxos.Actors;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class FailoverSpec
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_new_leader_does_not_renew_the_session_of_a_dead_client()
    {
        var port = FreePorts.Take(1)[0];
        // The session lasts much longer than the spec, also on a slow machine.
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}", MinSessionTimeout = Hour, MaxSessionTimeout = Hour };
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options));
        using var dead = await Client.ConnectAsync(cluster, port);
        dead.Dispose();
        cluster.Clock.Advance(Hour / 2);
        using var witness = await Client.ConnectAsync(cluster, port);

        await cluster.StopAsync("a");
        cluster.Start("a");
        using var later = await Client.ConnectAsync(cluster, port);

        Assert.InRange(await DueAsync(dead), 1, await DueAsync(later) - (long)(Hour / 4).TotalMilliseconds);

        Task<long> DueAsync(Client client) => cluster["a"].StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ZooKeeperSetup.Name)
            .QueryAsync((ReplicatedTree tree) => tree.Session(client.Session.SessionId)?.DueMs ?? 0);
    }
}
