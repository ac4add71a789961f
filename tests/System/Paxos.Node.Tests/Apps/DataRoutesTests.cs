using System.IO.Compression;
using System.Net;
using System.Text;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Apps;

/// <summary>The routes of <c>MapPaxosData</c> on Kestrel.</summary>
[Trait("Tier", "ci")]
public sealed class DataRoutesTests(MemberAndClient systems) : IClassFixture<MemberAndClient>
{
    private readonly string key = $"k{Guid.NewGuid():N}";

    private IRegisterStore Registers => systems.Paxos.Registers;

    [Theory]
    [InlineData("data", false)]
    [InlineData("data, admin", false)]
    [InlineData("admin, data, no middleware", false)]
    [InlineData("admin, data, nested", false)]
    [InlineData("data, late routing", true)]
    [InlineData("admin, data", true)]
    public async Task The_CLI_reads_and_changes_the_data_with_only_the_data_policy(string shape, bool isClient)
    {
        await using var app = await StartAsync(shape, isClient);
        await using var held = await systems.Paxos.Lock(key).AcquireAsync();

        var version = await app.RunAsync($"set {key} 1 --cluster {systems.Paxos.Settings.Cluster}");
        await app.RunAsync($"cas {key} {version} 2");
        await app.RunAsync($"cas {key} {version} 3", ExitCode.ConditionFalse);
        Assert.Equal("2", await app.RunAsync($"get {key}"));
        Assert.StartsWith("then", await app.RunAsync("txn -", input: $$"""{"then": [{"op": "put", "key": "{{key}}", "text": "4"}]}"""));
        Assert.Contains(key, await app.RunAsync($"get --prefix {key}"));
        await app.RunAsync($"delete {key}");
        Assert.Null(await Registers.ReadAsync(key));

        var session = await app.RunAsync("session open --timeout 1h");
        await app.RunAsync($"set {key} 5 --session {session}");
        var sessions = await app.RunAsync("list sessions", isClient ? ExitCode.NotServed : ExitCode.Done);
        Assert.Contains(isClient ? "does not run a Paxos node" : key, sessions);
        await app.RunAsync($"session close {session}");
        Assert.Null(await Registers.ReadAsync(key));

        await app.RunAsync($"decide {key} blue");
        Assert.Equal("blue", await app.RunAsync($"wait {key}"));
        Assert.Equal($"{key} blue", await app.RunAsync($"list decisions --prefix {key}"));
        Assert.StartsWith($"{key}: held by", await app.RunAsync($"list locks --prefix {key}"));
        Assert.Equal("", await app.RunAsync("list elections"));

        await app.RunAsync($"set {key} 6");
        using var output = new LastLine();
        await app.RunAsync($"watch {key}", ExitCode.NotServed, output: output);
        Assert.EndsWith($"{key} 6", output.ToString().Trim());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_data_policy_takes_the_locks_of_the_app_and_only_the_admin_policy_ends_them(bool isClient)
    {
        await using var app = await StartAsync("admin, data", isClient);
        var name = $"{key}//../%2Fä";
        await using var held = await systems.Paxos.Lock(name, new LockOptions { Timeout = TimeSpan.FromHours(1) }).AcquireAsync();

        await app.RunAsync($"lock {name} --wait 0 --endpoints {app.Endpoint} dotnet", ExitCode.NotAcquired);
        await app.RunAsync($"end lock {name} {held.Token}", ExitCode.Refused);
        Assert.StartsWith("ended ", await app.RunAsync($"end lock {name} {held.Token}", user: WebApp.Operator));

        string[] secret = [$"{LockInputs.SecretHeader}: {key}"];
        var waiting = app.AskAsync($"POST /v1/locks/{Uri.EscapeDataString(name)}?timeout=1h&wait=true", headers: secret);
        await Eventually.HoldsAsync(async () => (await systems.Paxos.ListLocksAsync(key)).Items is [{ Waiting: 1 }], () => "nobody waits");
        await held.DisposeAsync();
        Assert.Equal(200, (await waiting).Status);
        Assert.Null(await systems.Paxos.Lock(name).TryAcquireAsync());
    }

    [Theory]
    [InlineData("data")]
    [InlineData("data, nested")]
    public async Task A_key_arrives_unchanged_and_an_invalid_one_reaches_no_other_key(string shape)
    {
        await using var app = await StartAsync(shape);
        foreach (var name in (string[])["a/b.json", "..a/.b/c.", "100%", "%2F", "%252e%252E/x", "a+b?c#d", "ä\\ö", "paxos/v1/registers/x"])
        {
            await app.RunAsync($"set {key}/{name} {name}");
            Assert.Equal(name, Encoding.UTF8.GetString((await Registers.ReadAsync($"{key}/{name}"))!.Value.Span));
        }
        var before = (await Registers.RangeAsync(key)).Items.Count;

        foreach (var rest in (string[])["x/../y", "x/%2e%2E/y", "./y", "x//y", "y/", "%FF"])
            Assert.Equal((rest, 400), (rest, (await app.AskAsync($"PUT /v1/registers/{key}/{rest}", "v")).Status));
        foreach (var path in (string[])["registers/", "registers/x/..", "Registers", "decisions/../registers"])
            Assert.InRange((await app.AskAsync($"DELETE /v1/{path}?prefix={key}")).Status, 400, 404);

        Assert.Equal(before, (await Registers.RangeAsync(key)).Items.Count);
        using var opened = await app.SendAsync("POST /v1/sessions?timeout=1");
        Assert.StartsWith($"{new Uri(app.Endpoint).AbsolutePath}/v1/sessions/", opened.Headers.Location!.OriginalString);
    }

    [Theory]
    [InlineData("admin, data")]
    [InlineData("data, admin")]
    public async Task Each_policy_opens_only_its_own_routes(string shape)
    {
        await using var app = await StartAsync(shape);
        (string Request, int Editor, int Operator)[] table =
        [
            ("GET /health/live", 200, 200), ("GET /v1/status", 401, 200), ("GET /v1/backup", 401, 200), ("POST /v1/members", 401, 400),
            ("GET /v1/registers", 200, 401), ("GET /v1/locks", 200, 401), ("DELETE /v1/locks", 405, 401), ("GET /v1/users", 401, 404),
            ("GET /v1/registers/../backup", 401, 200),
        ];

        foreach (var row in table)
        {
            Assert.Equal(row, (row.Request, await StatusAsync(WebApp.Editor), await StatusAsync(WebApp.Operator)));
            Assert.Equal(401, await StatusAsync(user: null));

            async Task<int> StatusAsync(string? user) => (await app.AskAsync(row.Request, user: user)).Status;
        }
    }

    [Theory]
    [InlineData("admin", WebApp.Operator, "GET /v1/registers")]
    [InlineData("data", WebApp.Editor, "GET /v1/backup")]
    [InlineData("data", WebApp.Editor, "PUT /v1/users/ann")]
    public async Task An_app_serves_only_what_it_has_mapped(string shape, string user, string request)
    {
        await using var app = await StartAsync(shape);

        var (status, body) = await app.AskAsync(request, user: user, headers: "Accept-Encoding: identity");

        Assert.Equal(404, status);
        Assert.Contains("An app serves only", body);
    }

    [Theory]
    [InlineData("data", "Origin: http://other.example")]
    [InlineData("data", "Sec-Fetch-Site: same-site")]
    [InlineData("data, late routing", "Origin: null")]
    [InlineData("data, no middleware", "Sec-Fetch-Site: cross-site")]
    public async Task A_page_of_another_site_is_refused_although_it_has_the_cookie(string shape, string header)
    {
        await using var app = await StartAsync(shape);
        Assert.Equal(201, (await app.AskAsync($"PUT /v1/registers/{key}", "kept")).Status);

        var path = $"/v1/registers/{key}";
        foreach (var request in (string[])[$"GET {path}", $"GET {path}?watch", $"DELETE {path}", $"POST /v1/decisions/{key}"])
            Assert.Equal(403, (await app.AskAsync(request, headers: header)).Status);

        Assert.Equal((200, "kept"), await app.AskAsync($"GET /v1/registers/{key}"));
    }

    [Theory]
    [InlineData("data", false)]
    [InlineData("data", true)]
    [InlineData("data, late routing", false)]
    public async Task The_middleware_changes_no_answer_and_a_watch_ends_with_the_app(string shape, bool isClient)
    {
        await using var app = await StartAsync(shape, isClient);
        Assert.Contains(Problem.Absent, (await app.AskAsync($"GET /v1/registers/{key}")).Body);
        Assert.Contains("\"status\":400", (await app.AskAsync("POST /v1/transactions", "{")).Body);
        using var watch = await app.SendAsync($"GET /v1/registers/{key}?watch=true");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());
        await SkipToAsync(events, "event: reset");
        using var twin = await app.SendAsync($"GET /v1/registers/{key}?watch=true");
        Assert.Equal(HttpStatusCode.OK, twin.StatusCode);

        foreach (var value in (string[])["one", new string('2', WebApp.MaxBodyBytes + 1)])
        {
            await app.AskAsync($"PUT /v1/registers/{key}", value);
            await SkipToAsync(events, "event: put");
            Assert.Equal((200, value), await app.AskAsync($"GET /v1/registers/{key}"));
            Assert.Contains($"\"items\":[{{\"key\":\"{key}\"", (await app.AskAsync($"GET /v1/registers?prefix={key}")).Body);
        }

        // The app would wait for ever.
        await app.StopAsync();
        Assert.DoesNotContain("event:", await events.ReadToEndAsync());
    }

    [Fact]
    public async Task A_body_that_the_app_decompresses_is_stored_whole()
    {
        await using var app = await StartAsync("data");
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Optimal, leaveOpen: true))
            await gzip.WriteAsync(new byte[3000]);
        using var body = new ByteArrayContent(packed.ToArray()) { Headers = { ContentEncoding = { "gzip" } } };

        using var response = await app.SendAsync($"PUT /v1/registers/{key}", body);

        Assert.Equal((HttpStatusCode.Created, 3000), (response.StatusCode, (await Registers.ReadAsync(key))?.Value.Length));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_limits_of_a_node_apply(bool isClient)
    {
        await using var app = await StartAsync("data", isClient);
        Assert.Equal(413, (await app.AskAsync($"POST /v1/decisions/{key}", new string('v', 65537))).Status);
        Assert.Equal(421, (await app.AskAsync($"PUT /v1/registers/{key}", "v", headers: "Paxos-Cluster: other")).Status);
        var watch = $"GET /v1/registers/{key}?watch=true";
        List<HttpResponseMessage> watches = [];
        while (watches.Count < MemberAndClient.MaxRequests)
            watches.Add(await app.SendAsync(watch));

        var (refusal, retry) = (await app.AskAsync(watch), await app.AskAsync(watch, headers: "Accept: text/event-stream"));

        Assert.All(watches, each => Assert.Equal(HttpStatusCode.OK, each.StatusCode));
        Assert.Equal((503, 200), (refusal.Status, retry.Status));
        Assert.StartsWith(": This app has too many watches", retry.Body);
        await app.StopAsync();
        watches.ForEach(each => each.Dispose());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_repeated_write_is_not_applied_again_after_its_key_is_forgotten(bool isClient)
    {
        await using var app = await StartAsync("data", isClient);
        await app.RunAsync($"set {key} first");
        string[] repeat = [$"Idempotency-Key: {app.LastIdempotencyKey}", "Paxos-Repeated-Within: 600000"];
        for (var i = 0; i < 3; i++)
            await app.RunAsync($"set {key} later");

        var (status, _) = await app.AskAsync($"PUT /v1/registers/{key}", "first", headers: repeat);

        Assert.Equal((504, "later"), (status, await app.RunAsync($"get {key}")));
    }

    private static async Task SkipToAsync(StreamReader events, string wanted)
    {
        while (await events.ReadLineAsync() is var line && line != wanted)
            Assert.NotNull(line);
    }

    private Task<WebApp> StartAsync(string shape, bool isClient = false) =>
        WebApp.StartAsync(isClient ? systems.Client : systems.Member, shape);

    /// <summary>An output that throws after its first line, which ends 'paxos watch'.</summary>
    private sealed class LastLine : StringWriter
    {
        public override Task WriteLineAsync(string? value)
        {
            WriteLine(value);
            throw new IOException();
        }
    }
}
