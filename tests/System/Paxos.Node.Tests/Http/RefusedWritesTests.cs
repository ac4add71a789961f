using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.Http;

/// <summary>Crosses each write of the OpenAPI document with the inputs that it would ignore.</summary>
[Trait("Tier", "ci")]
public sealed class RefusedWritesTests(RealNode real) : IClassFixture<RealNode>, IAsyncLifetime
{
    private const string Import = "POST /v1/zookeeper/import";

    private static readonly string OpenApi = Path.Combine(Repository.Root, "docs", "reference", "openapi.json");

    // A valid request for each write: what follows the path, and the body.
    private static readonly Dictionary<string, (string Suffix, string? Body)> Valid = new()
    {
        ["POST /v1/decisions/{name}"] = ("undecided", "blue"),
        ["DELETE /v1/decisions"] = ("?force=true&prefix=old/", null),
        ["PUT /v1/registers/{key}"] = ("kept?fence=2", "new"),
        ["DELETE /v1/registers/{key}"] = ("kept?fence=2", null),
        ["DELETE /v1/registers"] = ("?prefix=kept", null),
        ["DELETE /v1/fences"] = ("?prefix=kept", null),
        ["POST /v1/transactions"] = ("", """{"then":[{"op":"delete","key":"kept"}]}"""),
        ["POST /v1/sessions"] = ("?timeout=1h", null),
        ["PUT /v1/sessions/{id}"] = ("SESSION", null),
        ["DELETE /v1/sessions/{id}"] = ("SESSION", null),
        ["POST /v1/locks/{name}"] = ("free?timeout=1h", null),
        ["PUT /v1/locks/{name}"] = ("SESSION?ticket=TICKET", null),
        ["DELETE /v1/locks/{name}"] = ("SESSION?ticket=TICKET", null),
        ["DELETE /v1/holders"] = ("?lock=SESSION&token=TOKEN", null),
        ["POST /v1/init"] = ("", null),
        ["POST /v1/members"] = ("", """{"action":"add","id":"d"}"""),
        ["POST /v1/leader"] = ("", """{"id":"a"}"""),
        ["POST /v1/healing"] = ("", """{"paused":true}"""),
        ["POST /v1/accept-results"] = ("", """{"machine":"stock"}"""),
        ["PUT /v1/users/{name}"] = ("bob", """{"read":["a/"]}"""),
        ["DELETE /v1/users/{name}"] = ("ann", null),
        ["PUT /v1/permissions/{name}"] = ("ann", """{"read":["b/"]}"""),
        [Import] = ("", "part"),
    };

    private static readonly string[] UnusedHeaders =
        ["If-Unmodified-Since", "X-If-Match", "Paxos-TTL", "Paxos-Dry-Run", "X-Fencing-Token", "X-Idempotency-Key", "Last-Event-ID"];

    private static readonly string[] ProxyHeaders =
        ["Idempotency-Key", "Via", "X-Forwarded-For", "X-Request-ID", "X-Throttle", "X-Matched-Path", "X-Cache-TTL", "Traceparent"];

    private readonly UserDirectory users = new(TimeSpan.FromHours(1), TimeProvider.System);
    private readonly MemberHttpTests.StandInMembers members = new();
    private readonly StandInDecisions decisions = new() { HasLeader = true };
    private HttpServer server = null!;
    private string token = "";

    // A scenario changes nothing.
    public static TheoryData<string> Writes() => new(
        from path in JsonNode.Parse(File.ReadAllText(OpenApi))!["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        where operation.Key is not ("get" or "head") && path.Key != ScenarioRoutes.All
        select $"{operation.Key.ToUpperInvariant()} {path.Key}");

    public async Task InitializeAsync()
    {
        var log = new StandInUserLog(users.NewMachine());
        users.Open(log);
        token = Token.Create("root");
        await log.ApplyAsync(new UserChange("root", null, new User { Name = "root", Admin = [""], TokenHash = Token.Hash(token) }));
        await log.ApplyAsync(new UserChange("ann", null, new User { Name = "ann", Read = ["a/"] }));
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), decisions, real.Paxos.Registers, _ => { })
        {
            Members = members,
            AcceptResults = (_, _) => Task.FromResult<IReadOnlyList<string>>([]),
            Lists = real.Paxos,
            ZooKeeper = new ZooKeeperAdmin(),
            Users = users,
        });
    }

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task A_write_with_an_unused_input_changes_nothing_but_passes_with_the_headers_of_proxies(string operation)
    {
        await using var session = await real.Paxos.Registers.OpenSessionAsync(TimeSpan.FromHours(1));
        await real.Paxos.Registers.PutAsync("kept", "old"u8.ToArray(), new() { Session = session.Id });
        var (method, path) = (operation.Split(' ')[0], operation.Split(' ', '{')[1]);
        var (suffix, body) = Valid[operation];
        var held = JsonNode.Parse((await SendAsync(new Request("POST", $"{LockRoutes.Prefix}{session.Id}?timeout=1h", null, []))).Body)!;
        suffix = new StringBuilder(suffix).Replace("TOKEN", $"{held["token"]}").Replace("TICKET", $"{held["ticket"]}").ToString();
        var valid = new Request(method, path + suffix.Replace("SESSION", $"{session.Id}", StringComparison.Ordinal), body, []);
        var before = await StateAsync();

        foreach (var (request, cause) in Doubtful(valid))
        {
            var (status, answer) = await SendAsync(request);

            Assert.Contains(cause, answer);
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.InRange(answer.Length, 1, 600);
            Assert.Equal(before, await StateAsync());
        }

        var (served, text) = await SendAsync(
            valid with { Body = valid.Body ?? "", Headers = ProxyHeaders, IsChunked = true, Encoding = "Identity" });
        // The ZooKeeper server of this test never starts.
        Assert.True(operation == Import ? served == HttpStatusCode.ServiceUnavailable : served < HttpStatusCode.Ambiguous, text);
    }

    private static IEnumerable<(Request Request, string Cause)> Doubtful(Request valid)
    {
        var query = valid.Target.Split('?') is [_, var given] ? given : null;
        var open = valid.Target + (query is null ? '?' : '&');
        yield return (valid with { Target = $"{open}simulate=true" }, "'simulate'");
        yield return (valid with { Target = $"{open}_=123" }, "'_'");
        yield return (valid with { Target = open + new string('x', 2000) }, "'xxx");
        if (query is not null)
            yield return (valid with { Target = open + query }, "twice");
        foreach (var header in UnusedHeaders)
            yield return (valid with { Headers = [header] }, header);
        foreach (var encoding in (string[])["gzip", "identity, br"])
            yield return (valid with { Body = valid.Body ?? "", Encoding = encoding }, "Content-Encoding");
        if (valid.Body is null)
        {
            yield return (valid with { Body = """{"simulate":true}""" }, "the body");
            yield return (valid with { Body = """{"simulate":true}""", IsChunked = true }, "the body");
        }
        else if (valid.Body is ['{', .. var fields, '}'])
        {
            yield return (valid with { Body = $"{{\"simulate\":true,{fields}}}" }, "simulate");
            yield return (valid with { Body = $"{{\"{new string('x', 2000)}\":true,{fields}}}" }, "xxx");
            yield return (valid with { Body = $"{{{fields},{fields}}}" }, "twice");
        }
    }

    private async Task<string> StateAsync()
    {
        var state = new StringBuilder(string.Join(' ', members.Asked));
        foreach (var path in (string[])["registers", "sessions", "locks", "users", "decisions/undecided", "decisions?prefix=old/"])
            state.Append((await SendAsync(new Request("GET", $"/v1/{path}", null, []))).Body);
        return state.ToString();
    }

    private async Task<(HttpStatusCode Status, string Body)> SendAsync(Request given)
    {
        using var request = new HttpRequestMessage(new HttpMethod(given.Method), server.Url + given.Target);
        request.Content = given.Body is null ? null : new StringContent(given.Body);
        if (given.Encoding is not null)
            request.Content!.Headers.Add("Content-Encoding", given.Encoding);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        if (given.Target.StartsWith(LockRoutes.Prefix, StringComparison.Ordinal))
            request.Headers.Add(LockInputs.SecretHeader, token);
        request.Headers.TransferEncodingChunked = given.IsChunked;
        foreach (var header in given.Headers)
            Assert.True(request.Headers.TryAddWithoutValidation(header, $"{Guid.NewGuid()}"));
        using var http = new HttpClient();
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private sealed record Request(
        string Method, string Target, string? Body, IReadOnlyList<string> Headers, bool IsChunked = false, string? Encoding = null);
}
