using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Markdig;
using Markdig.Syntax;

namespace Paxos.Examples.Tests;

/// <summary>Finds the C# blocks in the README, the docs, and the READMEs of the packages and samples.</summary>
/// <param name="root">The root of the repository, or a folder with the pages of a release.</param>
internal sealed partial class Manual(string root)
{
    public static readonly Manual Today = new(Repository.Root);

    private static readonly string[] CSharp = ["csharp", "cs", "c#"];

    // Lines of these languages also end with a semicolon. The test kit's DocumentTests apply the diffs.
    private static readonly string[] LookAlikes = ["java", "sql", "diff", "nginx"];

    [GeneratedRegex(@";\s*(//.*)?$", RegexOptions.Multiline)]
    private static partial Regex EndOfStatement { get; }

    public IEnumerable<string> PagesWithBlocks =>
        FilesIn("docs", "*.md").Concat(FilesIn("src", "*.md")).Prepend("README.md").Where(page => Blocks(page).Length > 0);

    public string GlobalUsings =>
        Blocks("docs/guide/hosting.md").Single(block => block.StartsWith("global using", StringComparison.Ordinal));

    public string Read(string file) => File.ReadAllText(Path.Combine(root, file));

    public string[] Blocks(string page) => BlocksIn(Read(page));

    public static string[] BlocksIn(string markdown) =>
    [
        .. from block in Markdown.Parse(markdown).Descendants<CodeBlock>()
           let language = (block as FencedCodeBlock)?.Info?.ToLowerInvariant() ?? ""
           let code = block.Lines.ToString()
           where CSharp.Contains(language) || (!LookAlikes.Contains(language) && EndOfStatement.IsMatch(code))
           select code,
    ];

    /// <summary>Returns paths from the root, without the output of builds.</summary>
    public IEnumerable<string> FilesIn(string folder, string pattern) => new FileSystemEnumerable<string>(
        Path.Combine(root, folder),
        (ref entry) => Path.GetRelativePath(root, entry.ToFullPath()).Replace('\\', '/'),
        new EnumerationOptions { RecurseSubdirectories = true })
    {
        ShouldIncludePredicate = (ref entry) => FileSystemName.MatchesSimpleExpression(pattern, entry.FileName),
        ShouldRecursePredicate = (ref entry) => entry.FileName is not ("bin" or "obj"),
    };
}
