using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Fuzzing;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>Sends wrong bytes to a real cluster.</summary>
[Trait("Tier", "ci")]
public sealed class ServerFuzzSpec
{
    private const int Connections = 2000;
    private const int AtOnce = 16;
    private const long MaxGrowth = 256 * 1024 * 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly string[] Words = ["conf", "cons", "dump", "envi", "mntr", "ruok", "srvr", "stat", "wchc", "wchp", "abcd"];

    private readonly int[] ports = FreePorts.Take(3);

    [Fact]
    public async Task Nothing_that_clients_send_stops_a_node_or_its_next_start()
    {
        var setup = PaxosSetup.Empty
            .WithMachine(ZooKeeperSetup.Name, () => new ReplicatedTree(new TreeSettings()))
            .WithListener(async (paxos, ct) => await ClientListener.StartAsync(paxos, new ZooKeeperOptions
            {
                Address = $"127.0.0.1:{PortOf(paxos.Settings.Node.ToString())}",
                MaxConnectionsPerAddress = 0,
                Words = ["*"],
                EnforcesQuota = true,
                AllowsReconfig = true,
                SaslUsers = ["ann:secret"],
            }, ct));
        await using var cluster = await PaxosCluster.StartAsync(nodes: 3, setup: setup);
        foreach (var port in ports)
            (await Client.ConnectAsync(cluster, port)).Dispose();
        var errors = cluster.Names.Select(node => Inbox.Create(cluster.System(node))).ToList();
        foreach (var (node, inbox) in cluster.Names.Zip(errors))
            cluster.System(node).EventStream.Subscribe(inbox.Receiver, typeof(Error));
        var before = GC.GetTotalMemory(forceFullCollection: true);

        var answered = 0;
        await Parallel.ForAsync(0, Fuzz.Rounds(Connections), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (seed, _) =>
        {
            if (await TalkAsync(new Mutator(seed)))
                Interlocked.Increment(ref answered);
        });

        Assert.InRange(answered, Connections / 10, Fuzz.Rounds(Connections) - 1);
        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, MaxGrowth);
        await CheckAsync(cluster, "/after");
        foreach (var (node, inbox) in cluster.Names.Zip(errors))
        {
            cluster.System(node).EventStream.Publish(new Error(null, "spec", typeof(ServerFuzzSpec), "end"));
            Assert.Equal("end", ((Error)inbox.Receive()).Message);
        }

        foreach (var node in cluster.Names)
        {
            await cluster.StopAsync(node);
            cluster.Start(node);
            await cluster.ReadyAsync();
        }
        await CheckAsync(cluster, "/restarted");
    }

    private int PortOf(string node) => ports[node[0] - 'a'];

    // All nodes serve clients, and have the same state.
    private async Task CheckAsync(PaxosCluster cluster, string path)
    {
        foreach (var (i, port) in ports.Index())
        {
            using var client = await Client.ConnectAsync(cluster, port);
            await client.SendAsync(1, RequestType.Create, new CreateRequest($"{path}-{i}", [], AccessRules.OpenToAll, 0));
            Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
        }
        await cluster.AllAppliedAsync();
        Assert.All(cluster.Names, node => Assert.All(cluster[node].Status.Groups, group => Assert.Null(group.Reason)));
    }

    // Returns true if the server has answered.
    private async Task<bool> TalkAsync(Mutator mutator)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, mutator.Pick(ports));
        var stream = socket.GetStream();
        var (sent, endsItself) = Draw(mutator);
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            await stream.WriteAsync(sent, patience.Token);
            // Some clients leave without reading.
            if (mutator.Below(10) == 0)
                return false;
            if (!endsItself)
                socket.Client.Shutdown(SocketShutdown.Send);
            var answer = new MemoryStream();
            await stream.CopyToAsync(answer, patience.Token);
            return answer.Length > 0;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // The server has closed the connection.
            return false;
        }
    }

    /// <returns>The bytes, and whether the server must close the connection after its last answer.</returns>
    private static (byte[] Bytes, bool EndsItself) Draw(Mutator mutator)
    {
        if (mutator.Below(20) == 0)
            return (Encoding.ASCII.GetBytes(mutator.Pick(Words)), true);
        var hello = new RecordWriter();
        new ConnectRequest(0, 0, 10_000, 0, new byte[16]).Write(hello);
        hello.Write(true);
        byte[] valid = hello.Written.ToArray();
        var sent = new List<byte>();
        Add(mutator.Below(10) == 0 ? mutator.Bytes([valid]) : valid);
        for (var left = 1 + mutator.Below(8); left > 0; left--)
        {
            var (type, body) = mutator.Pick(SampleRequests.All);
            Add(SampleRequests.Frame(left, type, mutator.Below(3) == 0 ? body : mutator.Bytes([body])));
        }
        // In some cases, the lengths of the frames are wrong too.
        if (mutator.Below(5) == 0)
            return (mutator.Bytes([[.. sent]]), false);
        Add(SampleRequests.Frame(9, RequestType.CloseSession, []));
        return ([.. sent], true);

        void Add(byte[] frame)
        {
            sent.AddRange(BitConverter.GetBytes(IPAddress.HostToNetworkOrder(frame.Length)));
            sent.AddRange(frame);
        }
    }
}
