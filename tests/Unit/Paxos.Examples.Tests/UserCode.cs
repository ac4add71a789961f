using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Markdig;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Paxos.Examples.Tests;

/// <summary>The names in the code of one user page or one sample. Prose, comments, strings and declared names do not count.</summary>
internal sealed partial class UserCode
{
    // These pages also name what is internal or gone.
    private static readonly string[] NoManual = ["docs/reference/changelog.md", "docs/reference/glossary.md"];

    // Each name with its qualifiers, such as "Paxos.Actors" and "item.Value". A member of an expression begins with a dot.
    private readonly HashSet<string> names = [];
    private readonly HashSet<string> declaredTypes = [];

    private UserCode(IEnumerable<string> csharp, IEnumerable<string> spans)
    {
        names.UnionWith(spans.SelectMany(span => Name.Matches(span)).Select(name => name.Value));
        foreach (var node in csharp.SelectMany(source => CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes()))
        {
            if (node is BaseTypeDeclarationSyntax declaration)
                declaredTypes.Add(declaration.Identifier.Text);
            else if (node is UsingDirectiveSyntax { Name: { } imported })
                names.Add($"{imported}");
            else if (node is SimpleNameSyntax { Identifier: var name } && node.FirstAncestorOrSelf<UsingDirectiveSyntax>() is null)
                names.Add(QualifierOf(name) + name.Text);
        }
    }

    [GeneratedRegex(@"\.?\w+(\.\w+)*")]
    private static partial Regex Name { get; }

    [GeneratedRegex(@"""([\w.]+), Paxos[\w.]*""")]
    private static partial Regex ClassInSetting { get; }

    public static List<UserCode> Of(Manual manual)
    {
        var globalUsings = manual.GlobalUsings;
        var pages = ((string[])["docs/guide", "docs/operations", "docs/reference"]).SelectMany(folder => manual.FilesIn(folder, "*.md"))
            .Concat(manual.FilesIn("src", "README.md").Where(page => page != "src/README.md"))
            .Append("README.md")
            .Except(NoManual);
        var samples = manual.FilesIn("src/Samples", "*.cs").GroupBy(file => file.Split('/')[2], manual.Read);
        return [.. pages.Select(page => OfPage(manual.Read(page), globalUsings)), .. samples.Select(files => new UserCode(files, []))];
    }

    public static UserCode OfPage(string markdown, string globalUsings) => new(
        [globalUsings, .. Manual.BlocksIn(markdown)],
        [
            .. Markdown.Parse(markdown).Descendants<CodeInline>().Select(span => span.Content),
            .. ClassInSetting.Matches(markdown).Select(setting => setting.Groups[1].Value),
        ]);

    /// <summary>Returns true if the code has the full name of the type, or its namespace and its name or one of its extensions.</summary>
    public bool Shows(Type type)
    {
        var name = type.FullName![(type.Namespace!.Length + 1)..].Split('`')[0].Replace('+', '.');
        var extensions = type.GetMethods().Where(method => method.IsDefined(typeof(ExtensionAttribute))).Select(method => method.Name);
        return BeginsWith($"{type.Namespace}.{name}") || (names.Contains(type.Namespace) && (
            (BeginsWith(name) && !declaredTypes.Contains(name)) || names.Select(each => each.Split('.')[^1]).Intersect(extensions).Any()));
    }

    private bool BeginsWith(string name) =>
        names.Any(each => each.StartsWith(name, StringComparison.Ordinal) && (each.Length == name.Length || each[name.Length] == '.'));

    private static string QualifierOf(SyntaxToken name) => name.GetPreviousToken() is { Text: "." } dot
        ? dot.GetPreviousToken() is var left && left.IsKind(SyntaxKind.IdentifierToken) ? $"{QualifierOf(left)}{left.Text}." : "."
        : "";
}
