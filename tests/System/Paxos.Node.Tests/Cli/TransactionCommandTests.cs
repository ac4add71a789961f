using System.Text;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.Node.Http;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Cli;

public sealed class TransactionCommandTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    private HttpServer server = null!;

    public async Task InitializeAsync() => server = await HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), new NodeDecisions(node.Paxos), node.Paxos.Registers, _ => { }) { Lists = node.Paxos });

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    [Fact]
    public async Task The_exit_code_names_the_branch_and_a_value_stays_on_its_line()
    {
        const string Json = """
            {"if": [{"key": "t", "exists": false}], "Then": [{"op": "put", "key": "t", "text": "1\n2", "ttl": 3600}], "else": [{"op": "get", "key": "t"}]}
            """;
        Assert.StartsWith("then ", await RunAsync(0, "txn -", Json));
        Assert.EndsWith(@" t 1\n2", await RunAsync(4, "txn -", "\uFEFF" + Json));
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("""{"then": [{"op": "put", "key": "a", "text": [1]}]}""", "string in quotes")]
    [InlineData("{", "line 1")]
    [InlineData("""{"compare": []}""", "$.compare")]
    [InlineData("""{"if": [{"key": "a", "version": 1}], "if": []}""", "twice")]
    [InlineData("""{"if": [{"key": "a"}]}""", "if[0]: Give exactly one")]
    [InlineData("""{"then": [null]}""", "then[0]")]
    [InlineData("""{"then": [{"op": "put", "key": "a", "value": "plain text"}]}""", "base64")]
    [InlineData("""{"then": [{"op": "put", "key": "a", "text": "", "fence": 0}]}""", "token is 0")]
    public async Task An_invalid_transaction_names_the_cause(string json, string cause) => Assert.Contains(cause, await RunAsync(2, "txn -", json));

    [Theory]
    [InlineData("--odd", "--prefix=--odd")]
    [InlineData("star/*", "--prefix -- star/*")]
    public async Task The_remedies_for_a_doubtful_key_and_prefix_work(string key, string prefix)
    {
        Assert.Equal(0, (await CommandLineRun.Of("set", "--endpoints", server.Url, "--", key, "v")).ExitCode);
        Assert.Equal(new(0, "1\n", ""), await CommandLineRun.Of(["delete", "--endpoints", server.Url, .. prefix.Split(' ')]));
    }

    [Fact]
    public async Task Cas_keeps_the_deadline_and_the_session_and_set_replaces_them()
    {
        var session = await RunAsync(0, "session open --timeout 1h");
        var version = await RunAsync(0, $"set kept 1 --session {session} --ttl 1h");

        version = await RunAsync(0, $"cas kept {version} 2 --fence 3");
        var kept = (await node.Paxos.Registers.ReadAsync("kept"))!;
        await RunAsync(0, $"set kept 3 --if-version {version}");

        Assert.Equal((true, session), (kept.Ttl is not null, $"{kept.Session}"));
        Assert.True(await node.Paxos.Registers.ReadAsync("kept") is { Ttl: null, Session: null });
        await RunAsync(0, $"session close {session}");
        await RunAsync(0, "delete kept");
    }

    [Fact]
    public async Task Sessions_fences_and_prefixes_work_from_a_shell()
    {
        var session = await RunAsync(0, "session open --timeout 1h");
        await RunAsync(0, $"set s/1 v --session {session} --fence 5");
        await RunAsync(0, $"session renew {session}");
        Assert.Equal($"{session} timeout 3600s: s/1", await RunAsync(0, "session list"));
        Assert.Contains($"\"session\": {session}", await RunAsync(0, "get s/1 --json"));
        Assert.Equal("1", await RunAsync(0, $"session close {session}"));
        Assert.Contains("has ended", await RunAsync(1, $"session renew {session} --every 1s"));
        Assert.Contains("token 5", await RunAsync(4, "delete s/1 --fence 4"));
        Assert.Equal("1", await RunAsync(0, "delete --prefix s/ --tokens-only"));
        Assert.Contains("nothing is at", await RunAsync(4, "delete s/1 --fence 4"));
        var version = await RunAsync(0, "set s/1 v --fence 4 --ttl 1h");
        Assert.Contains($"has the version {version}", await RunAsync(4, "set s/1 v --fence 4 --if-absent"));
        Assert.Contains("--all", await RunAsync(2, "delete --prefix "));
        Assert.Contains("excludes", await RunAsync(2, "delete --prefix s/ --if-version 1"));
        Assert.Equal("1", await RunAsync(0, "delete s/ --prefix"));
        await RunAsync(0, "delete --all --prefix ");
    }

    [Theory]
    [InlineData("set KEY v --if-absent", 4)]
    [InlineData("set KEY v --if-version 999999", 4)]
    [InlineData("cas KEY 999999 v", 4)]
    [InlineData("delete KEY --if-version 999999", 4)]
    [InlineData("delete KEY/missing", 4)]
    [InlineData("get KEY/missing", 1)]
    [InlineData("set KEY v --fence 4", 4)]
    [InlineData("set KEY v --fence 5", 0)]
    [InlineData("set KEY v --session 999999", 1)]
    [InlineData("cas KEY nonsense v", 2)]
    [InlineData("decide KEY mine", 0)]
    [InlineData("decide KEY other", 4)]
    [InlineData("decide KEY other --json", 4)]
    [InlineData("wait KEY/missing --timeout 0", 124)]
    public async Task Only_a_write_that_loses_exits_with_4(string command, int exitCode)
    {
        var key = $"loss/{Guid.NewGuid():N}";
        await RunAsync(0, $"set {key} v --fence 5");
        await RunAsync(0, $"decide {key} mine");
        await RunAsync(exitCode, command.Replace("KEY", key, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--prefix dry/", 0, @"^12\s+(dry/0\d\s+){9}dry/09$")]
    [InlineData("dry/1 --prefix", 0, @"^2\s+dry/10\s+dry/11$")]
    [InlineData("--prefix dry/11 --json", 0, @"""count"": 1,\s+""keys"": \[\s+""dry/11""")]
    [InlineData("--prefix dry/none", 0, "^0$")]
    [InlineData("--prefix ", 2, "Add --all")]
    [InlineData("--prefix dry/ --tokens-only", 2, "excludes --tokens-only")]
    [InlineData("dry/00", 2, "--dry-run needs --prefix")]
    public async Task A_dry_run_prints_the_count_and_the_first_keys_and_deletes_nothing(string words, int exitCode, string printed)
    {
        await node.Paxos.Registers.TransactAsync(
            new() { Then = [.. Enumerable.Range(0, 12).Select(number => RegisterStep.Put($"dry/{number:00}", new byte[1]))] });

        Assert.Matches(printed, await RunAsync(exitCode, $"delete --dry-run {words}"));
        Assert.Equal("12", await RunAsync(0, "delete --prefix dry/"));
    }

    [Fact]
    public async Task Lists_have_one_line_for_each_name()
    {
        await Task.WhenAll("cab".Select(name => node.Paxos.DecideAsync($"{name}", "\n")));
        await using var leader = await node.Paxos.Election("e").CampaignAsync("mine");
        Assert.Equal("a \\n\nb \\n", await RunAsync(0, "list decisions --limit 2"));
        Assert.EndsWith($"token {leader.Token}, value mine", await RunAsync(0, "list elections"));
    }

    [Fact]
    public async Task An_interrupted_watcher_gets_the_rest_of_the_transaction()
    {
        using var http = new HttpClient();
        using var source = new EventSource(http, $"{server.Url}/v1/registers?prefix=w/&watch=true");
        await source.OpenAsync();
        await source.NextAsync();
        await node.Paxos.Registers.TransactAsync(new() { Then = [.. ((string[])["w/1", "w/2", "x"]).Select(key => RegisterStep.Put(key, new byte[30_000]))] });
        var first = await source.NextAsync();
        await source.OpenAsync();

        var second = await source.NextAsync();
        Assert.Contains("\"more\":true", first.Data);
        Assert.StartsWith("{\"key\":\"w/2\"", second.Data);
        Assert.DoesNotContain("\"more\"", second.Data);
    }

    private async Task<string> RunAsync(int exitCode, string command, string input = "")
    {
        var run = await CommandLineRun.Of(
            process => process with { OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(input)) }, [.. command.Split(' '), "--endpoints", server.Url]);
        Assert.True(run.ExitCode == exitCode, $"{command}: {run}");
        return (run.Output + run.Error).Trim();
    }
}
