using System.Collections;
using Paxos.Actors.Exceptions;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Cli;

public sealed class TypedCommandTests : TwoServers
{
    private const string Hostile = "\e]0;title\a\nput 99 admin true\u009b\u202e";
    private const string Escaped = @"\x1b]0;title\x07\nput 99 admin true\u009b\u202e";

    private string Address => new Uri(Servers[0].Url).Authority;

    [Theory]
    [InlineData("{0}")]
    [InlineData("HTTP://{0}/")]
    [InlineData("\"{0}\"")]
    [InlineData("{0}; {0}\r")]
    [InlineData("[\"{0}\"]")]
    public async Task Endpoints_work_as_an_option_and_as_a_variable(string form)
    {
        var list = form.Replace("{0}", Address, StringComparison.Ordinal);
        Assert.Equal(new(0, "1\n", ""), await CommandLineRun.Of("--endpoints", list, "set", "k", "v"));
        foreach (var variable in (string[])["PAXOS_ENDPOINTS", "paxos_endpoints", "Paxos__Endpoints"])
            Assert.Equal(new(0, "v\n", ""), await WithAsync(new() { [variable] = list }, "get", "k"));
    }

    [Theory]
    [InlineData("PAXOS_ENDPOINT", "x", 0, "the variable PAXOS_ENDPOINT has no effect. Did you mean PAXOS_ENDPOINTS?")]
    [InlineData("paxos_endpoints", "x", 2, "the variable paxos_endpoints has no effect, because PAXOS_ENDPOINTS is set")]
    [InlineData("PAXOS_CERTIFICATE", "no-such.pem", 2, "PAXOS_CERTIFICATE: there is no file 'no-such.pem'")]
    [InlineData("PAXOS_AUTHORITY", "'no-such.pem'", 2, "PAXOS_AUTHORITY: there is no file 'no-such.pem'")]
    [InlineData("PAXOS_TOKEN_FILE", "no-such.token", 2, "PAXOS_TOKEN_FILE: Could not find")]
    public async Task A_variable_that_is_wrong_or_has_no_effect_is_named(string variable, string value, int exitCode, string says)
    {
        var run = await WithAsync(new() { ["PAXOS_ENDPOINTS"] = Servers[0].Url, [variable] = value }, "set", "k", "v");
        Assert.Contains(says, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Fact]
    public async Task An_option_overrides_its_variable_also_before_a_subcommand()
    {
        var run = await WithAsync(new() { ["PAXOS_ENDPOINTS"] = "wrong" }, "members", "--endpoints", Address, "list");
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task A_value_cannot_forge_a_line_or_reach_a_terminal_but_a_pipe_gets_it_whole()
    {
        await RunAsync("set", "k", Hostile);
        Assert.Equal($"1 k {Escaped}\n", (await RunAsync("get", "--prefix", "k")).Output);
        Assert.Equal(Hostile + "\n", (await RunAsync("get", "k")).Output);
        foreach (var command in (string[][])[["get", "k"], ["decide", "d", Hostile]])
        {
            var shown = await CommandLineRun.Of(process => process with { IsOutputTerminal = true }, [.. command, "--endpoints", Address]);
            Assert.Equal(Escaped.Replace(@"\n", "\n", StringComparison.Ordinal) + "\n", shown.Output);
        }
        Assert.DoesNotContain('\e', (await RunAsync("get", "k", Hostile)).Error);
    }

    [Theory]
    [InlineData("standard input is empty", "set", "kept", "-")]
    [InlineData("standard input is empty", "cas", "kept", "1", "-")]
    [InlineData("only the help", "set", "kept", "-h")]
    [InlineData("only the help", "set", "--help", "value")]
    [InlineData("only the help", "delete", "kept", "-?")]
    public async Task A_write_that_has_lost_its_value_fails(string cause, params string[] command)
    {
        Assert.Equal(0, (await RunAsync("set", "kept", "old")).ExitCode);

        var (run, _) = await PipeAsync([], command);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(cause, run.Error, StringComparison.Ordinal);
        Assert.Equal("old\n", (await RunAsync("get", "kept")).Output);
    }

    [Fact]
    public async Task Raw_prints_the_bytes_that_were_piped_in()
    {
        byte[] bytes = [0xff, 0, 13, 10];
        Assert.Equal(0, (await PipeAsync(bytes, "set", "k", "-")).Run.ExitCode);
        Assert.Equal(bytes, (await PipeAsync([], "get", "k", "--raw")).Raw);
        Assert.Equal("a\r\n"u8.ToArray(), (await PipeAsync("a\r\n"u8.ToArray(), "decide", "d", "-", "--raw")).Raw);

        var literal = await CommandLineRun.Of(process => process with { OpenInput = () => new MemoryStream(bytes) }, "decide", "--endpoints", Address, "--", "dash", "-");
        Assert.Equal(new(0, "-\n", ""), literal);
    }

    [Theory]
    [InlineData("a/1\na/2\na/3\n", "--prefix", "a/", "--keys-only")]
    [InlineData("a/1\na/2\na/3\n", "a/", "--prefix", "--keys-only", "--limit", "0")]
    [InlineData("1 a/1 v\n2 a/2 v\n", "--prefix", "a/", "--limit", "2")]
    [InlineData("3\n", "--prefix", "a/", "--count")]
    [InlineData("{\"count\":4}\n", "--prefix", "", "--count", "--json")]
    public async Task A_prefix_is_listed_limited_and_counted(string expected, params string[] args)
    {
        foreach (var key in (string[])["a/1", "a/2", "a/3", "b"])
            await RunAsync("set", key, "v");
        Assert.Equal(new(0, expected, ""), await RunAsync(["get", .. args]));
    }

    [Theory]
    [InlineData("there is no option '--locl'. Did you mean '--local'? If it is KEY", "get", "--locl", "--prefix", "--json", "--json")]
    [InlineData("no key can begin with '/a'", "get", "--prefix", "/a")]
    [InlineData("the * in 'a/*' is no wildcard", "get", "--prefix", "a/*")]
    public async Task A_read_takes_a_doubtful_word_with_a_warning(string says, params string[] args)
    {
        var run = await RunAsync(args);
        Assert.Contains($"warning: {says}", run.Error);
        Assert.Equal(0, run.ExitCode);
    }

    [Theory]
    [InlineData("-5")]
    [InlineData("-0.5")]
    [InlineData("---\nkind: yaml")]
    [InlineData("-----BEGIN CERTIFICATE-----")]
    [InlineData("--", "--force")]
    public async Task A_value_that_is_no_option_gets_no_warning(params string[] value) =>
        Assert.Equal(new(0, "1\n", ""), await CommandLineRun.Of(["set", "--endpoints", Address, "k", .. value]));

    [Fact]
    public async Task Set_and_cas_take_a_ttl_with_a_unit()
    {
        await RunAsync("set", "k", "v", "--ttl", "1m30s");
        await RunAsync("cas", "k", "\"1\"", "w", "--ttl", "250ms");
        Assert.Equal([TimeSpan.FromSeconds(90), TimeSpan.FromMilliseconds(250)], First.Writes.Select(write => write.Ttl));
    }

    [Fact]
    public async Task Only_a_missing_key_exits_with_1_and_health_says_whether_all_nodes_serve()
    {
        Assert.Equal(1, (await RunAsync("get", "k")).ExitCode);
        Assert.Contains("does not know a leader yet", (await RunAsync("health")).Output);
        Decisions.HasLeader = true;
        Assert.Equal(new(0, $"http://{Address} serves\n", ""), await RunAsync("health"));
        foreach (var reason in (NotAppliedReason[])[NotAppliedReason.Forming, NotAppliedReason.NoQuorum, NotAppliedReason.Overloaded])
        {
            First.Failure = new NotAppliedException(reason, "not now");
            foreach (var read in (string[][])[["get", "k"], ["get", "--prefix", "k"], ["health"]])
                Assert.Equal(2, (await RunAsync(read)).ExitCode);
        }
        var mixed = await CommandLineRun.Of("health", "--endpoints", Endpoints);
        Assert.Equal((2, true), (mixed.ExitCode, mixed.Output.Contains(" serves\n", StringComparison.Ordinal)));
    }

    private Task<CommandLineRun> RunAsync(params string[] args) => CommandLineRun.Of([.. args, "--endpoints", Address]);

    private static Task<CommandLineRun> WithAsync(Hashtable variables, params string[] args) =>
        CommandLineRun.Of(process => process with { Variables = variables }, args);

    private async Task<(CommandLineRun Run, byte[] Raw)> PipeAsync(byte[] input, params string[] args)
    {
        using var raw = new MemoryStream();
        var run = await CommandLineRun.Of(
            process => process with { OpenInput = () => new MemoryStream(input), OpenOutput = () => raw }, [.. args, "--endpoints", Address]);
        return (run, raw.ToArray());
    }
}
