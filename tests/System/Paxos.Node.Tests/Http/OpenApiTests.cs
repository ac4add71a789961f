using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.Users;
using Paxos.Coordination;
using Paxos.Node.Http;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.Http;

/// <summary>Holds docs/reference/openapi.json against the endpoints and the responses of a server with all features.</summary>
public sealed partial class OpenApiTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime, IDisposable
{
    private const string Register = "/v1/registers/{key}";
    private const string Decision = "/v1/decisions/{name}";

    private static readonly string Text = File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "openapi.json"));
    private static readonly JsonNode Document = JsonNode.Parse(Text)!;
    private static readonly string[] ApiHeaders = ["ETag", "Retry-After", "WWW-Authenticate", "Allow", DecisionRoute.DecidedHeader, RegisterRoutes.TtlHeader];

    private readonly StandInDecisions decisions = new() { HasLeader = true };
    private readonly RecentActivity activity = new(new CallTimes(TimeProvider.System), TimeProvider.System);
    private readonly HttpClient http = new();
    private HttpServer server = null!;
    private string? whyRestartIsNeeded;

    public async Task InitializeAsync()
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        var log = new StandInUserLog(users.NewMachine());
        users.Open(log);
        var token = Token.Create("root");
        await log.ApplyAsync(new UserChange("root", null, new User { Name = "root", Admin = [""], TokenHash = Token.Hash(token) }));
        await log.ApplyAsync(new UserChange("shop", null, new User { Name = "shop", Read = ["r/"], Write = ["w/"], TokenHash = Token.Hash("shop.secret") }));
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), decisions, node.Paxos.Registers, _ => { })
        {
            Members = new MemberHttpTests.StandInMembers(),
            ZooKeeper = new ZooKeeperAdmin(),
            Users = users,
            Lists = node.Paxos,
            Backup = (_, _) => Task.CompletedTask,
            LastCopy = (_, _) => Task.CompletedTask,
            AcceptResults = (_, _) => Task.FromResult<IReadOnlyList<string>>(["a"]),
            Activity = activity,
            WhyRestartIsNeeded = () => whyRestartIsNeeded,
        });
        http.BaseAddress = new Uri(server.Url);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    public void Dispose() => http.Dispose();

    [Fact]
    public void The_document_is_valid_OpenAPI()
    {
        var (document, diagnostic) = OpenApiDocument.Parse(Text, "json");

        Assert.Empty(diagnostic!.Errors);
        Assert.Empty(diagnostic.Warnings);
        Assert.Empty(document!.Validate(ValidationRuleSet.GetDefaultRuleSet()));
    }

    [Fact]
    public async Task A_node_serves_the_document() => Assert.Equal(Text, await http.GetStringAsync(OpenApiRoute.Path));

    [Fact]
    public void The_endpoints_are_the_documented_operations_and_need_the_documented_authentication()
    {
        var mapped =
            from endpoint in server.Services.GetRequiredService<EndpointDataSource>().Endpoints
            let resource = endpoint.Metadata.GetRequiredMetadata<Resource>()
            where resource.Path is not (PageRoutes.Index or PageRoutes.Prefix)
            // An endpoint without methods answers those that its path does not support.
            from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []
            select $"{method} {resource.Path} open={resource.Rule == Rule.Open}";
        var documented =
            from path in Document["paths"]!.AsObject()
            from operation in path.Value!.AsObject()
            select $"{operation.Key.ToUpperInvariant()} {Parameter().Replace(path.Key, "")} open={operation.Value!["security"] is JsonArray { Count: 0 }}";

        Assert.Equal(mapped.Order(), documented.Order());
    }

    [Fact]
    public async Task The_responses_for_registers_and_decisions_are_as_documented()
    {
        await ExpectAsync(404, "GET", Register, "a/b");
        await ExpectAsync(201, "PUT", Register, "a/b", "1");
        await ExpectAsync(200, "PUT", Register, "a/b?ttl=1h", "2");
        await ExpectAsync(412, "PUT", Register, "a/b", "3", ("If-None-Match", "*"));
        await ExpectAsync(400, "PUT", Register, "a/b?ttl=0", "3");
        await ExpectAsync(200, "GET", Register, "a/b");
        await ExpectAsync(200, "HEAD", Register, "a/b");
        await ExpectAsync(304, "GET", Register, "a/b", header: ("If-None-Match", "*"));
        await ExpectAsync(412, "GET", Register, "a/b", header: ("If-Match", "\"999\""));
        await ExpectAsync(200, "GET", "/v1/registers");
        await ExpectAsync(204, "DELETE", Register, "a/b");
        await ExpectAsync(404, "GET", Decision, "d");
        await ExpectAsync(200, "POST", Decision, "d", "blue");
        await ExpectAsync(200, "GET", Decision, "d");
        decisions.Failure = new NotAppliedException(NotAppliedReason.NoQuorum, "no quorum");
        await ExpectAsync(503, "POST", Decision, "d", "blue");
        await ExpectAsync(403, "GET", Decision, "d", header: ("Sec-Fetch-Site", "cross-site"));
        await ExpectAsync(401, "GET", Decision, "d", header: ("Authorization", "Bearer wrong"));
    }

    [Fact]
    public async Task The_responses_for_transactions_sessions_and_lists_are_as_documented_and_need_permissions()
    {
        await using var session = await node.Paxos.Registers.OpenSessionAsync(TimeSpan.FromHours(1));
        await using var held = await node.Paxos.Lock("l").AcquireAsync();
        await node.Paxos.DecideAsync("d", "blue");
        (string Method, string Path, string Suffix, string? Body, int ForShop, int ForRoot)[] requests =
        [
            ("POST", "/v1/transactions", "", """{"then": [{"op": "put", "key": "w/1", "text": "", "fence": 2}, {"op": "get", "key": "r/1"}]}""", 200, 200),
            ("POST", "/v1/transactions", "", """{"else": [{"op": "delete", "key": "r/1"}]}""", 403, 200),
            ("PUT", Register, "w/1?fence=1", "", 409, 409),
            ("PUT", Register, $"w/1?session={session.Id}", "", 403, 200),
            ("POST", "/v1/sessions", "", null, 201, 201),
            ("GET", "/v1/sessions", "", null, 403, 200),
            ("PUT", "/v1/sessions/{id}", $"{session.Id}", null, 403, 200),
            ("DELETE", "/v1/sessions/{id}", $"{session.Id}", null, 403, 200),
            ("PUT", "/v1/sessions/{id}", $"{session.Id}", null, 410, 410),
            ("DELETE", "/v1/registers", "?prefix=r/", null, 403, 200),
            ("DELETE", "/v1/registers", "", null, 403, 400),
            ("DELETE", "/v1/registers", "?prefix=w/&limit=1", null, 400, 400),
            ("DELETE", "/v1/fences", "?prefix=w/", null, 403, 200),
            ("GET", "/v1/decisions", "", null, 403, 200),
            ("GET", "/v1/locks", "", null, 403, 200),
            ("GET", "/v1/leases", "?prefix=r/", null, 403, 200),
            ("GET", "/v1/elections", "", null, 403, 200),
        ];
        foreach (var (method, path, rest, body, forShop, forRoot) in requests)
        {
            await ExpectAsync(forShop, method, path, rest, body, ("Authorization", "Bearer shop.secret"));
            await ExpectAsync(forRoot, method, path, rest, body);
        }
    }

    [Fact]
    public async Task The_responses_for_locks_are_as_documented_and_need_permissions()
    {
        const string Lock = "/v1/locks/{name}";
        var (shop, other) = (("Authorization", "Bearer shop.secret"), (LockInputs.SecretHeader, new string('b', 16)));
        await ExpectAsync(400, "POST", Lock, "api");
        await ExpectAsync(403, "POST", Lock, "api", header: shop);
        var secret = (LockInputs.SecretHeader, new string('a', 16));
        await ExpectAsync(200, "POST", Lock, "api?timeout=1h", header: secret);
        var token = (await node.Paxos.ListLocksAsync("api")).Items[0].Token;
        var claim = $"api?ticket={new LockTicket(token, 60_000, "http")}";

        await ExpectAsync(409, "POST", Lock, "api", header: other);
        await ExpectAsync(423, "POST", Lock, "api?timeout=1h&wait=1ms", header: other);
        await ExpectAsync(200, "PUT", Lock, claim, header: secret);
        await ExpectAsync(403, "PUT", Lock, claim, header: shop);
        await ExpectAsync(403, "DELETE", Lock, claim, header: shop);
        await ExpectAsync(403, "DELETE", "/v1/holders", $"?lock=api&token={token}", header: shop);
        await ExpectAsync(409, "DELETE", "/v1/holders", $"?election=api&token={token}");
        await ExpectAsync(200, "DELETE", "/v1/holders", $"?lock=api&token={token}");
        await ExpectAsync(410, "PUT", Lock, claim, header: secret);
        await ExpectAsync(410, "POST", Lock, "api", header: secret);
        await ExpectAsync(200, "DELETE", Lock, claim, header: secret);
    }

    [Fact]
    public async Task The_responses_for_operators_are_as_documented()
    {
        activity.Sample();
        activity.Add("info", "A line.");
        foreach (var path in (string[])["/v1/status", "/v1/activity", "/v1/users", "/v1/backup", "/health/live", "/metrics", "/commands"])
            await ExpectAsync(200, "GET", path);
        await ExpectAsync(200, "GET", "/v1/caller");
        await ExpectAsync(200, "GET", "/v1/last-copy");
        decisions.Protocol = ProtocolNames.Raft;
        await ExpectAsync(200, "GET", "/v1/status");
        decisions.State = NodeState.Forming;
        await ExpectAsync(503, "GET", "/health/ready");
        whyRestartIsNeeded = "Restart the node.";
        await ExpectAsync(503, "GET", "/health/live");
        await ExpectAsync(200, "POST", "/v1/members", body: """{"action":"add","id":"d"}""");
        await ExpectAsync(200, "POST", "/v1/init");
        await ExpectAsync(200, "POST", "/v1/healing", body: """{"paused":false}""");
        await ExpectAsync(200, "POST", "/v1/accept-results", body: """{"machine":"stock"}""");
        await ExpectAsync(400, "POST", "/v1/accept-results", body: "{}");
        await ExpectAsync(200, "POST", "/v1/leader", body: """{"id":"a"}""");
        await ExpectAsync(204, "PUT", "/v1/users/{name}", "ann", """{"read":["a"]}""");
        await ExpectAsync(409, "PUT", "/v1/users/{name}", "ann", """{"read":["b"]}""");
        await ExpectAsync(204, "PUT", "/v1/permissions/{name}", "ann", """{"read":["b"]}""");
        await ExpectAsync(204, "DELETE", "/v1/users/{name}", "ann");
        await ExpectAsync(404, "PUT", "/v1/permissions/{name}", "ann", """{"read":["b"]}""");
        await ExpectAsync(200, "GET", "/commands/{name}", "ruok");
        await ExpectAsync(503, "GET", "/v1/zookeeper/nodes");
    }

    [Fact]
    public async Task The_responses_for_scenarios_are_as_documented()
    {
        await ExpectAsync(200, "GET", "/v1/scenarios");
        await ExpectAsync(200, "GET", "/v1/scenarios/{name}", "1");
        await ExpectAsync(200, "GET", "/v1/scenarios/{name}", "17-the-second-proposer?what-if=true");
        await ExpectAsync(404, "GET", "/v1/scenarios/{name}", "none");
        await ExpectAsync(400, "POST", "/v1/scenarios", body: "nonsense");
    }

    /// <param name="rest">Follows the path, in the place of its parameter.</param>
    private async Task ExpectAsync(int status, string method, string path, string rest = "", string? body = null, (string, string)? header = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), Parameter().Replace(path, "") + rest);
        request.Content = body is null ? null : new StringContent(body);
        if (header is var (name, value))
            request.Headers.Add(name, value);
        using var response = await http.SendAsync(request);

        Assert.Equal(status, (int)response.StatusCode);
        var where = $"{method} {path} {status}";
        var code = (method, status) is ("GET", 304) ? "default" : $"{status}";
        var documented = Resolve(Document["paths"]![path]?[method.ToLowerInvariant()]?["responses"]![code], where);
        foreach (var sent in ApiHeaders.Where(each => response.Headers.NonValidated.Contains(each) || response.Content.Headers.NonValidated.Contains(each)))
            Resolve(documented["headers"]?[sent], $"{where} {sent}");
        var content = await response.Content.ReadAsStringAsync();
        if (content.Length == 0)
            return;
        var type = response.Content.Headers.ContentType?.MediaType ?? "*/*";
        var media = Resolve(documented["content"]?[type], $"{where} {type}");
        if (type.EndsWith("json", StringComparison.Ordinal))
            Check(JsonNode.Parse(content), media["schema"], where);
    }

    // Stricter than JSON Schema: a field that the schema does not name is an error.
    private static void Check(JsonNode? value, JsonNode? reference, string where)
    {
        var schema = Resolve(reference, where);
        // The document uses oneOf only for an object or null.
        if (schema["oneOf"] is JsonArray choices)
        {
            Check(value, choices[value is null ? 1 : 0], where);
            return;
        }
        var types = schema["type"] is JsonArray several ? Texts(several) : [$"{schema["type"]}"];
        Assert.True(types.Contains(TypeOf(value)) || (TypeOf(value) == "integer" && types.Contains("number")), $"{where} is {TypeOf(value)}.");
        if (schema["enum"] is { } allowed)
            Assert.Contains($"{value}", Texts(allowed));
        foreach (var item in value as JsonArray ?? [])
            Check(item, schema["items"], $"{where}[]");
        if (value is not JsonObject fields)
            return;
        Assert.All(Texts(schema["required"]), name => Assert.True(fields.ContainsKey(name), $"{where}.{name} is missing."));
        foreach (var (name, field) in fields)
        {
            if ((schema["properties"]?[name] ?? schema["additionalProperties"]) is var expected and not JsonValue)
                Check(field, expected, $"{where}.{name}");
        }
    }

    private static string TypeOf(JsonNode? value) => value?.GetValueKind() switch
    {
        null => "null",
        JsonValueKind.True or JsonValueKind.False => "boolean",
        JsonValueKind.Number when value.AsValue().TryGetValue<long>(out _) => "integer",
        var kind => $"{kind}".ToLowerInvariant(),
    };

    private static List<string> Texts(JsonNode? array) => [.. (array as JsonArray ?? []).Select(item => $"{item}")];

    private static JsonNode Resolve(JsonNode? node, string where)
    {
        Assert.True(node is not null, $"{where} is not documented.");
        return node["$ref"] is { } target ? $"{target}".Split('/').Skip(1).Aggregate(Document, (parent, name) => parent[name]!) : node;
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();
}
