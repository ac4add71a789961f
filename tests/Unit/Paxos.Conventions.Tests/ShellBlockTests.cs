using System.Text.RegularExpressions;
using Markdig;
using Markdig.Syntax;

namespace Paxos.Conventions.Tests;

/// <summary>An example that needs bash says so. All others must run in a POSIX shell, such as Debian's dash.</summary>
public sealed partial class ShellBlockTests
{
    [GeneratedRegex(
        """
        \bpipefail\b | \[\[\s | <<< | \s[<>]\( | &> | \|& | \s\$' | (^|[;&|]\s*)(source|shopt|declare|function|pushd|let|echo\s-e)\s
        | [\w/-]\{[\w.-]+(,[\w.-]+)+\} | \{\w+\.\.\w+\} | \$\{\w+(/|:\d|\^|,|\[) | ^\w+=\( | (^|\s)\(\( | \$RANDOM | \[\s[^]]*\s==\s
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Bashism { get; }

    [Fact]
    public void Only_a_block_that_names_bash_needs_bash()
    {
        var pages = Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Concat(Directory.GetDirectories(Path.Combine(Repository.Root, "src")).SelectMany(folder => Directory.GetFiles(folder, "*.md")))
            .Concat([Path.Combine(Repository.Root, "README.md"), Path.Combine(Repository.Root, ".github", "CONTRIBUTING.md")]);

        var found = pages.SelectMany(page => Bashisms(File.ReadAllText(page)).Select(line => $"{page}: {line}")).ToList();

        Assert.True(found.Count == 0, $"Write these lines for sh, or name bash in their block:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("sh", "(set -o pipefail; a | b)", true)]
    [InlineData("", "kubectl wait pod/paxos-{0,1,2}", true)]
    [InlineData("sh", "source <(paxos completion bash)", true)]
    [InlineData("sh", "[[ -e file ]]", true)]
    [InlineData("sh", "paxos txn - <<< '{}'", true)]
    [InlineData("sh", "paxos up &> log", true)]
    [InlineData("bash", "(set -o pipefail; a | b)", false)]
    [InlineData("sh", "code=$((code + 1)); paxos up > \"${LOG:-log}\" 2>&1", false)]
    public void The_check_finds_the_syntax_of_bash(string language, string line, bool isFound) =>
        Assert.Equal(isFound, Bashisms($"```{language}\n{line}\n```").Any());

    private static IEnumerable<string> Bashisms(string page) =>
        from block in Markdown.Parse(page).Descendants<FencedCodeBlock>()
        where block.Info is null or "" or "sh" or "shell" or "console"
        from line in block.Lines.ToString().Split('\n')
        where Bashism.IsMatch(line)
        select line;
}
