using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Paxos.Node.Http;
using Paxos.Node.Tests.Http;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Cli;

/// <summary>The first endpoint accepts connections and never answers. It gets only a probe, and the second endpoint serves.</summary>
[Trait("Tier", "ci")]
public sealed class HungEndpointTests : IAsyncLifetime, IDisposable
{
    private readonly TcpListener hung = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Task<string>> sent = [];
    private readonly MemberHttpTests.StandInMembers members = new();
    private HttpServer server = null!;

    private string Hung => $"http://{hung.LocalEndpoint}";

    public async Task InitializeAsync()
    {
        hung.Start();
        _ = AcceptAsync();
        server = await HttpServer.StartAsync(
            new(new HostPort("127.0.0.1", 0), new StandInDecisions(), new StandInRegisters(), _ => { }) { Members = members });
    }

    public async Task DisposeAsync()
    {
        hung.Stop();
        await server.DisposeAsync();
    }

    public void Dispose() => hung.Dispose();

    [Fact]
    public async Task Every_command_is_served_by_the_next_endpoint()
    {
        string[][] commands =
        [
            ["decide", "color", "blue"],
            ["set", "color", "blue"],
            ["get", "--prefix", "color"],
            ["status"],
            ["members"],
            ["members", "remove", "c"],
            ["leader", "transfer", "b"],
            ["bench", "--over", "http", "--total", "1"],
        ];

        var runs = await Task.WhenAll(commands.Select(command => CommandLineRun.Of([.. command, "--endpoints", $"{Hung},{server.Url}"])));

        Assert.All(runs, run => Assert.True(run.ExitCode == 0, run.Output + run.Error));
        Assert.Equal(["remove c", "transfer b"], members.Asked.Order());
        await AcceptedAsync(commands.Length);
        Assert.Equal(commands.Length, sent.Count);
        Assert.All(await Task.WhenAll(sent), request => Assert.StartsWith("GET ", request));
    }

    [Fact]
    public async Task A_watch_is_served_by_the_next_endpoint()
    {
        using var node = new NodeClient();
        using var stop = new CancellationTokenSource();
        var told = new TaskCompletionSource<WatchReport>();
        var streams = new WatchStreams(node, "color", isPrefix: false, from: null, report => Task.FromResult(told.TrySetResult(report)));
        var watch = new WatchClient(node, [new Uri(Hung), new Uri(server.Url)], streams, _ => Task.CompletedTask);

        var watching = watch.RunAsync(stop.Token);

        Assert.Equal("color", (await told.Task).Key);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
        await AcceptedAsync(1);
        Assert.StartsWith("GET /health/live", await Assert.Single(sent));
    }

    [Fact]
    public async Task Without_another_endpoint_a_write_was_certainly_not_sent()
    {
        var run = await CommandLineRun.Of("set", "color", "blue", "--endpoints", Hung);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("no answer in time", run.Error);
        await AcceptedAsync(1);
        Assert.StartsWith("GET ", await Assert.Single(sent));
    }

    // The operating system completes a connection before the listener accepts it.
    private Task AcceptedAsync(int count) =>
        Eventually.HoldsAsync(() => Task.FromResult(sent.Count >= count), () => $"{sent.Count} of {count} connections were accepted");

    private async Task AcceptAsync()
    {
        while (true)
        {
            TcpClient connection;
            try
            {
                connection = await hung.AcceptTcpClientAsync();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
            {
                return;
            }
            sent.Enqueue(ReadAsync(connection));
        }
    }

    private static async Task<string> ReadAsync(TcpClient connection)
    {
        using (connection)
        {
            using var reader = new StreamReader(connection.GetStream());
            return await reader.ReadToEndAsync();
        }
    }
}
