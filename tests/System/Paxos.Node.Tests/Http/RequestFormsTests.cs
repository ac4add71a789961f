using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.Http;

/// <summary>Common spellings of a request give the same result as the documented one, and no input is silently ignored.</summary>
[Trait("Tier", "ci")]
public sealed class RequestFormsTests(RealNode real) : IClassFixture<RealNode>
{
    private const string Hash = "abababababababababababababababababababababababababababababababab";
    private const string Secret = "Paxos-Lock-Secret: abababababababab";
    private const string Ticket = "7.15000.aHR0cA";

    private static readonly JsonNode Document = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "openapi.json")))!;

    // A request is "METHOD target", and then a header or a JSON body. The input takes the place of the '@'.
    private static readonly Form[] Forms =
    [
        new("GET /v1/registers", "prefix", "GET /v1/registers?@", "prefix=b", "Prefix=b", "prefx=b"),
        new("GET /v1/registers", "after", "GET /v1/registers?@", "after=a", "AFTER=a", "aftr=a"),
        new("GET /v1/registers", "limit", "GET /v1/registers?@", "limit=1", "Limit=+1+", "limt=1"),
        new("GET /v1/registers", "consistency", "GET /v1/registers?@", "consistency=local", "Consistency=Local", "consistancy=local"),
        new("GET /v1/registers", "watch", "GET /v1/registers?@", "watch=true", "watch", "wacth=true"),
        new("GET /v1/registers", "watch", "GET /v1/registers?@", "watch=false", "watch=0", "wach=0"),
        new("GET /v1/registers", "Last-Event-ID", "GET /v1/registers?watch=1 @", "Last-Event-ID: 1", "last-event-id: 1", "Last-Event-Ids: 1"),
        new("GET /v1/registers/{key}", "consistency", "GET /v1/registers/a?@", "consistency=local", "consistency=LOCAL", "consitency=local"),
        new("GET /v1/registers/{key}", "watch", "GET /v1/registers/a?@", "watch=true", "Watch=True", "watc=true"),
        new("GET /v1/registers/{key}", "watch", "GET /v1/registers/a?@", "watch=true", "watch=yes", "watchh=1"),
        new("GET /v1/registers/{key}", "Last-Event-ID", "GET /v1/registers/a?watch @", "Last-Event-ID: 1", "LAST-EVENT-ID: 1", "LastEventID: 1"),
        new("GET /v1/registers/{key}", "If-Match", "GET /v1/registers/a @", "If-Match: \"9\"", "if-match: \"8\",\"9\"", "IfMatch: \"9\""),
        new("GET /v1/registers/{key}", "If-None-Match", "GET /v1/registers/a @", "If-None-Match: \"1\"", "If-None-Match: W/\"1\"", "If-Non-Match: *"),
        new("PUT /v1/registers/{key}", "ttl", "PUT /v1/registers/a?@", "ttl=300", "TTL=5m", "tll=300"),
        new("PUT /v1/registers/{key}", "If-Match", "PUT /v1/registers/a @", "If-Match: \"1\"", "If-Match: *", "If_Match: *"),
        new("PUT /v1/registers/{key}", "If-None-Match", "PUT /v1/registers/a @", "If-None-Match: *", "If-None-Match: \"1\"", "If-No-Match: *"),
        new("PUT /v1/registers/{key}", "Idempotency-Key", "PUT /v1/registers/a @", "Idempotency-Key: k", "idempotency-key: k", "X-Idempotency-Key: k"),
        new("DELETE /v1/registers/{key}", "If-Match", "DELETE /v1/registers/a @", "If-Match: \"1\"", "If-Match: \"9\", \"1\"", "IfMatch: *"),
        new("DELETE /v1/registers/{key}", "If-None-Match", "DELETE /v1/registers/a @", "If-None-Match: *", "If-None-Match: W/\"1\"", "IfNoneMatch: *"),
        new("DELETE /v1/registers/{key}", "Idempotency-Key", "DELETE /v1/registers/a @", "Idempotency-Key: k", "IDEMPOTENCY-KEY: k", "IdempotencyKey: k"),
        new("GET /v1/activity", "after", "GET /v1/activity?@", "after=1", "After=1+", "afte=1"),
        new("GET /v1/zookeeper/nodes", "path", "GET /v1/zookeeper/nodes?@", "path=/a", "Path=%2Fa", "pth=/a"),
        new("GET /v1/zookeeper/nodes", "after", "GET /v1/zookeeper/nodes?@", "after=a", "After=a", "atfer=a"),
        new("GET /commands/{name}", "traceMask", "GET /commands/set_trace_mask?@", "traceMask=4", "trace_mask=4", "traceMsk=4"),
        new("GET /v1/scenarios/{name}", "protocol", "GET /v1/scenarios/41?@", "protocol=raft", "Protocol=Raft", "protocl=raft"),
        new("GET /v1/scenarios/{name}", "what-if", "GET /v1/scenarios/17?@", "what-if=true", "whatIf", "wat-if=true"),
        new("POST /v1/scenarios", "protocol", "POST /v1/scenarios?@ \uFEFFlog a", "protocol=raft", "protocol=RAFT", "protokol=raft"),
        new("POST /v1/members", "action", """POST /v1/members {@,"id":"d"}""", "\"action\":\"add\"", "\"Action\":\"Add\"", "\"acton\":\"add\""),
        new("POST /v1/members", "id", """POST /v1/members {"action":"add",@}""", "\"id\":\"d\"", "\"ID\":\" d \"", "\"ids\":\"d\""),
        new("POST /v1/members", "address", """POST /v1/members {"action":"add","id":"d",@}""", "\"address\":\"h:1\"", "\"Address\":\" h:1\"", "\"adress\":\"h:1\""),
        new("POST /v1/healing", "paused", "POST /v1/healing @", """{"paused":false}""", "\uFEFF{\"Paused\":false}", """{"pause":false}"""),
        new("POST /v1/accept-results", "machine", "POST /v1/accept-results {@}", "\"machine\":\"a\"", "\"Machine\":\" a\"", "\"machin\":1"),
        new("POST /v1/leader", "id", "POST /v1/leader @", """{"id":"a"}""", "\uFEFF{\"Id\":\"a\"}", """{"di":"a"}"""),
        .. KeyForms("PUT /v1/users/{name}", "PUT /v1/users/ann @\n{\"read\":[\"a\"]}"),
        .. KeyForms("DELETE /v1/users/{name}", "DELETE /v1/users/ann @"),
        .. KeyForms("PUT /v1/permissions/{name}", "PUT /v1/permissions/ann @\n{\"read\":[\"a\"]}"),
        .. ((string[])["read", "write", "admin"]).Select(field => new Form(
            "PUT /v1/permissions/{name}", field, """PUT /v1/permissions/ann {"@":["a"]}""", field, field.ToUpperInvariant(), field + "s")),
        new("PUT /v1/users/{name}", "name", """PUT /v1/users/ann {"read":["a"],@}""", "\"name\":\"ann\"", "\"Name\":\"ann\"", "\"nam\":\"ann\""),
        new("PUT /v1/users/{name}", "read", "PUT /v1/users/ann @", """{"read":["a"]}""", "\uFEFF{\"Read\":[\"a\"]}", """{"raed":["a"]}"""),
        new("PUT /v1/users/{name}", "write", "PUT /v1/users/ann @", """{"write":["a"]}""", """{"WRITE":["a"]}""", """{"writes":["a"]}"""),
        new("PUT /v1/users/{name}", "admin", "PUT /v1/users/ann @", """{"admin":["a"]}""", """{"Admin":["a"]}""", """{"admn":["a"]}"""),
        new("PUT /v1/users/{name}", "tokenHash", """PUT /v1/users/ann {"read":["a"],@}""",
            $"\"tokenHash\":\"{Hash}\"", $"\"token_hash\":\"{Hash.ToUpperInvariant()}\"", $"\"tokenHsh\":\"{Hash}\""),
    ];

    // No stand-in serves these, so they share one node.
    private static readonly Form[] FormsOfRealNode =
    [
        new("PUT /v1/registers/{key}", "session", "PUT /v1/registers/owned?@", "session=7", "Session=7+", "sesion=7"),
        new("PUT /v1/registers/{key}", "keep-lifetime", "PUT /v1/registers/absent?@ If-Match: \"1\"",
            "keep-lifetime=true", "keepLifetime", "keep-liftime=true"),
        new("PUT /v1/registers/{key}", "fence", "PUT /v1/registers/fenced?@", "fence=1", "FENCE=1", "fense=1"),
        new("DELETE /v1/registers/{key}", "fence", "DELETE /v1/registers/fenced?@", "fence=1", "Fence=+1", "fenc=1"),
        new("GET /v1/decisions/{name}", "wait", "GET /v1/decisions/absent?@", "wait=0.01", "Wait=10ms", "wiat=1"),
        new("DELETE /v1/decisions", "prefix", "DELETE /v1/decisions?dry-run&@", "prefix=old/", "Prefix=old%2F", "prefx=old/"),
        new("DELETE /v1/decisions", "below", "DELETE /v1/decisions?dry-run&prefix=old/&@", "below=old/5", "BELOW=old/5", "belw=old/5"),
        new("DELETE /v1/decisions", "force", "DELETE /v1/decisions?dry-run&prefix=old/&@", "force=true", "Force", "forse=true"),
        new("DELETE /v1/decisions", "dry-run", "DELETE /v1/decisions?force&prefix=old/&@", "dry-run=true", "dryRun", "dry-rum=true"),
        new("POST /v1/locks/{name}", "timeout", $"POST /v1/locks/t?@ {Secret}", "timeout=3600s", "Time-Out=1h", "timout=300"),
        new("POST /v1/locks/{name}", "wait", $"POST /v1/locks/w?timeout=1h&@ {Secret}", "wait=true", "Wait", "wiat=true"),
        new("POST /v1/locks/{name}", "holder", $"POST /v1/locks/h?timeout=1h&@ {Secret}", "holder=web", "Holder=web", "holdr=web"),
        SecretForm("POST", "timeout=1h"),
        .. ((string[])["PUT", "DELETE"]).SelectMany(method => (Form[])
        [
            SecretForm(method, $"ticket={Ticket}"),
            new($"{method} /v1/locks/{{name}}", "ticket", $"{method} /v1/locks/absent?@ {Secret}",
                $"ticket={Ticket}", $"Ticket=%22{Ticket}%22", $"tiket={Ticket}"),
        ]),
        new("DELETE /v1/holders", "lock", "DELETE /v1/holders?token=1&@", "lock=absent", "Lock=absent", "lok=absent"),
        new("DELETE /v1/holders", "election", "DELETE /v1/holders?token=1&@", "election=absent", "ELECTION=absent", "electon=absent"),
        new("DELETE /v1/holders", "token", "DELETE /v1/holders?lock=absent&@", "token=1", "Token=+1", "tokn=1"),
        new("GET /v1/sessions", "after", "GET /v1/sessions?@", "after=9007199254740992", "After=9007199254740992", "aftr=1"),
        new("GET /v1/sessions", "limit", "GET /v1/sessions?after=9007199254740992&@", "limit=1", "LIMIT=1", "limt=1"),
        new("POST /v1/sessions", "timeout", "POST /v1/sessions?@", "timeout=300", "Time-Out=5m", "timout=300"),
        new("DELETE /v1/sessions/{id}", "Idempotency-Key", "DELETE /v1/sessions/7 @", "Idempotency-Key: s", "idempotency-key: s", "IdempotencyKey: s"),
        new("POST /v1/transactions", "Idempotency-Key", "POST /v1/transactions @\n{\"if\":[{\"key\":\"a\",\"version\":0}]}",
            "Idempotency-Key: t", "idempotency-key: t", "IdempotencyKey: t"),
        new("POST /v1/transactions", "if", """POST /v1/transactions {"@":[{"key":"a","exists":true}]}""", "if", "If", "iff"),
        new("POST /v1/transactions", "then", """POST /v1/transactions {"@":[{"op":"get","key":"a"}]}""", "then", "THEN", "than"),
        new("POST /v1/transactions", "else", """POST /v1/transactions {"@":[{"op":"get","key":"a"}]}""", "else", "Else", "els"),
        .. ((string[])["registers", "fences"]).SelectMany(kind => (Form[])
        [
            new($"DELETE /v1/{kind}", "prefix", $"DELETE /v1/{kind}?@", "prefix=f", "Prefix=f", "prefx=f"),
            new($"DELETE /v1/{kind}", "all", $"DELETE /v1/{kind}?@", "all=true", "ALL", "alll=true"),
            new($"DELETE /v1/{kind}", "Idempotency-Key", $"DELETE /v1/{kind}?all @", $"Idempotency-Key: {kind}", $"idempotency-key: {kind}", "IdempotencyKey: k"),
        ]),
        .. RepeatForms("PUT /v1/registers/{key}", "PUT /v1/registers/owned?session=7 @"),
        .. RepeatForms("DELETE /v1/registers/{key}", "DELETE /v1/registers/absent @"),
        .. RepeatForms("DELETE /v1/registers", "DELETE /v1/registers?prefix=absent @"),
        .. RepeatForms("DELETE /v1/fences", "DELETE /v1/fences?prefix=absent @"),
        .. RepeatForms("DELETE /v1/sessions/{id}", "DELETE /v1/sessions/7 @"),
        .. RepeatForms("POST /v1/transactions", "POST /v1/transactions @\n{\"if\":[{\"key\":\"a\",\"version\":0}]}"),
        .. ((string[])["GET /v1/decisions", "GET /v1/locks", "GET /v1/leases", "GET /v1/elections"]).SelectMany(list => (Form[])
        [
            new(list, "prefix", $"{list}?@", "prefix=b", "Prefix=b", "prefx=b"),
            new(list, "after", $"{list}?@", "after=a", "AFTER=a", "aftr=a"),
            new(list, "limit", $"{list}?@", "limit=1", "Limit=+1+", "limt=1"),
        ]),
        .. ((string[])["GET /v1/locks", "GET /v1/leases", "GET /v1/elections"])
            .Select(list => new Form(list, "name", $"{list}?@", "name=b", "Name=b", "nme=b")),
    ];

    public static TheoryData<string, string, string, string, string> Rows()
    {
        var rows = new TheoryData<string, string, string, string, string>();
        foreach (var form in Forms.Concat(FormsOfRealNode))
            rows.Add(form.Name, form.Request, form.Clean, form.Ordinary, form.Typo);
        return rows;
    }

    [Fact]
    public void Every_documented_parameter_header_and_field_has_a_row() =>
        Assert.Empty(Documented(withFields: true).Except(Forms.Concat(FormsOfRealNode).Select(form => $"{form.Operation} {form.Name}")));

    [Fact]
    public async Task The_operations_take_the_documented_parameters_and_headers()
    {
        await using var node = await Rig.StartAsync(real: real);
        var taken =
            from endpoint in node.Server.Services.GetRequiredService<EndpointDataSource>().Endpoints
            let resource = endpoint.Metadata.GetRequiredMetadata<Resource>()
            let inputs = endpoint.Metadata.GetMetadata<RequestInputs>()
            where inputs is not null && resource.Path is not (PageRoutes.Index or PageRoutes.Prefix)
            from name in inputs.Parameters.Concat(inputs.Headers)
            select $"{endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods[0]} {resource.Path} {name}";
        var documented = Documented(withFields: false)
            .Select(input => Regex.Replace(input, @"\{\w+\}", ""));

        Assert.Equal(documented.Order(), taken.Order());
    }

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task An_ordinary_form_has_the_result_of_the_clean_one_and_a_typo_gets_a_hint(
        string name, string request, string clean, string ordinary, string typo)
    {
        var node = FormsOfRealNode.Any(form => form.Request == request) ? real : null;
        var expected = await SendAsync(request.Replace("@", clean, StringComparison.Ordinal), real: node);

        Assert.NotEqual(400, expected.Status);
        Assert.Equal("", expected.Warnings);
        Assert.Equal(expected, await SendAsync(request.Replace("@", ordinary, StringComparison.Ordinal), real: node));
        var mistyped = await SendAsync(request.Replace("@", typo, StringComparison.Ordinal), real: node);
        Assert.Contains($"Did you mean '{name}'?", mistyped.Status == 400 ? mistyped.Body : mistyped.Warnings);
    }

    [Theory]
    [InlineData("GET /v1/registers/a?_=123", 200, "'_' was ignored")]
    [InlineData("GET /v1/registers/a?%0A%C3%BC=1", 200, "'??' was ignored")]
    [InlineData("GET /v1/registers/a?ttl=10", 200, "'ttl' was ignored")]
    [InlineData("GET /v1/registers/a Last-Event-ID: 1", 200, "lacks watch=true")]
    [InlineData("GET /v1/registers?watch&limit=1", 200, "'limit' was ignored")]
    [InlineData("GET /v1/registers?prefix=/a", 200, "begins with a slash")]
    [InlineData("GET /v1/registers/a?token=3", 200, "'token' was ignored")]
    [InlineData("PUT /v1/registers/a If-Match: W/\"1\"", 412, "weak ETag")]
    [InlineData("POST /v1/scenarios?_=1 log a", 200, "'_' was ignored")]
    [InlineData("GET /v1/status If-Match: *", 200, "'If-Match' was ignored")]
    [InlineData("GET /v1/scenarios/1?what-if=true", 200, "no recording")]
    public async Task An_input_without_effect_on_a_read_gets_a_warning(string request, int status, string warning)
    {
        var result = await SendAsync(request);

        Assert.Equal(status, result.Status);
        Assert.Contains(warning, result.Warnings);
    }

    [Theory]
    [InlineData("GET /v1/registers//a", 400, "The key '/a' begins with a slash")]
    [InlineData("GET /v1/registers/a/", 400, "The key 'a/' ends with a slash")]
    [InlineData("GET /v1/decisions/a//b", 400, "The name 'a//b' has an empty segment")]
    [InlineData("GET /v1/status/", 404, "Did you mean '/v1/status'?")]
    [InlineData("GET /V1/Registers/Key", 404, "Did you mean '/v1/registers/Key'?")]
    [InlineData("GET /v1/register/a/b", 404, "Did you mean '/v1/registers/a/b'?")]
    [InlineData("GET /v1/registers/a?consistency=locl", 400, "Did you mean 'local'?")]
    [InlineData("POST /v1/leader", 400, "The body is empty")]
    [InlineData("POST /v1/leader {}", 400, "'id' is missing")]
    [InlineData("""POST /v1/leader {"id":"a","Id":"b"}""", 400, "twice")]
    [InlineData("""POST /v1/leader {"\ud800":"a"}""", 400, "not Unicode")]
    [InlineData("""PUT /v1/users/ann {"read":"a,b"}""", 400, "'read' has the wrong type")]
    [InlineData("""PUT /v1/users/ann {"admin":""}""", 400, "'admin' has the wrong type")]
    [InlineData("""PUT /v1/users/ann {"admin":true}""", 400, "'admin' has the wrong type")]
    [InlineData("""PUT /v1/users/ann {"admin":[false]}""", 400, "wrong type")]
    [InlineData("""PUT /v1/users/ann {"name":"bob","read":["a"]}""", 400, "the path names another user")]
    [InlineData("PUT /v1/registers/a?fencing_token=3", 400, "takes only ttl, session, fence")]
    [InlineData("PUT /v1/registers/a X-Fencing-Token: 3", 400, "Its parameters are ttl, session, fence")]
    [InlineData("POST /v1/decisions/d If-None-Match: *\nblue", 400, "header 'If-None-Match'")]
    public async Task A_refusal_names_its_cause(string request, int status, string cause)
    {
        var result = await SendAsync(request);

        Assert.Equal(status, result.Status);
        Assert.Contains(cause, result.Body);
    }

    [Theory]
    [InlineData("GET /v1/users")]
    [InlineData("PUT /v1/users/ann {}")]
    public async Task A_node_without_users_says_so(string request)
    {
        var result = await SendAsync(request, hasUsers: false);

        Assert.Equal(404, result.Status);
        Assert.Contains("without --users", result.Body);
    }

    [Theory]
    [InlineData("PUT /v1/registers/a X-Session-Id: 17", "PUT /v1/registers/a")]
    [InlineData("""PUT /v1/users/ann {"read":"a/",/*none*/}""", """PUT /v1/users/ann {"read":["a/"]}""")]
    [InlineData("""POST /v1/healing {"paused":"yes"}""", """POST /v1/healing {"paused":true}""")]
    [InlineData("""POST /v1/leader {"id":1}""", """POST /v1/leader {"id":"1"}""")]
    public async Task A_form_with_one_meaning_works(string typed, string exact) =>
        Assert.Equal(await SendAsync(exact), await SendAsync(typed));

    // HEAD has the handler of GET.
    private static Form[] RepeatForms(string operation, string request) =>
    [
        new(operation, "Paxos-Repeated-Within", request, "Paxos-Repeated-Within: 5", "paxos-repeated-within: 5", "Paxos-Repeated-Witin: 5"),
        new(operation, "Paxos-Clock", request, "Paxos-Clock: other.1", "PAXOS-CLOCK: other.1", "Paxos-Clocks: other.1"),
    ];

    private static Form SecretForm(string method, string query) => new(
        $"{method} /v1/locks/{{name}}", LockInputs.SecretHeader, $"{method} /v1/locks/s?{query} @",
        Secret, Secret.ToLowerInvariant(), "Paxos-Lock-Secrt: a");

    private static Form[] KeyForms(string operation, string request) =>
    [
        new(operation, "Idempotency-Key", request, "Idempotency-Key: u", "idempotency-key: u", "IdempotencyKey: u"),
        .. RepeatForms(operation, request),
    ];

    private static IEnumerable<string> Documented(bool withFields) =>
        from path in Document["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        where operation.Key != "head"
        let parameters = (operation.Value!["parameters"]?.AsArray() ?? []).Select(Resolve).Where(parameter => $"{parameter!["in"]}" != "path")
        let fields = withFields ? Resolve(operation.Value!["requestBody"]?["content"]?["application/json"]?["schema"])?["properties"]?.AsObject() : null
        from name in parameters.Select(parameter => $"{parameter!["name"]}").Concat((fields ?? []).Select(field => field.Key))
        select $"{operation.Key.ToUpperInvariant()} {path.Key} {name}";

    private static JsonNode? Resolve(JsonNode? node) =>
        node?["$ref"] is { } target ? $"{target}".Split('/').Skip(1).Aggregate(Document, (parent, name) => parent[name]!) : node;

    // Each request has its own server, so that two forms meet the same state.
    private static async Task<Result> SendAsync(string text, bool hasUsers = true, RealNode? real = null)
    {
        await using var node = await Rig.StartAsync(hasUsers, real);
        var parts = text.Split(' ', 3);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), node.Server.Url + parts[1]);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", node.RootToken);
        foreach (var line in parts.Skip(2).SelectMany(rest => rest.Split('\n')))
        {
            if (line.Split(": ") is [var name, var value])
                Assert.True(request.Headers.TryAddWithoutValidation(name, value));
            else
                request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(line));
        }
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 });
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var isStream = response.Content.Headers.ContentType?.MediaType == RegisterWatch.ContentType;
        var content = isStream ? "a stream" : await response.Content.ReadAsStringAsync();
        return new Result(
            (int)response.StatusCode,
            // The shared node never repeats a revision or the id of a session.
            real is null ? content : Regex.Replace(content, @"""(revision|id)"":\d+", ""),
            response.Headers.TryGetValues(RequestInputs.WarningHeader, out var warnings) ? string.Join(' ', warnings) : "",
            $"{string.Join(' ', node.Registers.Reads)} {string.Join(' ', node.Registers.Writes.Select(write => (write.Ttl, write.IdempotencyKey)))}");
    }

    private sealed record Form(string Operation, string Name, string Request, string Clean, string Ordinary, string Typo);

    /// <param name="Calls">What the server asked of the registers.</param>
    private sealed record Result(int Status, string Body, string Warnings, string Calls);

    private sealed record Rig(HttpServer Server, StandInRegisters Registers, string RootToken) : IAsyncDisposable
    {
        public static async Task<Rig> StartAsync(bool hasUsers = true, RealNode? real = null)
        {
            var users = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
            var log = new StandInUserLog(users.NewMachine());
            users.Open(log);
            var token = Token.Create("root");
            await log.ApplyAsync(new UserChange("root", null, new User { Name = "root", Admin = [""], TokenHash = Token.Hash(token) }));
            var registers = new StandInRegisters();
            await registers.WriteAsync("a", "1"u8.ToArray());
            await registers.WriteAsync("b", "2"u8.ToArray());
            if (real is not null)
                await real.Paxos.Registers.PutAsync("fenced", "3"u8.ToArray(), new() { FencingToken = 2 });
            var store = real?.Paxos.Registers ?? registers;
            var server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions { HasLeader = true }, store, _ => { })
            {
                Members = new MemberHttpTests.StandInMembers(),
                AcceptResults = (_, _) => Task.FromResult<IReadOnlyList<string>>([]),
                Lists = real?.Paxos,
                ZooKeeper = new ZooKeeperAdmin(),
                Users = hasUsers ? users : null,
                Activity = new RecentActivity(new CallTimes(TimeProvider.System), TimeProvider.System),
            });
            return new Rig(server, registers, token);
        }

        public ValueTask DisposeAsync() => Server.DisposeAsync();
    }
}
