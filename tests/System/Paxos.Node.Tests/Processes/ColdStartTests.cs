using System.Net.Sockets;

namespace Paxos.Node.Tests.Processes;

/// <summary>Checks how the process of a node starts. tests/Benchmarks/cold-start.sh measures the time.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class ColdStartTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_node_gets_ready_without_the_libraries_that_made_its_start_slow()
    {
        await using var node = Start();
        await node.WaitForLineAsync("ready:");

        var loaded = (await File.ReadAllLinesAsync($"/proc/{node.Id}/maps")).Select(Path.GetFileName).ToList();
        Assert.Contains("Akka.Persistence.dll", loaded);
        Assert.Empty(loaded.Intersect(
            ["linq2db.dll", "Akka.Streams.dll", "OpenTelemetry.dll", "Paxos.TestKit.dll", "Paxos.Scenarios.dll"]));
    }

    [Fact]
    public async Task The_diagnostic_tools_of_dotnet_can_attach_to_a_node()
    {
        await using var node = Start();
        await node.WaitForLineAsync("ready:");

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{node.Id}-*-socket").MaxBy(File.GetCreationTimeUtc)!));
        // The request ProcessInfo of the diagnostic protocol.
        await socket.SendAsync((byte[])[.. "DOTNET_IPC_V1\0"u8, 20, 0, 4, 0, 0, 0]);
        var answer = new byte[13];
        await new NetworkStream(socket).ReadExactlyAsync(answer).AsTask().WaitAsync(Eventually.Bound);
        Assert.Equal("DOTNET_IPC_V1"u8.ToArray(), answer);
        Assert.Equal(0, await node.SignalAsync("TERM"));
    }

    private NodeProcess Start()
    {
        var ports = FreePorts.Take(2);
        return new NodeProcess(
            "node", "--id", "a", "--data", directory.Path, "--members", $"a=127.0.0.1:{ports[0]}", "--bootstrap",
            "--http", $"127.0.0.1:{ports[1]}");
    }
}
