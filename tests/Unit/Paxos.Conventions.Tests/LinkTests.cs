using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Paxos.Conventions.Tests;

/// <summary>Checks the links within the repository as GitHub follows them. Links to other sites are not checked.</summary>
public sealed partial class LinkTests
{
    private const string IndexPage = "docs/README.md";

    // This file names the pages of an old commit.
    private const string ReleasedApps = "tests/System/Paxos.Packages.Tests/ReleasedApps.cs";

    private static readonly string[] Untracked = ["bin", "obj", "node_modules", "out", "TestResults", ".git"];
    private static readonly string[] SourceFolders = ["src", "hocon", ".ci", "tests"];

    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    // A set and not File.Exists, because Windows and macOS would ignore a wrong letter case.
    private static readonly HashSet<string> Entries = FindEntries();

    [GeneratedRegex(@"^([a-zA-Z][a-zA-Z0-9+.-]*:|//)")]
    private static partial Regex OtherSite { get; }

    [GeneratedRegex(@"\bdocs/[\w./-]+\.md\b")]
    private static partial Regex PagePath { get; }

    [Fact]
    public void Every_link_leads_to_a_file_and_every_anchor_to_a_heading()
    {
        Assert.Contains(".github/CONTRIBUTING.md", Pages());

        AssertNone(Pages().SelectMany(page => BrokenLinks(page, Read(page)).Select(url => $"{page}: {url}")));
    }

    [Fact]
    public void Every_page_that_a_source_file_names_exists() => AssertNone(
        from file in Entries
        where file != ReleasedApps && SourceFolders.Contains(file.Split('/')[0]) && File.Exists(Path.Combine(Repository.Root, file))
        from page in PagePath.Matches(Read(file)).Select(match => match.Value)
        where !Entries.Contains(page)
        select $"{file}: {page}");

    [Theory]
    [InlineData("docs/operations/security.md", "paxos.insecure")]
    [InlineData("docs/operations/upgrade.md", "assumed-settings")]
    [InlineData("docs/operations/upgrade.md", "newer log rules")]
    [InlineData("docs/operations/upgrade.md", "WithMachine")]
    [InlineData("docs/operations/upgrade.md", "DataOptionsSetup")]
    [InlineData("docs/guide/changes.md", "skip-undecodable")]
    [InlineData("docs/guide/changes.md", "Replicas that differ")]
    public void A_page_that_a_released_message_names_leads_to_its_topic(string page, string topic) => Assert.Contains(topic, Read(page));

    [Fact]
    public void The_index_links_to_every_page_of_the_manual()
    {
        var linked = Links(Read(IndexPage)).Select(url => Target(IndexPage, url)).Append(IndexPage);

        AssertNone(Pages().Where(page => page.StartsWith("docs/", StringComparison.Ordinal)).Except(linked));
    }

    [Theory]
    [InlineData("[file](missing.md)", "missing.md")]
    [InlineData("![image](missing.png)", "missing.png")]
    [InlineData("[case](../Readme.md)", "../Readme.md")]
    [InlineData("[anchor](#missing)", "#missing")]
    [InlineData("[anchor](../README.md#missing)", "../README.md#missing")]
    [InlineData("| a | b |\n|---|---|\n| [cell](missing.md) | c |", "missing.md")]
    public void A_broken_link_is_found(string text, string url) => Assert.Equal(url, Assert.Single(BrokenLinks(IndexPage, text)));

    [Theory]
    [InlineData("[file](../README.md) and [folder](../src/)")]
    [InlineData("# Akka.Remote, `paxos up`\n\n[anchor](#akkaremote-paxos-up)")]
    [InlineData("[site](https://example.com/missing.md)")]
    [InlineData("`[code](missing.md)`")]
    public void A_sound_link_is_not_reported(string text) => Assert.Empty(BrokenLinks(IndexPage, text));

    private static List<string> BrokenLinks(string page, string text)
    {
        return [.. Links(text).Where(url => !Works(url))];

        bool Works(string url)
        {
            var target = Target(page, url);
            if (!Entries.Contains(target))
                return false;
            return url.Split('#', 2) is not [_, var anchor] || (IsPage(target) && HasAnchor(target == page ? text : Read(target), anchor));
        }
    }

    private static IEnumerable<string> Links(string text) =>
        Markdown.Parse(text, Pipeline).Descendants<LinkInline>().Select(link => link.Url ?? "").Where(url => !OtherSite.IsMatch(url));

    private static bool HasAnchor(string text, string anchor) =>
        Markdown.Parse(text, Pipeline).Descendants<HeadingBlock>().Any(heading => heading.GetAttributes().Id == anchor);

    private static string Target(string page, string url)
    {
        var path = Uri.UnescapeDataString(url.Split('#')[0]).TrimEnd('/');
        return path.Length == 0 ? page : Relative(Path.Combine(Repository.Root, Path.GetDirectoryName(page)!, path));
    }

    private static HashSet<string> FindEntries()
    {
        // By default, the enumeration skips hidden folders such as .github.
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None };
        var entries = new FileSystemEnumerable<string>(Repository.Root, (ref entry) => Relative(entry.ToFullPath()), options)
        {
            ShouldRecursePredicate = (ref entry) => !Untracked.Contains(entry.FileName.ToString()),
        };
        return [".", .. entries];
    }

    private static IEnumerable<string> Pages() => Entries.Where(IsPage);

    private static bool IsPage(string path) => path.EndsWith(".md", StringComparison.Ordinal);

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/');

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    // Assert.Empty would cut the list off.
    private static void AssertNone(IEnumerable<string> problems)
    {
        var lines = string.Join('\n', problems.Order(StringComparer.Ordinal));
        if (lines.Length > 0)
            Assert.Fail(lines);
    }
}
