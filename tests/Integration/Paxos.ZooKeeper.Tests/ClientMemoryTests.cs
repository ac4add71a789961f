using System.Net;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Platforms;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class ClientMemoryTests
{
    private const int MaxBytes = 1_000_000;
    private const int NodeBytes = 100_000;

    private readonly LocalTree local = new();

    // Reads need neither the log nor the other nodes.
    private readonly ZooKeeperServer server = new(
        null!,
        new Ensemble(() => throw new NotSupportedException()),
        new ZooKeeperOptions { MaxBufferedBytes = MaxBytes, MaxWatchBytes = MaxBytes },
        new IPEndPoint(IPAddress.Loopback, 2181),
        new ServerLog(NoLogger.Instance),
        new Platform { Time = new VirtualTime(() => 0, (_, _) => { }) });

    public ClientMemoryTests()
    {
        var tree = new LoggedTree();
        tree.Send(tree.Open(), RequestType.Create, new CreateRequest("/large", new byte[NodeBytes], AccessRules.OpenToAll, 0));
        tree.Replica.Serve(local);
    }

    private static ClientRequest ReadLarge => Request(RequestType.GetData, new PathAndWatch("/large", false));

    [Fact]
    public void A_client_that_reads_no_replies_waits_and_is_served_when_it_reads()
    {
        var (connection, link) = Connect();
        connection.Receive([.. Enumerable.Repeat(ReadLarge, 20)]);
        Assert.Equal(15, connection.Waiting);
        var room = connection.HasRoom;
        Assert.False(room.IsCompleted);

        var (other, otherLink) = Connect();
        other.Receive([ReadLarge]);
        Assert.Equal([ErrorCode.Ok], otherLink.Read());

        Assert.Equal(Enumerable.Repeat(ErrorCode.Ok, 20), link.Read());
        Assert.True(room.IsCompleted);
        Assert.Equal(0, server.Memory.Buffers.Bytes);
    }

    [Fact]
    public void At_twice_the_limit_connections_with_large_replies_are_closed_and_others_are_served()
    {
        var clients = Enumerable.Range(0, 30).Select(_ => Connect()).ToList();
        foreach (var (connection, _) in clients)
            connection.Receive([ReadLarge]);
        Assert.Equal(11, clients.Count(client => client.Link.IsClosed));
        Assert.InRange(server.Memory.Buffers.Bytes, MaxBytes, 2 * MaxBytes);

        var (small, link) = Connect();
        small.Receive([Request(RequestType.Exists, new PathAndWatch("/large", false))]);
        Assert.Equal([ErrorCode.Ok], link.Read());

        foreach (var (connection, _) in clients)
            connection.Close();
        Assert.Equal(0, server.Memory.Buffers.Bytes);
    }

    [Fact]
    public void The_reply_to_a_multiRead_is_not_larger_than_the_limit()
    {
        var (connection, link) = Connect();
        IRecord[] part = [new MultiHeader((int)RequestType.GetData, false, -1), new PathAndWatch("/large", false)];
        IRecord[] records = [.. Enumerable.Repeat(part, 11).SelectMany(each => each), new MultiHeader(-1, true, -1)];
        connection.Receive([Request(RequestType.MultiRead, records)]);
        Assert.Equal([ErrorCode.MarshallingError], link.Read());
    }

    [Fact]
    public void Watches_with_long_paths_are_refused_until_one_is_used_up()
    {
        var (connection, link) = Connect();
        var paths = Enumerable.Range(0, 4).Select(i => $"/{i}{new string('p', 100_000)}").ToList();
        foreach (var path in paths)
            connection.Receive([Request(RequestType.Exists, new PathAndWatch(path, true))]);
        Assert.Equal([ErrorCode.NoNode, ErrorCode.NoNode, ErrorCode.NoNode, ErrorCode.Throttled], link.Read());

        local.Watches.Publish(new TreeEvent(TreeEventType.Created, paths[0], AccessRules.OpenToAll));
        connection.Receive([Request(RequestType.Exists, new PathAndWatch(paths[3], true))]);
        // The event, and then the reply.
        Assert.Equal([ErrorCode.Ok, ErrorCode.NoNode], link.Read());

        connection.Close();
        Assert.Equal(0, server.Memory.WatchBytes.Bytes);
    }

    [Fact]
    public async Task A_request_is_not_read_to_its_end_if_there_is_no_memory_for_it()
    {
        var frame = new RecordWriter();
        frame.Write(new byte[500_000]);
        using var stream = new MemoryStream(frame.Written.ToArray());
        server.Memory.Buffers.NewPart().Set(2 * MaxBytes);
        var input = server.Memory.Buffers.NewPart();
        var reader = new FrameReader(stream, MaxBytes, bytes => server.Memory.TryHold(input, bytes, server.Address!));
        await Assert.ThrowsAsync<IOException>(reader.ReadAsync);
        Assert.Equal(ClientMemory.SmallBytes, stream.Position);
    }

    [Fact]
    public async Task A_server_applies_the_limits_to_its_clients()
    {
        var port = FreePorts.Take(1)[0];
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}", MaxBufferedBytes = 1000, MaxWatchBytes = 1 };
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options));
        using var client = await Client.ConnectAsync(cluster, port);

        await client.SendAsync(1, RequestType.Create, new CreateRequest("/n", new byte[10_000], AccessRules.OpenToAll, 0));
        await client.SendAsync(2, RequestType.Exists, new PathAndWatch("/n", true));
        await client.SendAsync(3, RequestType.Exists, new PathAndWatch("/other", true));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal((2, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal((3, ErrorCode.Throttled), await client.ReceiveAsync());

        await client.SendAsync(4, RequestType.SetData, new SetDataRequest("/n", new byte[ClientMemory.SmallBytes], -1));
        Assert.Null(await client.ReceiveAsync());
    }

    private static ClientRequest Request(RequestType type, params IRecord[] records)
    {
        var body = new RecordWriter();
        foreach (var record in records)
            record.Write(body);
        return new ClientRequest(1, type, body.Written.ToArray(), ArrivedAtMs: 0);
    }

    private (Connection Connection, HeldLink Link) Connect()
    {
        var link = new HeldLink();
        var connection = new Connection(server, local, link, new SessionResult(1, 1, 10_000, [], 0), isReadOnly: false)
        {
            Buffers = server.Memory.Buffers.NewPart(),
            WatchBytes = server.Memory.WatchBytes.NewPart(),
        };
        return (connection, link);
    }

    /// <summary>Sends nothing until the test reads.</summary>
    private sealed class HeldLink : IClientLink
    {
        private readonly Queue<Func<Task>> started = new();
        private readonly List<ErrorCode> errors = [];

        public IPEndPoint Address { get; } = new(IPAddress.Loopback, 40000);

        public bool IsClosed { get; private set; }

        /// <summary>Returns the error of each frame since the last call.</summary>
        public List<ErrorCode> Read()
        {
            errors.Clear();
            while (started.TryDequeue(out var next))
                Assert.True(next().IsCompletedSuccessfully);
            return [.. errors];
        }

        public Task<bool> ReadAllAsync(List<ClientRequest> requests) => Task.FromResult(false);

        public Task SendAsync(ReadOnlyMemory<byte> frames)
        {
            while (!frames.IsEmpty)
            {
                var reader = new RecordReader(frames.Span);
                var length = reader.Int();
                errors.Add((ErrorCode)ReplyHeader.Read(ref reader).Error);
                frames = frames[(sizeof(int) + length)..];
            }
            return Task.CompletedTask;
        }

        public void Start(Func<Task> work) => started.Enqueue(work);

        public void Close() => IsClosed = true;
    }
}
