using System.Net;
using System.Net.Sockets;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class IdleConnectionsTests : IDisposable
{
    // A node opens about 170 files at its start. Its limit of 200 connections from one address must not be reached first.
    private const int MaxOpenFiles = 300;

    private readonly TemporaryDirectory data = new();
    private readonly int[] ports = FreePorts.Take(3);

    public void Dispose() => data.Dispose();

    [Theory]
    [InlineData("other actor systems", 0)]
    [InlineData("HTTP connections", 1)]
    [InlineData("ZooKeeper's clients", 2)]
    public async Task A_node_closes_those_beyond_its_limit_and_serves_when_the_clients_have_left(string refused, int port)
    {
        string[] arguments =
        [
            "node", "--id", "a", "--data", data.Path, "--members", $"a=127.0.0.1:{ports[0]}",
            "--http", $"127.0.0.1:{ports[1]}", "--bootstrap",
        ];
        string[] zooKeeper = [$"PAXOS__ZOOKEEPER__ADDRESS=127.0.0.1:{ports[2]}", "PAXOS__ZOOKEEPER__MAX_CONNECTIONS_PER_ADDRESS=0"];
        await using var node = new NodeProcess(NodeProcess.Built, arguments, maxOpenFiles: MaxOpenFiles, environment: port == 2 ? zooKeeper : null);
        await node.WaitForLineAsync("ready:");

        // This connection is open before the flood, and is used again during it.
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[1]}") };
        (await http.GetAsync("/health/live")).EnsureSuccessStatusCode();

        var connections = Enumerable.Range(0, MaxOpenFiles).Select(_ => new TcpClient()).ToList();
        foreach (var connection in connections)
        {
            try
            {
                await connection.ConnectAsync(IPAddress.Loopback, ports[port]);
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
            {
            }
        }
        await node.WaitForLineAsync($"{refused} are closed, because most of the {MaxOpenFiles} file descriptors are in use");
        using (var value = new StringContent("large"))
            (await http.PutAsync("/v1/registers/size", value)).EnsureSuccessStatusCode();
        connections.ForEach(connection => connection.Dispose());

        await ProcessCluster.RunAsync($"http://127.0.0.1:{ports[1]}", "set", "color", "blue");
        Assert.Equal(0, await node.SignalAsync("TERM"));
    }
}
