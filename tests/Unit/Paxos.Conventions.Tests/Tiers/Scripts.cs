using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests.Tiers;

/// <summary>Finds out which scripts are run by others. A script counts as run if a script that is run names it outside a comment.</summary>
/// <param name="texts">The text of each script, by its path from the root of the repository, with slashes.</param>
internal sealed partial class Scripts(IReadOnlyDictionary<string, string> texts)
{
    private static readonly string[] Extensions = [".sh", ".py", ".js", ".mjs", ".cjs", ".ps1", ".go", ".java", ".c"];
    private static readonly string[] Generated = ["bin", "obj", "node_modules", "TestResults"];

    // Comments of the shell, Python and C, and Python's docstrings.
    [GeneratedRegex(@"""""""[\s\S]*?""""""|(^|\s)(#|//)([ !].*)?$", RegexOptions.Multiline)]
    private static partial Regex Comment { get; }

    [GeneratedRegex(@"[\w.*/-]+")]
    private static partial Regex Word { get; }

    // A variable in front of a path, as in "$here/run.sh". The rest of the path is searched like any other.
    [GeneratedRegex(@"\$\{?\w+\}?")]
    private static partial Regex Variable { get; }

    /// <summary>Returns the files below a folder of the repository, except those that a build or a test run has made.</summary>
    public static IEnumerable<string> FilesIn(string folder) =>
        new FileSystemEnumerable<string>(
            Path.Combine(Repository.Root, folder),
            (ref entry) => Path.GetRelativePath(Repository.Root, entry.ToFullPath()).Replace('\\', '/'),
            new EnumerationOptions { RecurseSubdirectories = true })
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) => !Generated.Contains(entry.FileName.ToString()),
        };

    public static Scripts OfRepository() => new(FilesIn(".ci").Concat(FilesIn("tests"))
        .Where(file => Extensions.Contains(Path.GetExtension(file)) || (Path.GetExtension(file) == "" && Read(file).StartsWith("#!", StringComparison.Ordinal)))
        .Select(file => (file, Read(file)))
        // Only the commands, because an input of a step is not run.
        .Append((Steps.File, string.Join('\n', Steps.Commands)))
        .ToDictionary());

    public static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    /// <summary>Returns the scripts that none of these runs, directly or through others.</summary>
    public IEnumerable<string> NotRunBy(params IEnumerable<string> roots)
    {
        var run = roots.ToHashSet();
        var unread = new Queue<string>(run);
        while (unread.TryDequeue(out var script))
        {
            foreach (var named in NamedBy(script).Where(run.Add))
                unread.Enqueue(named);
        }
        return texts.Keys.Except(run).Order(StringComparer.Ordinal);
    }

    private IEnumerable<string> NamedBy(string script) => Word
        .Matches(Variable.Replace(Comment.Replace(texts[script], ""), " "))
        .Select(word => word.Value)
        // An asterisk without a slash is hardly a pattern of file names.
        .Where(word => word.Contains('/') || !word.Contains('*'))
        .Distinct()
        .SelectMany(word => Resolve(script, word));

    // A path may begin in the script's folder or in one above it. Python names a module without its extension.
    private List<string> Resolve(string script, string word)
    {
        var path = string.Join('/', word.Split('/').SkipWhile(part => part is "" or "." or ".."));
        for (var folder = script.Split('/')[..^1]; ; folder = folder[..^1])
        {
            var pattern = string.Join('/', [.. folder, path]);
            List<string> found = pattern.Contains('*')
                ? [.. texts.Keys.Where(file => Matches(pattern, file))]
                : [.. ((string[])[pattern, $"{pattern}.py"]).Where(texts.ContainsKey)];
            if (found.Count > 0 || folder.Length == 0)
                return found;
        }
    }

    private static bool Matches(string pattern, string file) =>
        FileSystemName.MatchesSimpleExpression(pattern, file, ignoreCase: false) && pattern.Count('/') == file.Count('/');
}
