using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests;

/// <summary>Links from the docs to the code name a file and no line, so that they stay right when lines move.</summary>
public sealed partial class LinksToCodeTests
{
    [GeneratedRegex(@"\[`(?<code>[^`]+)`\]\(\.\./\.\./(?<file>src/[^)#]+)\)")]
    private static partial Regex Quote { get; }

    // docs/internals/paxos-and-raft.md compares single lines of code. The reader finds each line by searching its file for the text of the link.
    [Fact]
    public void Links_lead_to_the_lines_that_they_quote()
    {
        var links = Quote.Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", "internals", "paxos-and-raft.md")));

        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.Single(
            File.ReadAllLines(Path.Combine(Repository.Root, link.Groups["file"].Value)),
            line => line.Contains(link.Groups["code"].Value, StringComparison.Ordinal)));
    }

    [Fact]
    public void No_page_links_to_a_line_number() => Assert.All(
        Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories).Append(Path.Combine(Repository.Root, "README.md")),
        page => Assert.DoesNotMatch(@"#L\d", File.ReadAllText(page)));
}
