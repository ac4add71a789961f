using System.Net;
using System.Text;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Node.Http;
using Paxos.Remoting.Sockets;

namespace Paxos.Node.Tests.Http;

public sealed class RequestMemoryTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly PortCounts counts = new();
    private readonly StandInDecisions decisions = new();

    [Fact]
    public async Task Large_bodies_and_pages_are_refused_while_other_requests_hold_too_many_bytes()
    {
        await using var server = await StartAsync("max-buffered-bytes = 100000");
        using var client = new HttpClient { BaseAddress = new Uri(server.Url) };
        Assert.Equal(HttpStatusCode.Created, await PutAsync(client, "large", new byte[60_000]));

        decisions.NeverAnswers = true;
        using var leaving = new CancellationTokenSource();
        var holder = client.PostAsync("/v1/decisions/color", new StringContent(new string('v', 60_000)), leaving.Token);
        await decisions.Asked.WaitAsync(Bound);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutAsync(client, "large", new byte[60_000]));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutAsync(client, "large", new byte[60_000], isChunked: true));
        using var page = await client.GetAsync("/v1/registers");
        Assert.Contains(Problem.Overloaded, await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(3, counts.RefusalsOf(PortCounts.Http, "max-buffered-bytes").Count);
        Assert.Equal(HttpStatusCode.Created, await PutAsync(client, "small", new byte[100], isChunked: true));
        Assert.Equal(new byte[60_000], await client.GetByteArrayAsync("/v1/registers/large"));

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => holder);
        await Processes.Eventually.HoldsAsync(
            async () => await PutAsync(client, "large", new byte[60_000]) == HttpStatusCode.OK, () => "the bytes were not released");
    }

    [Theory]
    [InlineData(RequestMemory.FreeBytes, true)]
    [InlineData(IRegisterStore.MaxValueBytes, true)]
    [InlineData(IRegisterStore.MaxValueBytes, false)]
    public async Task A_request_that_is_alone_passes_through_the_smallest_buffers(int bytes, bool isChunked)
    {
        await using var server = await StartAsync("max-buffered-bytes = 1, connection-buffer-bytes = 4096");
        using var client = new HttpClient { BaseAddress = new Uri(server.Url) };
        var value = RandomBytes(bytes);
        Assert.Equal(HttpStatusCode.Created, await PutAsync(client, "lamp", value, isChunked));
        var read = await client.GetByteArrayAsync("/v1/registers/lamp");
        Assert.True(read.AsSpan().SequenceEqual(value));
    }

    [Fact]
    public async Task A_value_is_written_in_pieces()
    {
        using var limits = new ClientLimits(Limits("connection-buffer-bytes = 4096"), counts, _ => { });
        using var memory = limits.Bodies.Begin(new DefaultHttpContext());
        using var body = new Body();
        var value = RandomBytes(10_000);
        await memory.WriteAsync(body, value, CancellationToken.None);
        Assert.Equal(4096, body.LargestWrite);
        Assert.Equal(value, body.ToArray());
    }

    [Fact]
    public async Task A_large_event_is_written_in_pieces()
    {
        using var body = new Body();
        var context = new DefaultHttpContext();
        context.Response.Body = body;
        var value = RandomBytes(100_000);
        var writer = new RegisterEventWriter(context.Response, isPrefix: false);
        var put = new RegisterEvent(RegisterEventKind.Put, 7, "lamp", value, 7) { Position = WatchPosition.EndOf(7) };
        await writer.WriteAsync(put, CancellationToken.None);
        Assert.Equal(RegisterEventWriter.PieceBytes / 3 * 4, body.LargestWrite);
        Assert.Equal(
            "event: put\ndata: {\"key\":\"lamp\",\"version\":7,\"value\":\"" + Convert.ToBase64String(value)
                + "\",\"revision\":7,\"position\":\"7\"}\nid: 7\n\n",
            Encoding.UTF8.GetString(body.ToArray()));
    }

    private static HttpLimits Limits(string settings) =>
        new(ConfigurationFactory.ParseString(settings).WithFallback(PaxosExtension.DefaultConfig().GetConfig(HttpLimits.Path)));

    private static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    private static async Task<HttpStatusCode> PutAsync(HttpClient client, string key, byte[] value, bool isChunked = false)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/registers/{key}") { Content = new ByteArrayContent(value) };
        if (isChunked)
            request.Headers.TransferEncodingChunked = true;
        using var answer = await client.SendAsync(request);
        return answer.StatusCode;
    }

    private Task<HttpServer> StartAsync(string settings) => HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), decisions, new StandInRegisters(), _ => { }) { Limits = Limits(settings), Counts = counts });

    private sealed class Body : MemoryStream
    {
        public int LargestWrite { get; private set; }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            LargestWrite = Math.Max(LargestWrite, buffer.Length);
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
