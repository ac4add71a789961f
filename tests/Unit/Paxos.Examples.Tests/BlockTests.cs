using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Paxos.Examples.Tests;

/// <summary>Every C# block of the manual compiles, with the global usings of the guide and the types that its page declares.</summary>
public sealed partial class BlockTests
{
    // The variables that an example may use without declaring them.
    private const string Given = """
        public partial class Program
        {
            static IPaxos paxos; static ActorSystem system; static CancellationToken ct; static Akka.Configuration.Config config;
            static WebApplicationBuilder builder; static AkkaConfigurationBuilder akka; static WebApplication app;
            static IServiceCollection services; static string host;
        }
        """;

    public static TheoryData<string> Pages => [.. Manual.Today.PagesWithBlocks];

    // An excerpt of the product names its file in a comment.
    [GeneratedRegex(@" // (\w+\.cs)$", RegexOptions.Multiline)]
    private static partial Regex SourceOfExcerpt { get; }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Each_block_compiles(string page)
    {
        Assert.All(Manual.Today.Blocks(page).Where(block => SourceOfExcerpt.IsMatch(block)), AssertIsInItsFile);
        AssertCompiles(Manual.Today, page);
    }

    [Theory]
    [InlineData("```csharp\nclass A { }\n```", true)]
    [InlineData("```cs\nclass A { }\n```", true)]
    [InlineData("~~~C# title\nclass A { }\n~~~", true)]
    [InlineData("1. Run it.\n\n   ```\n   app.Run(); // blocks\n   ```", true)]
    [InlineData("```text\napp.Run();\n```", true)]
    [InlineData("    app.Run();", true)]
    [InlineData("```java\nclient.start();\n```", false)]
    [InlineData("```\ndotnet test\n```", false)]
    public void A_block_is_found_whatever_its_fence_says(string markdown, bool isCSharp) =>
        Assert.Equal(isCSharp ? 1 : 0, Manual.BlocksIn(markdown).Length);

    /// <summary>Compiles the blocks of a page, except the excerpts of the product.</summary>
    internal static void AssertCompiles(Manual manual, string page)
    {
        var examples = manual.Blocks(page).Except([manual.GlobalUsings]).Where(block => !SourceOfExcerpt.IsMatch(block));
        var hasStatements = examples.Select(InClassIfSpec).ToLookup(HasStatements);
        string[] context = [Compiler.WebUsings, manual.GlobalUsings, Given, .. ContextOf(manual, page), .. hasStatements[false]];
        Assert.All(hasStatements[true].DefaultIfEmpty("return;"), statements => Compiler.AssertCompiles([statements, .. context]));
    }

    // The code that a page leaves to its reader, or to another page.
    private static string[] ContextOf(Manual manual, string page) => page switch
    {
        "README.md" => ["global using Xunit; global using Paxos.Protocol.SingleDecree; global using Paxos.TestKit.Clusters;"],
        "docs/guide/hosting.md" or "docs/guide/app.md" => [manual.Blocks("docs/guide/state-machines.md")[0]],
        "docs/guide/changes.md" => ["global using Xunit;", manual.Read("tests/Integration/Paxos.TestKit.Tests/Changes/Old/Stock.cs")],
        "docs/guide/testkit.md" => ["global using Xunit;", .. OrderService(manual)],
        "docs/guide/test-akka-cluster.md" or "src/Paxos.TestKit/README.md" => ["global using Xunit;"],
        "docs/guide/flags-and-jobs.md" => [manual.Read("src/Samples/Orders/OperatorToken.cs")],
        "docs/operations/app.md" => ["global using Paxos.Samples.Orders;", manual.Read("src/Samples/Orders/OperatorToken.cs")],
        "src/Paxos.TestKit.Hosting/README.md" => ["global using Paxos.Samples.Orders;", .. OrderService(manual)],
        "src/Paxos.Coordination/README.md" =>
            ["partial class Program { static Task WriteReportsAsync(ulong token, CancellationToken lost) => Task.CompletedTask; }"],
        _ => [],
    };

    // As source, because its types are internal.
    private static IEnumerable<string> OrderService(Manual manual) => manual.FilesIn("src/Samples/Orders", "*.cs")
        .Where(file => Path.GetFileName(file) != "Program.cs")
        .Select(manual.Read);

    private static string InClassIfSpec(string block) =>
        block.StartsWith("[Fact]", StringComparison.Ordinal) ? $"public partial class Spec {{\n{block}\n}}" : block;

    private static bool HasStatements(string block) =>
        CSharpSyntaxTree.ParseText(block).GetCompilationUnitRoot().Members.Any(member => member is GlobalStatementSyntax);

    // The build has compiled that file.
    private static void AssertIsInItsFile(string excerpt)
    {
        Assert.Contains(
            Manual.Today.FilesIn("src", SourceOfExcerpt.Match(excerpt).Groups[1].Value),
            file => Tokens(Manual.Today.Read(file)).Contains(Tokens(excerpt), StringComparison.Ordinal));

        static string Tokens(string code) => string.Join(' ', SyntaxFactory.ParseTokens(code)).TrimEnd();
    }
}
