using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.Node.Http;
using Paxos.Remoting.Sockets;

namespace Paxos.Node.Tests.Http;

public sealed class ClientLimitsTests : IAsyncLifetime
{
    private const string Request = "GET /health/live HTTP/1.1\r\nHost: localhost\r\n";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly PortCounts counts = new();
    private readonly List<string> warnings = [];
    private HttpServer? server;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task An_address_with_too_many_connections_gets_no_more()
    {
        await StartAsync("max-connections-per-address = 2");
        using var first = await ConnectAsync();
        using var second = await ConnectAsync();
        Assert.StartsWith("HTTP/1.1 200", await AskAsync(first, $"{Request}\r\n"));
        Assert.StartsWith("HTTP/1.1 200", await AskAsync(second, $"{Request}\r\n"));
        try
        {
            using var third = await ConnectAsync();
            Assert.Equal("", await AskAsync(third, $"{Request}\r\n"));
        }
        catch (SocketException)
        {
            // The server may close the connection before this side has it.
        }
        Assert.Equal(1, Refusals("max-connections-per-address"));
    }

    [Fact]
    public async Task A_client_that_asks_too_often_gets_429()
    {
        await StartAsync("max-requests-per-second = 3");
        using var client = new HttpClient { BaseAddress = new Uri(server!.Url) };
        var refused = 0;
        var began = Stopwatch.StartNew();
        // On a slow machine, a second may pass before there are enough requests.
        while (refused == 0 && began.Elapsed < Bound)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.GetAsync("/health/live")));
            refused = answers.Count(answer => answer.StatusCode == HttpStatusCode.TooManyRequests);
            Assert.All(answers.Where(answer => answer.StatusCode == HttpStatusCode.TooManyRequests), answer => Assert.NotNull(answer.Headers.RetryAfter));
        }
        Assert.True(refused > 0);
        Assert.Equal(refused, Refusals("max-requests-per-second"));
        Assert.Single(warnings, warning => warning.Contains("more than 3 requests a second", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_EventSource_that_asks_too_often_gets_a_stream_that_ends_with_the_reason()
    {
        await StartAsync("max-requests-per-second = 1");
        using var client = new HttpClient { BaseAddress = new Uri(server!.Url) };
        client.DefaultRequestHeaders.Add("Accept", "text/event-stream");
        var began = Stopwatch.StartNew();
        while (began.Elapsed < Bound)
        {
            // The invalid key ends each request that is admitted.
            using var answer = await client.GetAsync("/v1/registers/a//b?watch=true");
            if (Refusals("max-requests-per-second") == 0)
                continue;
            Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
            Assert.StartsWith(": This node takes at most 1 requests", await answer.Content.ReadAsStringAsync());
            return;
        }
        Assert.Fail("No request was refused.");
    }

    [Theory]
    [InlineData("max-header-bytes = 1024", "max-header-bytes", "431")]
    [InlineData("header-timeout = 1s", "header-timeout", "408")]
    [Trait("Tier", "ci")]
    public async Task Headers_have_a_maximum_size_and_time(string setting, string limit, string status)
    {
        await StartAsync(setting);
        using var client = await ConnectAsync();
        var answer = await AskAsync(client, limit == "header-timeout" ? Request : $"{Request}X: {new string('x', 2000)}\r\n\r\n");
        Assert.StartsWith($"HTTP/1.1 {status}", answer);
        Assert.Equal(1, Refusals(limit));
        Assert.Single(warnings);
    }

    [Fact]
    public async Task Bodies_have_a_maximum_size()
    {
        await StartAsync("max-body-bytes = 10");
        using var client = new HttpClient { BaseAddress = new Uri(server!.Url) };
        foreach (var (size, status) in ((int, HttpStatusCode)[])[(10, HttpStatusCode.Created), (11, HttpStatusCode.RequestEntityTooLarge)])
        {
            using var answer = await client.PutAsync("/v1/registers/a", new ByteArrayContent(new byte[size]));
            Assert.Equal(status, answer.StatusCode);
        }
        Assert.Equal(1, Refusals("max-body-bytes"));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_client_that_sends_its_body_too_slowly_is_disconnected()
    {
        await StartAsync("min-bytes-per-second = 1000000");
        using var client = await ConnectAsync();
        var answer = await AskAsync(client, "PUT /v1/registers/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\nx");
        Assert.DoesNotContain("HTTP/1.1 20", answer);
        Assert.Equal(1, Refusals("min-bytes-per-second"));
    }

    [Fact]
    public async Task A_slow_connection_counts_once_although_Kestrel_reports_it_again()
    {
        using var limits = new ClientLimits(new HttpLimits(PaxosExtension.DefaultConfig().GetConfig(HttpLimits.Path)), counts, warnings.Add);
        var kestrel = limits.CreateLogger("Microsoft.AspNetCore.Server.Kestrel.BadRequests");
        var report = LoggerMessage.Define<string>(LogLevel.Debug, new EventId(27, "RequestBodyMinimumDataRateNotSatisfied"), "{ConnectionId} is slow");
        foreach (var id in (string[])["one", "two"])
        {
            await using var connection = new DefaultConnectionContext(id);
            await limits.ServeAsync(connection, _ =>
            {
                report(kestrel, id, null);
                report(kestrel, id, null);
                return Task.CompletedTask;
            });
        }
        Assert.Equal(2, Refusals("min-bytes-per-second"));
    }

    [Fact]
    public async Task A_flood_of_garbage_costs_one_line()
    {
        await StartAsync("");
        var random = new Random(1);
        for (var i = 0; i < 50; i++)
        {
            using var client = await ConnectAsync();
            var text = string.Concat(Enumerable.Range(0, 20).Select(_ => (char)random.Next('a', 'z')));
            Assert.StartsWith("HTTP/1.1 400", await AskAsync(client, $"{text}\r\n\r\n"));
        }
        Assert.Contains("127.0.0.1", Assert.Single(warnings));
    }

    private async Task StartAsync(string setting) => server = await HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), new StandInDecisions(), new StandInRegisters(), _ => { })
        {
            Warn = warning =>
            {
                lock (warnings)
                    warnings.Add(warning);
            },
            Limits = new HttpLimits(ConfigurationFactory.ParseString(setting).WithFallback(PaxosExtension.DefaultConfig().GetConfig(HttpLimits.Path))),
            Counts = counts,
        });

    private long Refusals(string limit) => counts.RefusalsOf(PortCounts.Http, limit).Count;

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(server!.Url).Port);
        return client;
    }

    // Returns the beginning of the answer, or nothing if the server closes the connection.
    private static async Task<string> AskAsync(TcpClient client, string request)
    {
        using var timeout = new CancellationTokenSource(Bound);
        var answer = new byte[100];
        try
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), timeout.Token);
            return Encoding.ASCII.GetString(answer, 0, await client.GetStream().ReadAsync(answer, timeout.Token));
        }
        catch (IOException)
        {
            return "";
        }
    }
}
