using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Paxos.Actors.Registers;
using Paxos.Node.Http;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Cli;

/// <summary>The first endpoint is a proxy that loses requests and answers. The node keeps only two idempotency keys.</summary>
public sealed class RepeatedRequestTests(RepeatedRequestTests.ForgetfulNode node) : IClassFixture<RepeatedRequestTests.ForgetfulNode>
{
    private const string Transaction = """{"then": [{"op": "put", "key": "k/1", "text": "cli"}]}""";

    private IRegister<string> Register => node.Registers.Register<string>("k/1");

    [Theory]
    [InlineData("txn -")]
    [InlineData("set k/1 cli")]
    [InlineData("set k/1 cli --fence 1")]
    [InlineData("delete k/1")]
    [InlineData("delete --prefix k/")]
    [InlineData("delete k/1", true)]
    [InlineData("delete --prefix k/", true)]
    [Trait("Tier", "ci")]
    public async Task A_command_is_not_applied_again_if_its_answer_is_lost_and_its_key_is_forgotten(
        string command, bool closesInOrder = false)
    {
        await Register.WriteAsync("before");
        string? applied = "before";
        var copies = 0;
        await using var proxy = await ProxyAsync(async context =>
        {
            Interlocked.Increment(ref copies);
            await PassOnAsync(await CopyAsync(context.Request));
            applied = (await Register.ReadAsync())?.Value;
            await OverwriteAndForgetAsync();
            if (closesInOrder)
            {
                context.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket.Shutdown(SocketShutdown.Send);
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            }
            context.Abort();
        });

        var run = await RunAsync(command, proxy.Urls.Single(), node.Url);

        Assert.NotEqual("before", applied);
        Assert.Equal(1, copies);
        Assert.Equal((ExitCode.Unknown, "later"), (run.ExitCode, (await Register.ReadAsync())?.Value));
    }

    [Theory]
    [InlineData(500, ExitCode.Unknown)]
    [InlineData(501, ExitCode.Usage)]
    [InlineData(502, ExitCode.Unknown)]
    [InlineData(504, ExitCode.Unknown)]
    [InlineData(524, ExitCode.Unknown)]
    public async Task The_error_of_a_proxy_leaves_a_write_unknown_if_the_proxy_may_have_passed_it_on(int status, int exitCode)
    {
        await using var proxy = await ProxyAsync(context =>
        {
            context.Response.StatusCode = status;
            return Task.CompletedTask;
        });

        var run = await RunAsync("set k/1 cli", proxy.Urls.Single());

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains($"HTTP {status}", run.Error);
    }

    [Fact]
    public async Task A_compare_and_set_is_one_put_that_keeps_the_lifetime_and_has_a_transient_key()
    {
        var requests = new HashSet<(string Line, string Key)>();
        await using var proxy = await ProxyAsync(context =>
        {
            var request = context.Request;
            requests.Add(($"{request.Method} {request.QueryString}", $"{request.Headers["Idempotency-Key"]}"));
            return new Problem(503, Problem.NoLeader, "No leader", "Nothing was proposed.").WriteAsync(context);
        });

        var run = await RunAsync("cas k/1 1 cli", proxy.Urls.Single());

        var (line, key) = Assert.Single(requests);
        Assert.Equal((ExitCode.Refused, "PUT ?keep-lifetime=true"), (run.ExitCode, line));
        Assert.StartsWith("paxos-retry-", key, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repetition_after_the_error_of_a_proxy_gets_the_first_result_while_the_key_is_kept()
    {
        var isMarked = false;
        await using var first = await ProxyAsync(async context =>
        {
            await PassOnAsync(await CopyAsync(context.Request));
            await Register.WriteAsync("later");
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
        });
        await using var second = await ProxyAsync(context =>
        {
            isMarked = context.Request.Headers.ContainsKey(RepeatHeaders.RepeatedWithin);
            context.Abort();
            return Task.CompletedTask;
        });

        var run = await RunAsync("txn -", first.Urls.Single(), second.Urls.Single(), node.Url);

        Assert.Equal((ExitCode.Done, true, "later"), (run.ExitCode, isMarked, (await Register.ReadAsync())?.Value));
    }

    [Fact]
    public async Task A_first_copy_is_not_applied_if_it_arrives_seconds_late_and_its_key_is_forgotten()
    {
        HttpRequestMessage? late = null;
        await using var proxy = await ProxyAsync(async context =>
        {
            late = await CopyAsync(context.Request);
            context.Abort();
        });
        await RunAsync("set k/1 cli", proxy.Urls.Single());
        await OverwriteAndForgetAsync();
        var reading = late!.Headers.GetValues(RepeatHeaders.Clock).Single().Split('.');
        late.Headers.Remove(RepeatHeaders.Clock);
        late.Headers.Add(RepeatHeaders.Clock, $"{reading[0]}.{long.Parse(reading[1], CultureInfo.InvariantCulture) - 3000}");

        Assert.Equal((HttpStatusCode.GatewayTimeout, "later"), (await PassOnAsync(late), (await Register.ReadAsync())?.Value));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_first_copy_is_not_applied_if_the_retry_has_overtaken_it_and_its_key_is_forgotten()
    {
        // The shared node may have forgotten a key recently, and would then refuse the retry.
        var unused = new ForgetfulNode();
        await unused.InitializeAsync();
        try
        {
            await new RepeatedRequestTests(unused).OvertakeFirstCopyAsync();
        }
        finally
        {
            await unused.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_retry_with_the_key_of_a_user_gets_504_and_is_not_applied_if_its_result_was_dropped()
    {
        await PassOnAsync(Put());
        await OverwriteAndForgetAsync();

        Assert.Equal((HttpStatusCode.GatewayTimeout, "later"), (await PassOnAsync(Put()), (await Register.ReadAsync())?.Value));

        HttpRequestMessage Put() => new(HttpMethod.Put, $"{node.Url}/v1/registers/k/1")
        {
            Content = new StringContent("paid"),
            Headers = { { RepeatHeaders.IdempotencyKey, "order-17" } },
        };
    }

    [Fact]
    public async Task The_next_endpoint_gets_a_renewal_while_the_first_one_still_has_it()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = await ProxyAsync(async context =>
        {
            await asked.Task.WaitAsync(context.RequestAborted);
            await context.Response.WriteAsJsonAsync(new SessionDocument(1), DataJson.Http.SessionDocument);
        });
        await using var second = await ProxyAsync(context =>
        {
            asked.TrySetResult();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });

        Assert.Equal(ExitCode.Done, (await RunAsync("session renew 1", first.Urls.Single(), second.Urls.Single())).ExitCode);
    }

    [Fact]
    public async Task A_renewal_without_an_answer_does_not_delay_the_next_one()
    {
        var count = 0;
        var (overtaken, answered) = (new TaskCompletionSource(), false);
        await using var proxy = await ProxyAsync(async context =>
        {
            switch (Interlocked.Increment(ref count))
            {
                case 1:
                    await context.Response.WriteAsJsonAsync(new SessionDocument(1), DataJson.Http.SessionDocument);
                    break;
                case 2:
                    await overtaken.Task.WaitAsync(context.RequestAborted);
                    answered = true;
                    await new Problem(410, Problem.SessionEnded, "Ended", "The session has ended.").WriteAsync(context);
                    break;
                default:
                    overtaken.TrySetResult();
                    await Task.Delay(Timeout.Infinite, context.RequestAborted);
                    break;
            }
        });

        var run = await RunAsync("session renew 1 --every 0.1s", proxy.Urls.Single()).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((ExitCode.Refused, true), (run.ExitCode, answered));
    }

    private static Task<CommandLineRun> RunAsync(string command, params string[] endpoints) => CommandLineRun.Of(
        process => process with { OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(Transaction)) },
        [.. command.Split(' '), "--endpoints", string.Join(',', endpoints)]);

    private async Task OvertakeFirstCopyAsync()
    {
        HttpRequestMessage? delayed = null;
        HttpStatusCode? ofRetry = null, ofDelayed = null;
        await using var first = await ProxyAsync(async context =>
        {
            delayed = await CopyAsync(context.Request);
            context.Abort();
        });
        await using var second = await ProxyAsync(async context =>
        {
            ofRetry = await PassOnAsync(await CopyAsync(context.Request));
            await OverwriteAndForgetAsync();
            ofDelayed = await PassOnAsync(delayed!);
            context.Abort();
        });

        await RunAsync("set k/1 cli", first.Urls.Single(), second.Urls.Single());

        Assert.Equal((HttpStatusCode.Created, HttpStatusCode.GatewayTimeout), (ofRetry, ofDelayed));
        Assert.Equal("later", (await Register.ReadAsync())?.Value);
    }

    private async Task OverwriteAndForgetAsync()
    {
        for (var others = 0; others < 3; others++)
            await Register.PutAsync("later", new() { IdempotencyKey = $"{Guid.NewGuid()}" });
    }

    private async Task<WebApplication> ProxyAsync(RequestDelegate onWrite)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(async context =>
        {
            if (context.Request.Path != StatusRoutes.Live)
            {
                await onWrite(context);
                return;
            }
            using var live = await node.Http.GetAsync(node.Url + StatusRoutes.Live);
            context.Response.Headers[RepeatHeaders.Clock] = live.Headers.GetValues(RepeatHeaders.Clock).Single();
        });
        await app.StartAsync();
        return app;
    }

    private async Task<HttpRequestMessage> CopyAsync(HttpRequest request)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        var copy = new HttpRequestMessage(new HttpMethod(request.Method), node.Url + request.Path + request.QueryString)
        {
            Content = new ByteArrayContent(body.ToArray()),
        };
        foreach (var (name, values) in request.Headers.Where(header => header.Key != "Host"))
            copy.Headers.TryAddWithoutValidation(name, $"{values}");
        return copy;
    }

    private async Task<HttpStatusCode> PassOnAsync(HttpRequestMessage request)
    {
        using (request)
        {
            using var response = await node.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    public sealed class ForgetfulNode : IAsyncLifetime
    {
        private PaxosCluster cluster = null!;
        private HttpServer server = null!;

        public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

        public IRegisterStore Registers => cluster["a"].Registers;

        public string Url => server.Url;

        public async Task InitializeAsync()
        {
            cluster = await PaxosCluster.StartAsync(nodes: 1, "paxos.log.idempotency-max = 2\npaxos.operation-timeout = 60s");
            server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new NodeDecisions(cluster["a"]), Registers, _ => { }));
        }

        public async Task DisposeAsync()
        {
            Http.Dispose();
            await server.DisposeAsync();
            await cluster.DisposeAsync();
        }
    }
}
