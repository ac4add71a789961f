using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Markdig;
using Markdig.Syntax;

namespace Paxos.Examples.Tests;

/// <summary>Finds the C# blocks in the README, the docs, and the READMEs of the packages and samples.</summary>
internal static partial class Manual
{
    private static readonly string[] CSharp = ["csharp", "cs", "c#"];

    // Lines of these languages also end with a semicolon. The test kit's DocumentTests apply the diffs.
    private static readonly string[] LookAlikes = ["java", "sql", "diff"];

    [GeneratedRegex(@";\s*(//.*)?$", RegexOptions.Multiline)]
    private static partial Regex EndOfStatement { get; }

    public static IEnumerable<string> Pages => ["README.md", .. FilesIn("docs", "*.md"), .. FilesIn("src", "*.md")];

    public static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    public static string[] Blocks(string page) => BlocksIn(Read(page));

    public static string[] BlocksIn(string markdown) =>
    [
        .. from block in Markdown.Parse(markdown).Descendants<CodeBlock>()
           let language = (block as FencedCodeBlock)?.Info?.ToLowerInvariant() ?? ""
           let code = block.Lines.ToString()
           where CSharp.Contains(language) || (!LookAlikes.Contains(language) && EndOfStatement.IsMatch(code))
           select code,
    ];

    /// <summary>Returns paths from the root of the repository, without the output of builds.</summary>
    public static IEnumerable<string> FilesIn(string folder, string pattern) => new FileSystemEnumerable<string>(
        Path.Combine(Repository.Root, folder),
        (ref entry) => Path.GetRelativePath(Repository.Root, entry.ToFullPath()).Replace('\\', '/'),
        new EnumerationOptions { RecurseSubdirectories = true })
    {
        ShouldIncludePredicate = (ref entry) => FileSystemName.MatchesSimpleExpression(pattern, entry.FileName),
        ShouldRecursePredicate = (ref entry) => entry.FileName is not ("bin" or "obj"),
    };
}
