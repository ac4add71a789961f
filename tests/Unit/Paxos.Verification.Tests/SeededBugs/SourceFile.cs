using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>A parsed C# file of the product.</summary>
/// <param name="project">The name of the project, such as Paxos.Actors.</param>
internal sealed class SourceFile(string project, SyntaxTree tree)
{
    // Without nullable analysis, which only finds warnings and takes a third of the compiler's time.
    private static readonly CSharpParseOptions Options =
        new CSharpParseOptions(LanguageVersion.Latest).WithFeatures([new("run-nullable-analysis", "never")]);

    private static readonly Lazy<SourceFile[]> Product = new(ReadProduct);

    /// <summary>The project files of the product and of the simulator.</summary>
    public static IReadOnlyList<string> ProjectFiles =>
    [
        .. Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.csproj", SearchOption.AllDirectories),
        Path.Combine(Repository.Root, "tests", "Verification", "Paxos.Verification.csproj"),
    ];

    /// <summary>All C# files of these projects, except generated ones.</summary>
    public static IReadOnlyList<SourceFile> All => Product.Value;

    public string Project => project;

    public SyntaxTree Tree => tree;

    /// <summary>The types and members in this file, each with its full name, such as Paxos.Protocol.Outbox.Add.</summary>
    public IReadOnlyList<(string Name, SyntaxNode Node)> Declarations => field ??=
    [
        .. Tree.GetRoot().DescendantNodes(node => node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax)
            .Where(node => node is not BaseNamespaceDeclarationSyntax && NameOf(node) is not null)
            .Select(node => (string.Join('.', node.AncestorsAndSelf().Select(NameOf).OfType<string>().Reverse()), node)),
    ];

    public static SyntaxTree Parse(string text, string path = "") => CSharpSyntaxTree.ParseText(text, Options, path);

    private static string? NameOf(SyntaxNode node) => node switch
    {
        BaseNamespaceDeclarationSyntax space => space.Name.ToString(),
        BaseTypeDeclarationSyntax type => type.Identifier.Text,
        MethodDeclarationSyntax method => method.Identifier.Text,
        ConstructorDeclarationSyntax constructor => constructor.Identifier.Text,
        PropertyDeclarationSyntax property => property.Identifier.Text,
        BaseFieldDeclarationSyntax fields => fields.Declaration.Variables[0].Identifier.Text,
        _ => null,
    };

    private static SourceFile[] ReadProduct() =>
    [
        .. from project in ProjectFiles
           let folder = Path.GetDirectoryName(project)!
           from file in Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           where Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj")
           select new SourceFile(Path.GetFileNameWithoutExtension(project), Parse(File.ReadAllText(file), file)),
    ];
}
