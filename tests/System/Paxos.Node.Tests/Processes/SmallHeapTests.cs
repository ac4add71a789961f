using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Paxos.Node.Tests.Processes;

/// <summary>One node with a heap of 256 MiB.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class SmallHeapTests : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private const string ReadsAndWrites = """{"then": [{"op": "get", "key": "large"}, {"op": "put", "key": "seen", "text": "1"}]}""";

    private static readonly HttpClient Http = new();

    private readonly ProcessCluster cluster = new();

    private string Endpoint => cluster.Endpoint("a");

    public async Task InitializeAsync()
    {
        await StartAsync();
        using var written = await Http.PutAsync($"{Endpoint}/v1/registers/large", new ByteArrayContent(new byte[MiB]));
        written.EnsureSuccessStatusCode();
    }

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task A_node_replays_transactions_that_have_read_more_than_its_heap()
    {
        for (var i = 0; i < 400; i++)
        {
            using var answer = await Http.PostAsync($"{Endpoint}/v1/transactions", new StringContent(ReadsAndWrites));
            answer.EnsureSuccessStatusCode();
        }
        Assert.Equal(0, (await cluster.StatusAsync("a")).GetProperty("groups")[0].GetProperty("trimmed").GetInt64());
        await cluster.KillAsync("a");
        await StartAsync();
        Assert.Equal(MiB, (await Http.GetByteArrayAsync($"{Endpoint}/v1/registers/large")).Length);
        Assert.DoesNotContain("OutOfMemory", cluster["a"].Printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transactions_that_write_are_refused_while_too_many_answers_are_unread()
    {
        var request = Encoding.ASCII.GetBytes(
            $"POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {ReadsAndWrites.Length}\r\n\r\n{ReadsAndWrites}");
        var (clients, statuses) = (new List<Socket>(), new List<string>());
        try
        {
            while (clients.Count < 200 && !statuses.Contains("503"))
            {
                clients.Add(NewSlowClient());
                await clients[^1].ConnectAsync(IPAddress.Loopback, new Uri(Endpoint).Port);
                await clients[^1].SendAsync(request);
                var line = new byte["HTTP/1.1 200".Length];
                await using var stream = new NetworkStream(clients[^1]);
                await stream.ReadExactlyAsync(line);
                statuses.Add(Encoding.ASCII.GetString(line[^3..]));
            }
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
        Assert.Equal(["200", "503"], statuses.Distinct());
        Assert.DoesNotContain("OutOfMemory", cluster["a"].Printed, StringComparison.Ordinal);
    }

    private static Socket NewSlowClient()
    {
        const int Tcp = 6, MaxSegment = 2;
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 8192 };
        // With the large segments of its loopback device, Linux would buffer the whole answer.
        if (OperatingSystem.IsLinux())
            client.SetRawSocketOption(Tcp, MaxSegment, BitConverter.GetBytes(1400));
        return client;
    }

    private Task StartAsync()
    {
        var arguments = cluster.Arguments("a");
        arguments[arguments.IndexOf("--members") + 1] = $"a={cluster.Remoting("a")}";
        cluster.Start("a", new NodeProcess(NodeProcess.Built, arguments, environment: ["DOTNET_GCHeapHardLimit=0x10000000"]));
        return cluster.ReadyAsync("a");
    }
}
