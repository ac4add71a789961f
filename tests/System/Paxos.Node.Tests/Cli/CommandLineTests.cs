using Paxos.Node.Cli;
using Paxos.Verification.Cli;

namespace Paxos.Node.Tests.Cli;

/// <summary>A mistake leads to exit code 2, and to a line that says how to correct it.</summary>
public sealed class CommandLineTests
{
    [Theory]
    [InlineData("set k v --ttl @", "x", "...' is no duration")]
    [InlineData("set k v --ttl=@", "x ", "...' is no duration")]
    [InlineData("set k v --@", "x", "there is no option '--xxx")]
    [InlineData("status --endpoints a:1,ftp://@", "x", "...' is no http://HOST:PORT")]
    public async Task A_usage_error_quotes_only_the_start_of_a_long_word(string line, string part, string says)
    {
        var filler = string.Concat(Enumerable.Repeat(part, 50_000));
        string[] words = [.. line.Split(' ').Select(word => word.Replace("@", filler, StringComparison.Ordinal))];

        var run = await CommandLineRun.Of(process => process, words);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains(says, run.Error);
        Assert.InRange(run.Error.Length, 1, 400);
    }

    [Theory]
    [InlineData("there is no command 'decid'. Did you mean 'decide'?", "decid", "a", "b")]
    [InlineData("there is no option '--htp-port'. Did you mean '--http-port'?", "up", "--htp-port", "80")]
    [InlineData("--protocol: there is no protocol 'rafft'. Use paxos or raft.", "up", "--protocol", "rafft")]
    [InlineData("--nodes: 'x' is no whole number from 1 to 9", "up", "--nodes", "x")]
    [InlineData("--nodes: '10' is no whole number from 1 to 9", "up", "--nodes", "10")]
    [InlineData("--http-port: 3 nodes need the ports 65534 to 65536, but the highest is 65535", "up", "--http-port", "65534")]
    [InlineData("without --config FILE a node also needs --members", "node", "--id", "a")]
    [InlineData("--join: use either --join or --bootstrap", "node", "--id", "a", "--data", "d", "--members", "a=h:1", "--join", "--bootstrap")]
    [InlineData("--id: 'x' is not one of --members (a). A node that joins them needs --join, and also --bind", "node", "--id", "x", "--data", "d", "--members", "a=h:1", "--join")]
    [InlineData("paxos members add: ID: 'a b' is no node id", "members", "add", "a b")]
    [InlineData("ADDRESS: 'h' is no HOST:PORT", "members", "replace", "a", "h")]
    [InlineData("paxos members: there is no command 'ad'", "members", "ad", "a")]
    [InlineData("paxos leader transfer: ID is missing.", "leader", "transfer")]
    [InlineData("paxos leader: the subcommand is missing: transfer.", "leader")]
    [InlineData("--id: 'x' is not one of --members (a)", "node", "--id", "x", "--data", "d", "--members", "a=h:1")]
    [InlineData("--id: 'a b' is no node id", "node", "--id", "a b", "--data", "d", "--members", "a=h:1")]
    [InlineData("--members: the id 'a' is there twice", "node", "--id", "a", "--data", "d", "--members", "a=h:1,a=h:2")]
    [InlineData("--members: h:1 is the address of 'a' and of 'b'", "node", "--id", "a", "--data", "d", "--members", "a=h:1,b=h:1")]
    [InlineData("--members: 'a' is no ID=HOST:PORT", "node", "--id", "a", "--data", "d", "--members", "a")]
    [InlineData("--members a: 'h' is no HOST:PORT", "node", "--id", "a", "--data", "d", "--members", "a=h")]
    [InlineData("'70000' is no port", "node", "--id", "a", "--data", "d", "--members", "a=h:1", "--bind", "h:70000")]
    [InlineData("--http: '::1:80': put an IPv6 address in brackets", "node", "--id", "a", "--data", "d", "--members", "a=h:1", "--http", "::1:80")]
    [InlineData("HTTPS needs a certificate", "node", "--id", "a", "--data", "d", "--members", "a=h:1", "--http", "https://h:80")]
    [InlineData("tokens need HTTPS", "node", "--id", "a", "--data", "d", "--members", "a=h:1", "--users")]
    [InlineData("The user has no permission", "users", "add", "ann")]
    [InlineData("No key can begin with", "users", "add", "ann", "--read", "/a")]
    [InlineData("The user admin is built in", "users", "add", "admin", "--read", "")]
    [InlineData("--data: the directory's name is empty", "node", "--id", "a", "--data", "", "--members", "a=h:1")]
    [InlineData("no-such-file.conf", "node", "--config", "no-such-file.conf")]
    [InlineData("--config: '.' is a directory: name a file.", "node", "--config", ".")]
    [InlineData("--out: there is no directory 'no-such-folder'", "torture", "--steps", "1", "--out", "no-such-folder")]
    [InlineData("DIRECTORY: there is no directory 'no-such-folder'", "zookeeper", "import", "no-such-folder")]
    [InlineData("NAME: The name is empty", "decide", "", "blue")]
    [InlineData("NAME: The name 'a//b' has an empty segment", "decide", "a//b", "blue")]
    [InlineData("NAME is not UTF-8", "decide", "a\uFFFD", "blue")]
    [InlineData("VALUE is empty", "decide", "color", "")]
    [InlineData("VALUE is not UTF-8", "decide", "color", "\uD800")]
    [InlineData("paxos decide: NAME is missing.", "decide")]
    [InlineData("paxos decide: VALUE is missing.", "decide", "color")]
    [InlineData("'red' is one argument too many", "decide", "color", "blue", "red")]
    [InlineData("--endpoints: 'ftp://x' is no http://HOST:PORT", "decide", "color", "blue", "--endpoints", "ftp://x")]
    [InlineData("--endpoints: it names no endpoint", "status", "--endpoints", ",")]
    [InlineData("--acceptors: '9' is no whole number from 1 to 5", "check", "--acceptors", "9")]
    [InlineData("takes 0 to 1 proposers, not 2", "check", "--acceptors", "1")]
    [InlineData("'no-such' is neither a built-in scenario nor a file", "scenario", "no-such")]
    [InlineData("--svg: say which scenario to draw", "scenario", "--svg", "x.svg")]
    [InlineData("'commit-old-terms' is no known mistake. Did you mean 'commit-old-term'?", "scenario", "--mistake", "commit-old-terms")]
    [InlineData("--mistake: a mistake has its own scenario", "scenario", "5", "--mistake", "commit-old-term")]
    [InlineData("--readers: the check of a log", "check", "--protocol", "raft", "--readers", "1")]
    [InlineData("--op: there is no operation 'wirte'. Use one of write, read, local-read, decide, lease, txn, transfer. Did you mean 'write'?", "bench", "--op", "wirte")]
    [InlineData("--size: a decision has at most 65536 bytes", "bench", "--op", "decide", "--size", "65537")]
    [InlineData("--op transfer needs --over client and --keys 2 or more", "bench", "--op", "transfer", "--over", "http")]
    [InlineData("--op transfer needs --over client and --keys 2 or more", "bench", "--op", "transfer", "--keys", "1")]
    [InlineData("--groups: only registers have groups", "bench", "--op", "decide", "--groups", "1")]
    [InlineData("--groups: '10001' is no whole number from 1 to 10000", "bench", "--groups", "10001")]
    [InlineData("--watches: watches need an operation that writes registers. Use --op write or --op lease", "bench", "--op", "read", "--watches", "1")]
    [InlineData("--watches: '100001' is no whole number from 0 to 100000", "bench", "--watches", "100001")]
    [InlineData("--size: with --watches, each value contains the time of its write. Use 16 bytes or more", "bench", "--watches", "1", "--size", "15")]
    [InlineData("--rate: 2 operations per second renew each of 40 leases only every 20 s, but a lease expires after 30 s. To be safe, use a rate of 3 or more", "bench", "--op", "lease", "--rate", "2", "--clients", "40")]
    [InlineData("give either KEY or --prefix P", "watch")]
    [InlineData("paxos certificates: NAME=HOST is missing.", "certificates", "d")]
    [InlineData("NAME=HOST: 'a=h:1': 'h:1' is neither a host name nor an address. Write it without a port.", "certificates", "d", "a=h:1")]
    [InlineData("NAME=HOST: 'a/b' is no node id", "certificates", "d", "a/b=h")]
    [InlineData("NAME=HOST: 'a' is there twice", "certificates", "d", "a=h", "a")]
    [InlineData("NAME=HOST: the authority uses the file authority.pem. Choose another name.", "certificates", "d", "authority")]
    [InlineData("--certificate: there is no file 'no-such.pem'", "lock", "x", "--certificate", "no-such.pem", "--", "true")]
    [InlineData("--from: 'x' is no revision", "watch", "color", "--from", "x")]
    [InlineData("--from: '4-00ab' is no revision or position", "watch", "color", "--from", "4-00ab")]
    [InlineData("--keys: '0' is no whole number", "bench", "--keys", "0")]
    [InlineData("--clients: '0' is no whole number", "bench", "--clients", "0")]
    [InlineData("paxos lock: COMMAND is missing.", "lock", "reports")]
    [InlineData("paxos lock: NAME is empty", "lock", "", "--", "true")]
    [InlineData("there is no option '--wiat'. Did you mean '--wait'?", "lock", "--wiat", "5", "reports", "--", "true")]
    [InlineData("there is no option '--wiat'. Did you mean '--wait'?", "lock", "reports", "--wiat", "5", "--", "true")]
    [InlineData("--timeout: '0' is not from 1 to 86400 seconds", "lock", "reports", "--timeout", "0", "--", "true")]
    [InlineData("this command has no option '--prefix'. These have it: get, delete, watch, ", "status", "--prefix", "k")]
    [InlineData("there is no option '--tll'. Did you mean '--ttl'?", "set", "--tll", "5", "k", "v")]
    [InlineData("there is no option '--cacert'. Did you mean '--authority'?", "--cacert", "ca.pem", "get", "k")]
    [InlineData("there is no command 'put'. Did you mean 'set'?", "put", "k", "v")]
    [InlineData("there is no command 'gte'", "help", "gte")]
    [InlineData("--endpoints needs a command", "--endpoints", "h:1")]
    [InlineData("--ttl needs a value: --ttl DURATION.", "set", "k", "v", "--ttl")]
    [InlineData("--ttl is there more than once.", "set", "k", "v", "--ttl", "1", "--ttl", "2")]
    [InlineData("--ttl: '1,5' is no duration", "set", "k", "v", "--ttl", "1,5")]
    [InlineData("--ttl: '1:30' is no duration", "set", "k", "v", "--ttl", "1:30")]
    [InlineData("--size: '4x' is no whole number from 1 to 1048576. The units are", "bench", "--size", "4x")]
    [InlineData("--if-absent is on or off, and cannot be 'maybe'", "set", "k", "--if-absent=maybe")]
    [InlineData("use 'paxos set --if-absent'", "cas", "k", "0", "v")]
    [InlineData("--keys-only needs --prefix", "get", "k", "--keys-only")]
    [InlineData("--local takes no value after a space. Leave out 'yes', or write --local=yes.", "get", "k", "--local", "yes")]
    [InlineData("'--endpoints' is one argument too many", "set", "--", "k", "v", "--endpoints")]
    [InlineData(@"'x\ny' is one argument too many", "get", "k", "x\ny")]
    [InlineData("ID: 'a b' is no node id", "members", "--", "remove", "a b")]
    [InlineData("--count prints one number", "get", "--prefix", "k", "--count", "--limit", "1")]
    [InlineData("--raw prints one value", "get", "--prefix", "k", "--raw")]
    [InlineData("--endpoints: 'localhost' is no HOST:PORT", "status", "--endpoints", "localhost")]
    [InlineData("Leave out '/v1'", "status", "--endpoints", "http://h:1/v1")]
    [InlineData("':8080' has no host", "status", "--endpoints", ":8080")]
    [InlineData("FILE: there is no directory 'no-such-folder'", "backup", "no-such-folder/x")]
    [InlineData("FILE: '.' is a directory", "backup", ".")]
    [InlineData("--save: there is no directory 'no-such-folder'", "users", "add", "ann", "--read", "a", "--save", "no-such-folder/x")]
    [InlineData("--svg: there is no directory 'no-such-folder'", "scenario", "5", "--svg", "no-such-folder/x.svg")]
    [InlineData("--cluster NEW-NAME. To stop the old cluster", "restore", "-", "--id", "a", "--data", "new")]
    [InlineData("--cluster NEW-NAME. To stop the old cluster", "recover", ".", "--data", "new")]
    [InlineData("--data: the path is empty", "restore", "x", "--id", "a", "--data", "")]
    [InlineData("there is no script for 'fish'", "completion", "fish")]
    public async Task A_mistake_is_named_and_ends_with_exit_code_2(string says, params string[] args)
    {
        var run = await CommandLineRun.Of(args);

        Assert.Contains(says, run.Error);
        Assert.Equal(2, run.ExitCode);
        Assert.Empty(run.Output);
    }

    // Not in the first tier, because only Linux has a directory that even root cannot write.
    [Fact]
    [Trait("Tier", "ci")]
    public Task A_directory_that_cannot_be_written_is_named() => A_mistake_is_named_and_ends_with_exit_code_2(
        "--out: no file can be written into '/proc'", "torture", "--steps", "1", "--out", "/proc");

    [Fact]
    public async Task A_name_or_value_that_is_too_long_is_told_the_limit()
    {
        Assert.Contains("the limit is 512", (await CommandLineRun.Of("decide", new string('n', 513), "blue")).Error);
        Assert.Contains("the limit is 65536", (await CommandLineRun.Of("decide", "color", new string('v', 65537))).Error);
        Assert.Contains("the limit is 512", (await CommandLineRun.Of("lock", new string('n', 513), "--", "true")).Error);
    }

    [Theory]
    [InlineData(127, "there is no command 'no-such-command'", "no-such-command")]
    [InlineData(127, "there is no command './no-such-file'", "./no-such-file")]
    public async Task Lock_names_a_command_that_cannot_run_before_it_waits(int exitCode, string says, string command)
    {
        var run = await CommandLineRun.Of("lock", "reports", "--", command);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(says, run.Error);
    }

    [UnixFact]
    public Task Lock_names_a_file_that_is_not_executable() =>
        Lock_names_a_command_that_cannot_run_before_it_waits(126, "/etc/passwd is not executable", "/etc/passwd");

    [Fact]
    public async Task A_token_is_not_sent_without_encryption()
    {
        using var directory = new TemporaryDirectory();
        var file = directory["file"];
        await File.WriteAllTextAsync(file, "secret");
        var run = await CommandLineRun.Of("status", "--endpoints", "http://h:80", "--token-file", file);

        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Contains("would get the token without encryption", run.Error);
    }

    [Fact]
    public async Task No_command_at_all_shows_the_help()
    {
        var run = await CommandLineRun.Of();

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("decide <NAME> <VALUE>", run.Output);
    }

    [Fact]
    public async Task Help_is_no_mistake() => Assert.Equal(0, (await CommandLineRun.Of("decide", "--help")).ExitCode);

    [Fact]
    public async Task A_mistake_is_shown_next_to_the_right_run()
    {
        var list = await CommandLineRun.Of("scenario", "--mistake");
        var shown = await CommandLineRun.Of("scenario", "--mistake", "commit-old-term");

        Assert.Contains("commit-old-term\n  A leader commits an entry of an earlier term", list.Output.ReplaceLineEndings("\n"));
        Assert.Equal(0, shown.ExitCode);
        Assert.Contains("≠   ✗", shown.Output);
    }

    [Fact]
    public async Task Scenarios_are_listed_played_and_drawn()
    {
        using var directory = new TemporaryDirectory();
        var svg = directory["svg"];
        await File.WriteAllTextAsync(svg, "an older picture");
        var list = await CommandLineRun.Of("scenario");
        var played = await CommandLineRun.Of("scenario", "01-all-goes-well", "--svg", svg);

        Assert.Equal(0, list.ExitCode);
        Assert.Contains("01-all-goes-well", list.Output);
        Assert.Equal(0, played.ExitCode);
        Assert.Contains("blue is chosen", played.Output);
        Assert.StartsWith("<svg", File.ReadAllText(svg));
    }

    [Fact]
    public async Task The_picture_in_the_readme_is_what_its_scenario_draws()
    {
        using var directory = new TemporaryDirectory();
        var svg = directory["svg"];
        await CommandLineRun.Of("scenario", "5", "--svg", svg);
        Assert.Equal(File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", "proposer-dies-during-accept.svg")), File.ReadAllText(svg));
    }

    [Fact]
    public async Task A_mistake_in_a_scenario_file_is_told_with_file_and_line()
    {
        using var directory = new TemporaryDirectory();
        var file = directory["file"];
        File.WriteAllText(file, "nodes a b c\ndecide a blue\ndeliver Promise b->a\n");

        var run = await CommandLineRun.Of("scenario", file);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains($"{file}:3: ", run.Error);
    }

    [Fact]
    public async Task An_expectation_of_a_scenario_that_is_not_so_is_no_mistake_of_usage()
    {
        using var directory = new TemporaryDirectory();
        var file = directory["file"];
        File.WriteAllText(file, "log a b c\nstand a\nrun\nexpect leader b\n");

        var run = await CommandLineRun.Of("scenario", file);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"{file}:4: 'expect leader b' is not so: a leads", run.Error);
    }

    [Fact]
    public async Task A_check_that_saw_every_state_says_how_many_and_one_that_gave_up_fails()
    {
        var complete = await CommandLineRun.Of("check", "--proposers", "1", "--rounds", "1", "--crashes", "0");
        var gaveUp = await CommandLineRun.Of("check", "--max-states", "100");

        Assert.Equal(0, complete.ExitCode);
        Assert.Matches(@"[\d,]+ states, [\d,]+ transitions, depth \d+, ", complete.Output);
        Assert.Equal(1, gaveUp.ExitCode);
        Assert.Contains("Gave up", gaveUp.Output);
    }

    [Theory]
    [InlineData("decide", "color", "blue")]
    [InlineData("status")]
    [InlineData("watch", "color")]
    [InlineData("lock", "reports", "dotnet")]
    public async Task When_no_endpoint_can_be_reached_the_option_is_named(params string[] command)
    {
        var nobody = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";

        var run = await CommandLineRun.Of(["--endpoints", nobody, .. command]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("none of --endpoints could be reached", run.Error);
        Assert.Contains(nobody, run.Error + run.Output);
    }

    [Fact]
    public async Task Up_names_a_port_that_is_in_use()
    {
        using var taken = FreePorts.Listen();

        var run = await CommandLineRun.Of("up", "--http-port", $"{taken.Port}");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains($"--http-port: 127.0.0.1:{taken.Port} is in use", run.Error);
    }
}

internal sealed record CommandLineRun(int ExitCode, string Output, string Error)
{
    public static Task<CommandLineRun> Of(params string[] args) => Of(process => process, args);

    public static async Task<CommandLineRun> Of(Func<Surroundings, Surroundings> change, params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        var plain = new Surroundings(TextWriter.Synchronized(output), TextWriter.Synchronized(error));
        var process = change(plain);
        var exitCode = args is ["torture" or "check", ..] ? await VerificationProgram.RunAsync(args, process)
            : NativeCli.CanRun(args, process, plain) ? await NativeCli.RunAsync(args, process)
            : await CommandLine.RunAsync(args, process);
        return new CommandLineRun(exitCode, output.ToString(), error.ToString());
    }
}
