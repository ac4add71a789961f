using System.Net.Http.Headers;
using Paxos.Actors;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.Node.Tests.Http;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Users;

/// <summary><c>paxos users set</c> and its route, with a real log.</summary>
[Trait("Tier", "ci")]
public sealed class PermissionsTests : IAsyncLifetime, IDisposable
{
    private static readonly User Ann = Named("ann") with { Write = ["a/", "b/"] };
    private static readonly User Lead = Named("lead") with { Admin = ["a/"] };
    private static readonly User[] Known = [Ann, Lead, Named("bob") with { Read = ["a/"] }, Named("root") with { Admin = [""] }];

    private readonly UserDirectory users = new(TimeSpan.FromHours(1), TimeProvider.System);
    private readonly TemporaryDirectory directory = new();
    private readonly HttpClient http = new(new SocketsHttpHandler { Expect100ContinueTimeout = Timeout.InfiniteTimeSpan });
    private readonly WaitClock clock = new();
    private readonly List<string> audit = [];
    private readonly List<Exception> mistakes = [];
    private PaxosCluster cluster = null!;
    private HttpServer server = null!;

    private PaxosExtension Node => cluster["a"];

    private NodeDecisions Decisions => new(Node);

    public async Task InitializeAsync()
    {
        cluster = await PaxosCluster.StartAsync(nodes: 1, "paxos.operation-timeout = 60s", PaxosSetup.Empty.WithUsers(users));
        foreach (var user in Known)
            Assert.True(await users.ChangeAsync(new UserChange(user.Name, null, user), default));
        server = await HttpServer.StartAsync(
            new(new HostPort("127.0.0.1", 0), Decisions, Node.Registers, mistakes.Add) { Users = users, Audit = audit.Add, Time = clock });
    }

    public async Task DisposeAsync()
    {
        await server.DisposeAsync();
        await cluster.DisposeAsync();
        Assert.Empty(mistakes);
    }

    public void Dispose()
    {
        http.Dispose();
        directory.Dispose();
    }

    [Theory]
    [InlineData("a/", true)]
    [InlineData("b/", false)]
    public async Task Only_permitted_requests_go_on(string prefix, bool isKept)
    {
        using var watching = Request("ann", "GET /v1/registers?prefix=a/&watch=true");
        using var watch = await http.SendAsync(watching, HttpCompletionOption.ResponseHeadersRead);
        using var opening = Request("ann", "POST /v1/sessions?timeout=1d");
        using var session = await http.SendAsync(opening);
        var id = session.Headers.Location!.OriginalString.Split('/')[^1];
        Assert.Equal(201, await SendAsync("ann", $"PUT /v1/registers/a/owned?session={id}", "1"));
        var wait = SendAsync("ann", "GET /v1/decisions/a/x?wait=1h");
        await clock.HasWait;

        Assert.Equal(0, (await RunAsync("set", "ann", "--write", prefix)).ExitCode);
        await Node.DecideAsync("a/x", "blue");
        await Node.Registers.WriteAsync("a/news", "1"u8.ToArray());

        Assert.Equal(isKept ? 200 : 403, await wait);
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());
        var line = "";
        while (!line.Contains("a/news", StringComparison.Ordinal) && !line.Contains("no permission", StringComparison.Ordinal))
            line = await events.ReadLineAsync() ?? throw new EndOfStreamException("The watch has ended without a reason.");
        Assert.Contains(isKept ? "a/news" : "User ann has no permission 'read' for 'a/'", line);
        Assert.Equal(isKept ? 200 : 410, await SendAsync("ann", $"PUT /v1/sessions/{id}"));
        Assert.Equal(isKept, await Node.Registers.ReadAsync("a/owned") is not null);
        Assert.Equal(Ann with { Write = [prefix] }, await StoredAsync("ann"));
        Assert.Equal(["User root at 127.0.0.1 set the permissions of user ann."], audit);
    }

    [Theory]
    [InlineData("PUT /v1/registers/a/x", "1", "a/", 201)]
    [InlineData("PUT /v1/registers/a/x", "1", "b/", 403)]
    [InlineData("POST /v1/transactions", """{"then":[{"op":"put","key":"a/x","text":"1"}]}""", "a/", 200)]
    [InlineData("POST /v1/transactions", """{"then":[{"op":"put","key":"a/x","text":"1"}]}""", "b/", 403)]
    public async Task A_slow_write_needs_its_permission_when_its_body_arrives(string target, string body, string prefix, int status)
    {
        Assert.Equal(status, await SendLateAsync("ann", target, body, () => RunAsync("set", "ann", "--write", prefix)));
        Assert.Equal(status != 403, await Node.Registers.ReadAsync("a/x") is not null);
    }

    [Theory]
    [InlineData("shop", "shop shop/x ?prefix=shop/")]
    [InlineData("shop/", "shop/x ?prefix=shop/")]
    [InlineData("shop*", "shop shop/x shop-payments/x ?prefix=shop/ ?prefix=shop")]
    [InlineData("", "shop shop/x shop-payments/x ?prefix=shop/ ?prefix=shop ?prefix=")]
    public async Task A_permission_covers_the_keys_that_its_form_says(string permission, string allowed)
    {
        Assert.Equal(0, (await RunAsync("set", "ann", "--write", permission)).ExitCode);
        Assert.Contains($"write '{permission}'", (await RunAsync("list")).Output);

        foreach (var keys in (string[])["shop", "shop/x", "shop-payments/x", "?prefix=shop/", "?prefix=shop", "?prefix="])
        {
            foreach (var method in (string[])["GET", "DELETE"])
            {
                var status = await SendAsync("ann", $"{method} /v1/registers{(keys[0] == '?' ? "" : "/")}{keys}");
                Assert.Equal((method, keys, allowed.Split(' ').Contains(keys)), (method, keys, status != 403));
            }
        }
    }

    [Fact]
    public async Task An_admin_cannot_undo_its_demotion_with_a_request_that_began_before()
    {
        var status = await SendLateAsync(
            "lead", "PUT /v1/permissions/lead", """{"admin":["a/"]}""", () => RunAsync("set", "lead", "--read", "a/"));

        Assert.Equal(403, status);
        Assert.Equal(Lead with { Admin = [], Read = ["a/"] }, await StoredAsync("lead"));
    }

    [Fact]
    public async Task An_admin_of_a_prefix_changes_only_users_that_it_could_remove_and_add()
    {
        (string User, string Body, int Status)[] table =
        [
            ("bob", """{"read":["a/","b/"]}""", 403),
            ("ann", """{"write":["a/"]}""", 403),
            ("root", """{"read":["a/"]}""", 403),
            ("lead", """{"admin":[""]}""", 403),
            ("admin", """{"read":["a/"]}""", 400),
            ("nobody", """{"read":["a/"]}""", 404),
            ("bob", "{}", 400),
            ("bob", """{"read":["a/"],"wirte":["a/"]}""", 400),
            ("bob", $$"""{"read":["a/"],"tokenHash":"{{Lead.TokenHash}}"}""", 400),
        ];
        foreach (var (user, body, status) in table)
            Assert.Equal((user, body, status), (user, body, await SendAsync("lead", $"PUT /v1/permissions/{user}", body)));
        Assert.Equal(Known, (await users.ReadAsync(default)).Values.OrderBy(user => Array.IndexOf(Known, user)));

        Assert.Equal(204, await SendAsync("lead", "PUT /v1/permissions/bob", """{"admin":["a/x/"]}"""));
        Assert.Equal(204, await SendAsync("lead", "PUT /v1/permissions/lead", """{"read":["a/"]}"""));
        Assert.Equal(403, await SendAsync("lead", "PUT /v1/permissions/lead", """{"admin":["a/"]}"""));
    }

    [Fact]
    public async Task A_retry_succeeds_but_does_not_overwrite_a_later_change()
    {
        Task<int> SetAsync() => SendAsync("root", "PUT /v1/permissions/ann", """{"read":["c/"]}""", idempotencyKey: "once");
        Assert.Equal((204, 204), (await SetAsync(), await SetAsync()));
        Assert.Single(audit);

        var next = Ann with { TokenHash = Token.Hash("ann.next") };
        Assert.Equal(0, (await RunAsync("remove", "ann")).ExitCode);
        Assert.Equal(404, await SetAsync());
        Assert.True(await users.ChangeAsync(new UserChange("ann", null, next), default));
        Assert.Equal(422, await SetAsync());
        Assert.Equal(next, await StoredAsync("ann"));
    }

    [Fact]
    public async Task A_change_does_not_bring_back_the_token_of_a_user_who_was_just_replaced()
    {
        var racing = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        var next = Ann with { TokenHash = Token.Hash("ann.next") };
        var log = new StandInUserLog(racing.NewMachine());
        racing.Open(log);
        foreach (var user in Known)
            await log.ApplyAsync(new UserChange(user.Name, null, user));
        log.Overtaking = new UserChange("ann", Ann, next);
        await server.DisposeAsync();
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), Decisions, null, mistakes.Add) { Users = racing });

        Assert.Equal(409, await SendAsync("root", "PUT /v1/permissions/ann", """{"read":["c/"]}"""));
        Assert.Equal(next, (await racing.ReadAsync(default))["ann"]);
    }

    [Fact]
    public async Task The_command_needs_a_permission_and_an_existing_user()
    {
        var (bare, absent) = (await RunAsync("set", "ann"), await RunAsync("set", "nobody", "--read", "a/"));

        Assert.Equal((2, 1), (bare.ExitCode, absent.ExitCode));
        Assert.Contains("Give one or more of read, write and admin", bare.Error);
        Assert.Contains("There is no user nobody", absent.Error);
        Assert.Equal(Ann, await StoredAsync("ann"));
    }

    private static User Named(string name) => new() { Name = name, TokenHash = Token.Hash($"{name}.secret") };

    private async Task<User> StoredAsync(string name) => (await users.ReadAsync(default))[name];

    private Task<CommandLineRun> RunAsync(params string[] command) => RunAtAsync(server.Url, command);

    private async Task<CommandLineRun> RunAtAsync(string endpoints, params string[] command)
    {
        await File.WriteAllTextAsync(directory["token"], "root.secret");
        return await CommandLineRun.Of(["users", .. command, "--endpoints", endpoints, "--token-file", directory["token"]]);
    }

    private HttpRequestMessage Request(string user, string target) =>
        new(new HttpMethod(target.Split(' ')[0]), server.Url + target.Split(' ')[1])
        {
            Headers = { Authorization = new AuthenticationHeaderValue("Bearer", $"{user}.secret") },
        };

    private async Task<int> SendAsync(string user, string target, string? body = null, string? idempotencyKey = null)
    {
        using var request = Request(user, target);
        request.Content = body is null ? null : new StringContent(body);
        if (idempotencyKey is not null)
            request.Headers.Add(RepeatHeaders.IdempotencyKey, idempotencyKey);
        using var response = await http.SendAsync(request);
        return (int)response.StatusCode;
    }

    private async Task<int> SendLateAsync(string user, string target, string body, Func<Task<CommandLineRun>> meanwhile)
    {
        using var request = Request(user, target);
        request.Content = new LateContent(async () => Assert.Equal(0, (await meanwhile()).ExitCode), body);
        // The client sends the body when the server has checked the user.
        request.Headers.ExpectContinue = true;
        using var response = await http.SendAsync(request);
        return (int)response.StatusCode;
    }

    /// <summary>Shows that a request has begun to wait for an hour.</summary>
    private sealed class WaitClock : TimeProvider
    {
        private readonly TaskCompletionSource hasWait = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task HasWait => hasWait.Task;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == TimeSpan.FromHours(1))
                hasWait.TrySetResult();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
