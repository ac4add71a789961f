using System.Text.RegularExpressions;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Lists the namespaces, types and members of an approved API. PublicApiTests compares that text with the libraries.</summary>
internal static partial class ApiSurface
{
    private const int Indentation = 4;

    [GeneratedRegex(@"^ *(public|protected) [\w ]*\b(class|struct|interface|enum) (?<name>\w+)")]
    private static partial Regex TypeLine { get; }

    // A method, a property, a field, or a value of an enum. An operator and an indexer have no such name.
    [GeneratedRegex(@"^ *(?![ \[""]|where |extension\(|.*\boperator\b|.* this\[)(.*? )??(?<name>\w+)(<[\w, ]+>)?(\(| \{| =|;)")]
    private static partial Regex MemberLine { get; }

    [GeneratedRegex(@"\(this [\w.]*?(?<type>\w+)[ <]")]
    private static partial Regex Extended { get; }

    [GeneratedRegex(@"^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block { get; }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word { get; }

    [GeneratedRegex(@"\w+(\.\w+)+")]
    private static partial Regex DottedName { get; }

    /// <param name="root">The root of a repository.</param>
    public static IEnumerable<string> All(string root) => Declarations(root).SelectMany(declared => declared.Lines);

    /// <summary>
    /// Returns what the pages name as code within sentences and tables. The compiler checks their blocks. A member counts if a page names
    /// it together with its type, or if no other type has a member of that name.
    /// </summary>
    /// <param name="homonyms">The lines of names that the pages use only for something else.</param>
    public static IEnumerable<string> Documented(string root, IEnumerable<string> pages, IReadOnlySet<string> homonyms)
    {
        var all = Declarations(root).ToList();
        var owners = all.Where(declared => declared.Member is not null).ToLookup(declared => declared.Member!, declared => declared.Type);
        foreach (var page in pages)
        {
            var code = string.Join(' ', Block.Replace(page, "").Split('`').Where((_, index) => index % 2 == 1));
            var namespaces = DottedName.Matches(code).Select(name => name.Value).ToHashSet();
            // The parts of a namespace are no names of their own.
            var named = WordsIn(DottedName.Replace(code, name => all.Exists(each => each.Namespace == name.Value) ? "" : name.Value));
            var shown = named.Union(Block.Matches(page).SelectMany(block => WordsIn(block.Value))).ToHashSet();
            foreach (var declared in all.Where(declared => !declared.Lines.Any(homonyms.Contains)))
            {
                var isDocumented = declared switch
                {
                    { Member: { } member } =>
                        named.Contains(member) && (shown.Contains(declared.Type!) || owners[member].Distinct().Count() == 1),
                    { Type: { } type } => named.Contains(type),
                    _ => namespaces.Contains(declared.Namespace),
                };
                foreach (var line in isDocumented ? declared.Lines : [])
                    yield return line;
            }
        }

        static HashSet<string> WordsIn(string code) => [.. Word.Matches(code).Select(word => word.Value)];
    }

    private static IEnumerable<Declaration> Declarations(string root)
    {
        var (space, types) = ("", new Dictionary<int, string>());
        var files = Directory.GetFiles(Path.Combine(root, "tests/System/Paxos.Packages.Tests/PublicApi"));
        foreach (var line in files.SelectMany(File.ReadLines))
        {
            var depth = (line.Length - line.TrimStart().Length) / Indentation;
            if (line.StartsWith("namespace ", StringComparison.Ordinal))
                yield return new(space = line.Split(' ')[1]);
            else if (TypeLine.Match(line) is { Success: true } type)
            {
                types[depth] = type.Groups["name"].Value;
                // A nested type counts as a member.
                yield return depth == 1 ? new(space, types[depth]) : new(space, types[depth - 1], types[depth]);
            }
            else if (MemberLine.Match(line) is { Success: true } member && types.TryGetValue(depth - 1, out var owner))
            {
                // Callers do not name the class of an extension method.
                if (Extended.Match(line) is { Success: true } extended)
                    owner = extended.Groups["type"].Value;
                if (member.Groups["name"].Value != owner)
                    yield return new(space, owner, member.Groups["name"].Value);
            }
        }
    }

    private sealed record Declaration(string Namespace, string? Type = null, string? Member = null)
    {
        // A step that moves a namespace or renames a type still leaves the line without the "of" or the "in" to check.
        public string[] Lines => this switch
        {
            { Member: not null } => [$"member {Member}", $"member {Member} of {Type}"],
            { Type: not null } => [$"type {Type}", $"type {Type} in {Namespace}"],
            _ => [$"namespace {Namespace}"],
        };
    }
}
