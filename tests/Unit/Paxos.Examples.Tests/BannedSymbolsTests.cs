using System.Xml.Linq;
using Microsoft.CodeAnalysis;

namespace Paxos.Examples.Tests;

/// <summary>The analyzer ignores a line that names no symbol, so a misspelled line would ban nothing.</summary>
public sealed class BannedSymbolsTests
{
    [Theory]
    [InlineData("src/BannedSymbols.txt")]
    [InlineData("src/BannedSymbols.Platform.txt")]
    [InlineData("src/Paxos.Protocol/BannedSymbols.txt")]
    public void Each_line_names_a_symbol(string file)
    {
        var compilation = Compiler.Compile();

        Assert.All(Banned(file), id => Assert.NotEmpty(DocumentationCommentId.GetSymbolsForDeclarationId(id, compilation)));
    }

    [Theory]
    [InlineData(true, """_ = typeof(Task).GetField("x", BindingFlags.NonPublic | BindingFlags.Instance);""")]
    [InlineData(true, """[UnsafeAccessor(UnsafeAccessorKind.Field)] static extern ref int X(Task task);""")]
    [InlineData(true, """_ = typeof(Task).GetRuntimeFields();""")]
    [InlineData(true, """_ = typeof(Task).GetTypeInfo();""")]
    [InlineData(true, """_ = typeof(Task).Assembly.DefinedTypes.First().DeclaredFields;""")]
    [InlineData(true, """_ = Activator.CreateInstance(typeof(Task), nonPublic: true);""")]
    [InlineData(true, """_ = typeof(Task).GetProperty("Id")!.GetSetMethod(nonPublic: true);""")]
    [InlineData(false, """_ = typeof(Task).GetProperty("Id", BindingFlags.Public | BindingFlags.Instance)!.GetGetMethod();""")]
    [InlineData(false, """_ = Activator.CreateInstance(typeof(object));""")]
    public void Reflection_is_banned_if_it_reaches_private_members(bool isBanned, string statement)
    {
        var compilation = Compiler.Compile($"using System.Reflection; using System.Runtime.CompilerServices; {statement}");
        var model = compilation.GetSemanticModel(compilation.SyntaxTrees[0]);

        var used = model.SyntaxTree.GetRoot().DescendantNodes().Select(node => model.GetSymbolInfo(node).Symbol)
            .SelectMany(symbol => new[] { symbol, symbol?.ContainingType })
            .Select(symbol => symbol?.GetDocumentationCommentId());

        Assert.DoesNotContain(model.GetDiagnostics(), found => found.Severity == DiagnosticSeverity.Error);
        Assert.Equal(isBanned, used.Intersect(Banned("src/BannedSymbols.txt")).Any());
    }

    [Fact]
    public void Each_production_project_has_the_analyzer_and_the_ban_on_reflection()
    {
        var projects = Directory.GetDirectories(Path.Combine(Repository.Root, "src"), "Paxos.*")
            .SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .Where(file => Path.GetFileName(file).Split('.') is not ([_, "TestKit" or "Scenarios", ..] or [.., "Generator", _]))
            .ToList();

        Assert.NotEmpty(projects);
        Assert.All(projects, project => Assert.Superset(
            new HashSet<string> { "../BannedSymbols.txt", "Microsoft.CodeAnalysis.BannedApiAnalyzers" },
            XDocument.Load(project).Descendants().Attributes("Include").Select(include => include.Value).ToHashSet()));
    }

    private static IEnumerable<string> Banned(string file) =>
        File.ReadAllLines(Path.Combine(Repository.Root, file)).Select(line => line.Split(';')[0]);
}
