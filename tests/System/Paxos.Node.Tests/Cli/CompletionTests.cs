using System.Diagnostics;

namespace Paxos.Node.Tests.Cli;

public sealed class CompletionTests
{
    [Theory]
    [InlineData("watch", ":wat")]
    [InlineData("remove replace", "members", ":re")]
    [InlineData("remove replace", "--endpoints", "h:1", "members", ":re")]
    [InlineData("--local --limit", "get", "k", ":--l")]
    [InlineData("paxos raft", "up", "--protocol", ":")]
    [InlineData("zsh", "completion", ":z")]
    [InlineData("", "node", "--config", ":")]
    [InlineData("", "lock", "x", "--", "ls", ":--w")]
    public async Task The_last_word_is_completed(string expected, params string[] words) =>
        Assert.Equal(expected, (await CommandLineRun.Of(["__complete", .. words])).Output.Replace('\n', ' ').Trim());

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("paxos --endpoints http://h:1 members re", "remove replace")]
    [InlineData("paxos up --protocol ", "paxos raft")]
    public async Task Bash_completes_with_the_script(string line, string expected)
    {
        const string Script = """PATH=$1:$PATH; source <(paxos completion bash); COMP_LINE=$2 COMP_POINT=${#2}; _paxos; echo "${COMPREPLY[@]}" """;
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", Script, "-", AppContext.BaseDirectory, line]) { RedirectStandardOutput = true })!;
        Assert.Equal(expected, (await bash.StandardOutput.ReadToEndAsync()).Trim());
    }
}
