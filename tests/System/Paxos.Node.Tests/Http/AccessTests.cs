using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.Remoting.Security;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.Http;

/// <summary>Which user may send which request. All servers here use HTTPS, and know one user for each kind of permission.</summary>
public sealed class AccessTests : IAsyncLifetime, IDisposable
{
    private const string Nobody = "nobody";

    private static readonly User[] Users =
    [
        new() { Name = "reader", Read = ["a/"] },
        new() { Name = "writer", Write = ["a/"] },
        new() { Name = "lead", Admin = ["a/"] },
        new() { Name = "reader-of-all", Read = [""] },
        new() { Name = "root", Admin = [""] },
    ];

    // The path of the resource, a request, and the users who may send it. Every route must be here.
    private static readonly (string Route, string Method, string Target, string Allowed)[] Table =
    [
        (DecisionRoute.Prefix, "GET", "/v1/decisions/a/x", "reader writer lead reader-of-all root"),
        (DecisionRoute.Prefix, "POST", "/v1/decisions/a/x", "writer lead root"),
        (DecisionRoute.Prefix, "GET", "/v1/decisions/b", "reader-of-all root"),
        (RegisterRoutes.Prefix, "GET", "/v1/registers/a/x", "reader writer lead reader-of-all root"),
        (RegisterRoutes.Prefix, "HEAD", "/v1/registers/a/x", "reader writer lead reader-of-all root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/a/x", "writer lead root"),
        (RegisterRoutes.Prefix, "DELETE", "/v1/registers/a/x", "writer lead root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/b", "root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/ab", "root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/A/x", "root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/a%2Fx", "writer lead root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/%61/x", "writer lead root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/a%252Fx", "root"),
        (RegisterRoutes.Prefix, "PUT", "/v1/registers/%EF%BD%81/x", "root"),
        (RegisterRoutes.All, "GET", "/v1/registers?prefix=a/", "reader writer lead reader-of-all root"),
        (RegisterRoutes.All, "GET", "/v1/registers?prefix=a%2Fx", "reader writer lead reader-of-all root"),
        (RegisterRoutes.All, "GET", "/v1/registers?prefix=a", "reader-of-all root"),
        (RegisterRoutes.All, "GET", "/v1/registers", "reader-of-all root"),
        (StatusRoutes.Status, "GET", "/v1/status", "reader writer lead reader-of-all root"),
        (MetricsRoute.Path, "GET", "/metrics", "reader writer lead reader-of-all root"),
        (StatusRoutes.Live, "GET", "/health/live", "nobody reader writer lead reader-of-all root"),
        (StatusRoutes.Ready, "GET", "/health/ready", "nobody reader writer lead reader-of-all root"),
        (PageRoutes.Index, "GET", "/", "nobody reader writer lead reader-of-all root"),
        (PageRoutes.Prefix, "GET", "/page/style.css", "nobody reader writer lead reader-of-all root"),
        (OpenApiRoute.Path, "GET", "/openapi.json", "nobody reader writer lead reader-of-all root"),
        (ActivityRoute.Path, "GET", "/v1/activity", "reader writer lead reader-of-all root"),
        (ScenarioRoutes.All, "GET", "/v1/scenarios", "reader writer lead reader-of-all root"),
        (ScenarioRoutes.Prefix, "GET", "/v1/scenarios/1", "reader writer lead reader-of-all root"),
        (MemberRoutes.Init, "POST", "/v1/init", "root"),
        (MemberRoutes.Members, "POST", "/v1/members", "root"),
        (MemberRoutes.Leader, "POST", "/v1/leader", "root"),
        (MemberRoutes.Healing, "POST", "/v1/healing", "root"),
        (AcceptResultsRoute.Path, "POST", "/v1/accept-results", "root"),
        (CallerRoute.Path, "GET", "/v1/caller", "reader writer lead reader-of-all root"),
        (UserPaths.All, "GET", "/v1/users", "lead root"),
        (UserPaths.Prefix, "PUT", "/v1/users/new", "lead root"),
        (UserPaths.Prefix, "DELETE", "/v1/users/reader", "lead root"),
        (UserPaths.Prefix, "DELETE", "/v1/users/root", "root"),
        (UserPaths.Permissions, "PUT", "/v1/permissions/reader", "lead root"),
        (BackupRoute.Path, "GET", "/v1/backup", "root"),
        (BackupRoute.LastCopyPath, "GET", "/v1/last-copy", "root"),
        (ZooKeeperRoutes.All, "GET", "/commands", "reader-of-all root"),
        (ZooKeeperRoutes.Prefix, "GET", "/commands/conf", "reader-of-all root"),
        (ZooKeeperRoutes.Nodes, "GET", "/v1/zookeeper/nodes", "root"),
        (ZooKeeperRoutes.Import, "POST", "/v1/zookeeper/import", "root"),
    ];

    private readonly TemporaryDirectory directory = new();
    private readonly Dictionary<string, string> tokens = [];
    private readonly UserDirectory directoryOfUsers = new(TimeSpan.FromHours(1), TimeProvider.System);
    private readonly StandInRegisters registers = new();
    private readonly RecentActivity activity = new(new CallTimes(TimeProvider.System), TimeProvider.System);
    private readonly List<string> audit = [];
    private readonly List<Exception> mistakes = [];
    private StandInUserLog log = null!;
    private HttpServer server = null!;

    public static IEnumerable<object[]> Requests => Table.Select(row => (object[])[row.Method, row.Target, row.Allowed]);

    public async Task InitializeAsync()
    {
        Assert.Equal(0, (await CommandLineRun.Of("certificates", directory.Path, "a=127.0.0.1", "admin=127.0.0.1", "reader")).ExitCode);
        File.Move(PathOf("admin"), PathOf("node-admin"));
        Assert.Equal(0, (await CommandLineRun.Of("certificates", directory.Path, "admin")).ExitCode);
        log = new StandInUserLog(directoryOfUsers.NewMachine());
        directoryOfUsers.Open(log);
        foreach (var user in Users)
            await AddAsync(user);
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), registers, mistakes.Add)
        {
            Members = new MemberHttpTests.StandInMembers(),
            ZooKeeper = new ZooKeeperAdmin(),
            Https = new ServerCertificates("HTTPS", PathOf("a"), PathOf("authority"), NoLogger.Instance),
            Users = directoryOfUsers,
            Audit = audit.Add,
            Backup = (_, _) => Task.CompletedTask,
            LastCopy = (_, _) => Task.CompletedTask,
            AcceptResults = (_, _) => Task.FromResult<IReadOnlyList<string>>([]),
            Activity = activity,
        });
    }

    public async Task DisposeAsync()
    {
        await server.DisposeAsync();
        Assert.Empty(mistakes);
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Every_route_is_in_the_table()
    {
        var endpoints = server.Services.GetRequiredService<EndpointDataSource>().Endpoints;
        var paths = endpoints.Select(endpoint => endpoint.Metadata.GetRequiredMetadata<Resource>().Path);
        Assert.Equal(paths.Distinct().Order(), Table.Select(row => row.Route).Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Requests))]
    [Trait("Tier", "ci")]
    public async Task Only_users_with_the_permission_may_send_a_request(string method, string target, string allowed)
    {
        // The users with fewer permissions come first, because an allowed request may remove a user.
        foreach (var user in (string[])[Nobody, .. Users.Select(each => each.Name)])
        {
            using var client = Client(tokens.GetValueOrDefault(user));
            using var request = new HttpRequestMessage(new HttpMethod(method), server.Url + target);
            if (method is "PUT" or "POST")
                request.Content = new StringContent(target == "/v1/users/new" ? """{"read":["a/x"]}""" : "x");
            using var response = await client.SendAsync(request);

            var refusal = user == Nobody ? HttpStatusCode.Unauthorized : HttpStatusCode.Forbidden;
            if (allowed.Split(' ').Contains(user))
                Assert.False(response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden, $"{user}: {(int)response.StatusCode}");
            else
                Assert.True(response.StatusCode == refusal, $"{user}: {response.StatusCode}");
        }
    }

    [Theory]
    [InlineData("reader", false)]
    [InlineData("lead", false)]
    [InlineData("reader-of-all", true)]
    public async Task Only_users_who_may_read_everything_see_the_events_because_they_contain_names(string user, bool isAllowed)
    {
        activity.Add("warning", "The acceptor of secret/name stopped.");
        using var client = Client(tokens[user]);

        var answer = await client.GetStringAsync($"{server.Url}/v1/activity");

        Assert.Equal(isAllowed, answer.Contains("secret/name", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("writer", null, """{"user":{"name":"writer","read":[],"write":["a/"],"admin":[]}}""")]
    [InlineData(Nobody, "reader", """{"user":{"name":"reader","read":["a/"],"write":[],"admin":[]}}""")]
    [InlineData(Nobody, "admin", """{"user":{"name":"admin","read":[],"write":[],"admin":[""]}}""")]
    [InlineData("lead", "admin", """{"user":{"name":"lead","read":[],"write":[],"admin":["a/"]}}""")]
    public async Task A_caller_sees_its_name_and_permissions_but_no_token_hash(string user, string? certificate, string expected)
    {
        using var client = Client(tokens.GetValueOrDefault(user), certificate);

        Assert.Equal(expected, await client.GetStringAsync($"{server.Url}/v1/caller"));
    }

    [Fact]
    public async Task The_first_admin_has_a_certificate_and_a_node_named_admin_is_no_user()
    {
        var added = await RunAsync("admin", "users", "add", "app", "--write", "app/", "--read", "");
        Assert.Equal(0, added.ExitCode);
        var token = directory["token"];
        await File.WriteAllTextAsync(token, added.Output);
        Assert.Equal(0, (await RunAsync(null, "set", "app/x", "1", "--token-file", token)).ExitCode);

        var forbidden = await RunAsync(null, "set", "b", "1", "--token-file", token);
        Assert.Equal(1, forbidden.ExitCode);
        Assert.Contains("User app has no permission 'write' for 'b'", forbidden.Error);
        var listed = await RunAsync("admin", "users", "list");
        Assert.Matches("app +read ''  write 'app/'", listed.Output);
        var stranger = await RunAsync("node-admin", "users", "list");
        Assert.Equal(1, stranger.ExitCode);
        Assert.Contains("CN=admin names no user. A user's certificate needs the URI paxos://client/admin", stranger.Error);

        Assert.Equal(0, (await RunAsync("admin", "users", "remove", "app")).ExitCode);
        var removed = await RunAsync(null, "get", "app/x", "--token-file", token);
        Assert.Equal(2, removed.ExitCode);
        Assert.Contains("The token is wrong, or its user was removed", removed.Error);
        Assert.Equal(["User admin at 127.0.0.1 added user app.", "User admin at 127.0.0.1 removed user app."], audit);
        Assert.DoesNotContain(added.Output.Trim(), forbidden.Error + removed.Error + listed.Output);
    }

    [Fact]
    public async Task A_certificate_names_its_user()
    {
        Assert.Equal(0, (await RunAsync("reader", "get", "--prefix", "a/")).ExitCode);
        Assert.Equal(1, (await RunAsync("reader", "set", "a/x", "1")).ExitCode);
        Assert.Equal(0, (await RunAsync("admin", "users", "remove", "reader")).ExitCode);
        Assert.Contains("The certificate is for reader, but there is no such user", (await RunAsync("reader", "get", "a/x")).Error);
    }

    [Fact]
    public async Task Who_administers_some_keys_gives_no_permission_for_others()
    {
        using var client = Client(tokens["lead"]);
        using var more = await client.PutAsync($"{server.Url}/v1/users/new", new StringContent("""{"read":["a/"],"write":["b"]}"""));
        Assert.Equal(HttpStatusCode.Forbidden, more.StatusCode);
        using var none = await client.PutAsync($"{server.Url}/v1/users/new", new StringContent("{}"));
        Assert.Equal(HttpStatusCode.BadRequest, none.StatusCode);
        Assert.Empty(audit);
    }

    [Fact]
    public async Task A_watch_ends_when_its_user_is_removed()
    {
        using var client = Client(tokens["reader"]);
        using var response = await client.GetAsync(
            $"{server.Url}/v1/registers?prefix=a/&watch=true", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(0, (await RunAsync("admin", "users", "remove", "reader")).ExitCode);
        Assert.Equal(0, (await RunAsync("admin", "set", "a/secret", "hidden")).ExitCode);

        var events = await response.Content.ReadAsStringAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Contains("The user was removed.", events);
        Assert.DoesNotContain("a/secret", events);
    }

    [Fact]
    public async Task Two_users_may_choose_the_same_idempotency_key()
    {
        foreach (var user in (string[])["writer", "lead", "writer"])
        {
            using var client = Client(tokens[user]);
            client.DefaultRequestHeaders.Add(RepeatHeaders.IdempotencyKey, "order-1");
            using var response = await client.PutAsync($"{server.Url}/v1/registers/a/{user}", new StringContent(user));
            Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        }
    }

    [Fact]
    public async Task Who_is_removed_while_sending_a_request_changes_nothing()
    {
        using var client = Client(tokens["lead"]);
        using var request = new HttpRequestMessage(HttpMethod.Put, $"{server.Url}/v1/users/new");
        request.Content = new LateContent(() => RunAsync("admin", "users", "remove", "lead"), """{"admin":["a/"]}""");
        // The client sends the body when the server has checked the user.
        request.Headers.ExpectContinue = true;
        using var response = await client.SendAsync(request);
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Equal(["User admin at 127.0.0.1 removed user lead."], audit);
    }

    [Theory]
    [InlineData("Basic cmVhZGVyOng=")]
    [InlineData("Bearer")]
    [InlineData("Bearer reader.")]
    [InlineData("Bearer reader.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("Bearer admin.")]
    public async Task A_wrong_token_is_refused_also_with_a_certificate(string authorization)
    {
        using var client = Client(null, "admin");
        client.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", authorization);
        using var response = await client.GetAsync($"{server.Url}/v1/status");
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Equal("Bearer", response.Headers.WwwAuthenticate.ToString());
    }

    private async Task AddAsync(User user)
    {
        tokens[user.Name] = Token.Create(user.Name);
        Assert.True(await log.ApplyAsync(new UserChange(user.Name, null, user with { TokenHash = Token.Hash(tokens[user.Name]) })));
    }

    private HttpClient Client(string? token, string? certificate = null)
    {
        // The commands check the server's certificate. Here, only the client matters.
        var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
        };
        if (certificate is not null)
            handler.ClientCertificates.Add(X509Certificate2.CreateFromPemFile(PathOf(certificate)));
        var client = new HttpClient(handler);
        if (token is not null)
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return client;
    }

    private Task<CommandLineRun> RunAsync(string? certificate, params string[] command) => CommandLineRun.Of(
    [
        .. command, "--endpoints", server.Url, "--authority", PathOf("authority"),
        .. certificate is null ? (string[])[] : ["--certificate", PathOf(certificate)],
    ]);

    private string PathOf(string name) => directory[$"{name}.pem"];
}
