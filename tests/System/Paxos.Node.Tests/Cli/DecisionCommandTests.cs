using System.Net;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.Node.Tests.Http;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Cli;

/// <summary>Waits for decisions and retires them, from a shell and over HTTP.</summary>
public sealed class DecisionCommandTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime, IDisposable
{
    private readonly List<string> audit = [];
    private readonly HttpClient http = new();
    private HttpServer server = null!;

    private long WaitingBytes => node.Paxos.Settings.Buffers.Waits.Bytes;

    private HttpSetup Setup => new(new HostPort("127.0.0.1", 0), new NodeDecisions(node.Paxos), node.Paxos.Registers, _ => { })
    {
        Lists = node.Paxos,
        Audit = audit.Add,
    };

    public async Task InitializeAsync() => server = await HttpServer.StartAsync(Setup);

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task A_shell_previews_and_retires_a_range()
    {
        foreach (var number in "123456")
            await node.Paxos.DecideAsync($"order/{number}", "x");
        Assert.Contains("2 decisions. The newest is 'order/2'.", await RunAsync(0, "retire order/ --below order/3 --dry-run"));
        Assert.Contains("It would be refused", await RunAsync(1, "retire order/ --below order/9 --dry-run"));
        Assert.Contains("among the newest 3", await RunAsync(1, "retire order/ --below order/9"));
        Assert.Contains("Without a bound", await RunAsync(1, "retire order/"));
        Assert.Contains("a whole name", await RunAsync(2, "retire order/ --below 3"));
        Assert.Equal("x", await RunAsync(0, "wait order/1"));
        Assert.Empty(audit);

        Assert.StartsWith("Retired", await RunAsync(0, "retire order/ --below order/3"));

        Assert.EndsWith("retired the names with the prefix 'order/' below 'order/3'.", Assert.Single(audit));
        Assert.Contains("is retired", await RunAsync(1, "decide order/1 y"));
        Assert.Contains("is retired", await RunAsync(1, "wait order/1"));
        Assert.StartsWith("order/3 x", await RunAsync(0, "list decisions --prefix order/"));
        using var gone = await http.GetAsync($"{server.Url}/v1/decisions/order/2");
        Assert.Equal(HttpStatusCode.Gone, gone.StatusCode);
        Assert.Contains("urn:paxos:problem:retired", await gone.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("prefix=safe/&force=true&dryrun=maybe")]
    [InlineData("prefix=safe/&force=true&dry-rum=true")]
    [InlineData("prefix=safe/&force=true&preview=true")]
    [InlineData("prefix=safe/&force=true&before=safe/1")]
    [InlineData("prefix=safe/&force=true&below=")]
    [InlineData("prefix=&force=true")]
    [InlineData("force=true")]
    public async Task A_request_that_may_be_misunderstood_retires_nothing(string query)
    {
        using var answer = await http.DeleteAsync($"{server.Url}/v1/decisions?{query}");
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Null(await node.Paxos.ReadDecisionAsync("safe/0"));
    }

    [Fact]
    public async Task A_shell_waits_until_the_value_is_decided_or_its_time_is_up()
    {
        Assert.Contains("nothing is decided", await RunAsync(124, "wait color --timeout 0"));
        Assert.Contains("nothing is decided", await RunAsync(124, "wait color --timeout 50ms"));
        await Eventually.HoldsAsync(() => Task.FromResult(WaitingBytes == 0), () => "the node has a wait");
        var wait = RunAsync(0, "wait color --json");
        await Eventually.HoldsAsync(() => Task.FromResult(WaitingBytes > 0), () => "the node has no wait");
        await node.Paxos.DecideAsync("color", "blue");
        Assert.Contains("\"value\": \"blue\"", await wait);
        using var wrong = await http.GetAsync($"{server.Url}/v1/decisions/color?wait=soon");
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
    }

    [Theory]
    [InlineData(false, "mine/", HttpStatusCode.Forbidden)]
    [InlineData(true, "mine/", HttpStatusCode.OK)]
    [InlineData(true, "mine", HttpStatusCode.Forbidden)]
    public async Task Only_an_admin_of_the_prefix_retires(bool isAdmin, string prefix, HttpStatusCode expected)
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        var (log, token) = (new StandInUserLog(users.NewMachine()), Token.Create("ann"));
        users.Open(log);
        var ann = new User { Name = "ann", Write = [""], Admin = isAdmin ? ["mine/"] : [], TokenHash = Token.Hash(token) };
        await log.ApplyAsync(new UserChange(ann.Name, null, ann));
        await using var guarded = await HttpServer.StartAsync(Setup with { Users = users });
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var answer = await http.DeleteAsync($"{guarded.Url}/v1/decisions?prefix={prefix}&force=true");
        Assert.Equal(expected, answer.StatusCode);
        Assert.Equal(expected == HttpStatusCode.OK, audit.Exists(line => line.StartsWith("User ann", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("/v1/decisions/of-a-removed-user?wait=true")]
    [InlineData("/v1/backup")]
    [InlineData("/v1/last-copy")]
    public async Task An_open_call_ends_when_its_user_is_removed(string target)
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        var (log, token, isCopying) = (new StandInUserLog(users.NewMachine()), Token.Create("ann"), false);
        users.Open(log);
        var ann = new User { Name = "ann", Admin = [""], TokenHash = Token.Hash(token) };
        await log.ApplyAsync(new UserChange(ann.Name, null, ann));
        await using var guarded = await HttpServer.StartAsync(Setup with { Users = users, Backup = CopyAsync, LastCopy = CopyAsync });
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        var call = http.GetStringAsync(guarded.Url + target);
        await Eventually.HoldsAsync(() => Task.FromResult(target.Contains("wait") ? WaitingBytes > 0 : isCopying), () => "no call is open");

        await log.ApplyAsync(new UserChange(ann.Name, ann, null));

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => call);
        Assert.Equal(isCopying ? null : HttpStatusCode.Unauthorized, failure.StatusCode);
        await Eventually.HoldsAsync(() => Task.FromResult(WaitingBytes == 0), () => "the node has a wait");

        async Task CopyAsync(Stream destination, CancellationToken ct)
        {
            await destination.WriteAsync(new byte[1], ct);
            isCopying = true;
            // The backup stays open until the removal cancels it.
            await Task.Delay(Timeout.Infinite, ct);
        }
    }

    private async Task<string> RunAsync(int exitCode, string command)
    {
        var run = await CommandLineRun.Of([.. command.Split(' '), "--endpoints", server.Url]);
        Assert.True(run.ExitCode == exitCode, $"{command}: {run}");
        return (run.Output + run.Error).Trim();
    }
}
