using Paxos.Actors;
using Paxos.Actors.Offline;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class RecoverySpec
{
    [Fact]
    public async Task A_client_that_is_ahead_of_the_cluster_is_told_only_that_an_unknown_session_has_expired()
    {
        const long Ahead = 1L << 50;
        var port = FreePorts.Take(1)[0];
        var setup = PaxosSetup.Empty.WithZooKeeper(new ZooKeeperOptions { Address = $"127.0.0.1:{port}" });
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: setup);
        using var known = await Client.ConnectAsync(cluster, port);

        Assert.Null(await Client.ConnectAsync(port, known.Session.SessionId, known.Session.Password!, Ahead));
        Assert.Null(await Client.ConnectAsync(port, 0, new byte[16], Ahead));
        // A cluster that has lost its data may reuse the id of an old session for a new one.
        foreach (var lost in (long[])[known.Session.SessionId, 17])
        {
            using var told = await Client.ConnectAsync(port, lost, new byte[16], Ahead);
            Assert.Equal((0, 0), (told!.Session.SessionId, told.Session.Timeout));
        }
    }

    [Fact]
    public async Task A_cluster_that_began_with_the_data_of_a_lost_one_has_its_znodes_and_later_zxids_but_no_sessions()
    {
        var port = FreePorts.Take(1)[0];
        var setup = PaxosSetup.Empty.WithZooKeeper(new ZooKeeperOptions { Address = $"127.0.0.1:{port}" });
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: setup);
        using var client = await Client.ConnectAsync(cluster, port);
        foreach (var (xid, path) in ((int, string)[])[(1, "/a"), (2, "/a/b"), (3, "/c")])
        {
            await client.SendAsync(xid, RequestType.Create, new CreateRequest(path, [(byte)xid], AccessRules.OpenToAll, path == "/c" ? 1 : 0));
            Assert.Equal((xid, ErrorCode.Ok), await client.ReceiveAsync());
        }
        var (znodes, root, zxid) = await ReadAsync();
        // After a crash inside a test, the old server would still hold the port.
        await cluster.StopAsync("a");

        var recovered = $"{cluster.DirectoryOf("a")}-new";
        await ClusterRecovery.RunAsync(cluster.DirectoryOf("a"), recovered, options: new() { Replace = true });
        Directory.Delete(cluster.DirectoryOf("a"), recursive: true);
        Directory.Move(recovered, cluster.DirectoryOf("a"));
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();

        using var back = await Client.ConnectAsync(cluster, port);
        var (after, rootAfter, later) = await ReadAsync();
        Assert.Equal(znodes.Where(node => !node.StartsWith("/c ", StringComparison.Ordinal)), after);
        // The root has lost its ephemeral child.
        Assert.Equal(root with { Cversion = root.Cversion + 1, NumChildren = root.NumChildren - 1, Pzxid = rootAfter.Pzxid }, rootAfter);
        Assert.InRange(rootAfter.Pzxid, zxid + 1, later);
        Assert.True(later > zxid + (1L << 40), $"{zxid:x} {later:x}");
        using var old = await Client.ConnectAsync(port, client.Session.SessionId, client.Session.Password!);
        Assert.Equal(0, old?.Session.SessionId);
        await back.SendAsync(1, RequestType.Create, new CreateRequest("/c", [], AccessRules.OpenToAll, 1));
        Assert.Equal((1, ErrorCode.ConnectionLoss), await back.ReceiveAsync());

        Task<(List<string> Znodes, Stat Root, long Zxid)> ReadAsync() => cluster["a"].StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ZooKeeperSetup.Name)
            .QueryAsync(
                (ReplicatedTree tree) => (
                    tree.Tree.Freeze().Where(node => node.Path.Length is > 1 and < 5)
                        .Select(node => $"{node.Path} {tree.Tree.StatOf(node)} {Convert.ToHexString(node.Data ?? [])}").Order().ToList(),
                    tree.Tree.StatOf(tree.Tree.Freeze().Single(node => node.Path.Length <= 1)),
                    tree.Zxid),
                Consistency.Linearizable);
    }
}
