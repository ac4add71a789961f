using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>A client's whole life at a real node, frame by frame.</summary>
public sealed class ServerSpec
{
    private static readonly byte[] NoPassword = new byte[16];

    [Fact]
    public async Task A_client_gets_events_before_replies_and_can_come_back_to_its_session()
    {
        var port = FreePorts.Take(1)[0];
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}" };
        var setup = PaxosSetup.Empty.WithZooKeeper(options);
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: setup);

        using var first = await Client.ConnectAsync(cluster, port);
        Assert.NotEqual(0, first.Session.SessionId);
        Assert.Equal(40_000, first.Session.Timeout);

        await first.SendAsync(1, RequestType.Exists, new PathAndWatch("/e", true));
        await first.SendAsync(2, RequestType.Create, new CreateRequest("/e", [1], AccessRules.OpenToAll, 1));
        Assert.Equal((1, ErrorCode.NoNode), await first.ReceiveAsync());
        Assert.Equal((-1, ErrorCode.Ok), await first.ReceiveAsync());
        Assert.Equal((2, ErrorCode.Ok), await first.ReceiveAsync());

        // Somebody who only knows the id neither gets the session nor ends its connection.
        using (var stranger = await Client.ConnectAsync(port, first.Session.SessionId, NoPassword))
        {
            Assert.Equal((0L, 0), (stranger!.Session.SessionId, stranger.Session.Timeout));
            Assert.Equal(NoPassword, stranger.Session.Password);
            Assert.Null(await stranger.ReceiveAsync());
        }
        await first.SendAsync(3, RequestType.Exists, new PathAndWatch("/e", false));
        Assert.Equal((3, ErrorCode.Ok), await first.ReceiveAsync());

        using var second = await Client.ConnectAsync(port, first.Session.SessionId, first.Session.Password!);
        Assert.Equal(first.Session.SessionId, second!.Session.SessionId);
        Assert.Null(await first.ReceiveAsync());
        await second.SendAsync(1, RequestType.Exists, new PathAndWatch("/e", false));
        await second.SendAsync(2, RequestType.CloseSession, null);
        Assert.Equal((1, ErrorCode.Ok), await second.ReceiveAsync());
        Assert.Equal((2, ErrorCode.Ok), await second.ReceiveAsync());
        Assert.Null(await second.ReceiveAsync());

        using var late = await Client.ConnectAsync(port, first.Session.SessionId, first.Session.Password!);
        Assert.Equal(0, late!.Session.SessionId);
    }

    [Theory]
    [InlineData(0, 4, 5)]
    [InlineData(1, 5, 4)]
    public async Task A_client_finds_only_its_own_watches_and_removes_a_lasting_one_without_the_others(int mode, int type, int otherType)
    {
        const int AnyType = 3;
        var port = FreePorts.Take(1)[0];
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}" };
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options));
        using var ann = await Client.ConnectAsync(cluster, port);
        using var bob = await Client.ConnectAsync(cluster, port);
        await ann.SendAsync(1, RequestType.Exists, new PathAndWatch("/", true));
        await ann.ReceiveAsync();

        await ExpectAsync(ann, RequestType.AddWatch, mode, ErrorCode.Ok);
        await ExpectAsync(bob, RequestType.CheckWatches, AnyType, ErrorCode.NoWatcher);
        await ExpectAsync(ann, RequestType.RemoveWatches, otherType, ErrorCode.NoWatcher);
        await ExpectAsync(ann, RequestType.RemoveWatches, type, ErrorCode.Ok);
        await ExpectAsync(ann, RequestType.CheckWatches, type, ErrorCode.NoWatcher);
        await ExpectAsync(ann, RequestType.CheckWatches, AnyType, ErrorCode.Ok);

        static async Task ExpectAsync(Client client, RequestType request, int number, ErrorCode error)
        {
            await client.SendAsync(2, request, new PathAndVersion("/", number));
            Assert.Equal((2, error), await client.ReceiveAsync());
        }
    }

    [Fact]
    public async Task The_last_request_of_a_client_renews_its_session_although_the_connection_ends_at_once()
    {
        var port = FreePorts.Take(1)[0];
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}" };
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options));
        using var client = await Client.ConnectAsync(cluster, port);
        var before = await DueAsync(client);
        // Sessions end at a multiple of half a tick, so an earlier renewal would not change the deadline.
        cluster.Clock.Advance(options.Tick / 2);
        using var other = await Client.ConnectAsync(cluster, port);
        await cluster.UntilAsync(
            async () =>
            {
                await PingAsync(other);
                return await DueAsync(other) > before;
            },
            "a request would renew the first session");

        await PingAsync(client);
        client.Dispose();
        await cluster.UntilAsync(async () => await DueAsync(client) > before, "the first session is renewed");

        Task<long> DueAsync(Client client) => cluster["a"].StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ZooKeeperSetup.Name)
            .QueryAsync((ReplicatedTree tree) => tree.Session(client.Session.SessionId)?.DueMs ?? 0, Consistency.Local);

        static async Task PingAsync(Client client)
        {
            await client.SendAsync(-2, RequestType.Ping, null);
            Assert.Equal((-2, ErrorCode.Ok), await client.ReceiveAsync());
        }
    }
}
