using Microsoft.CodeAnalysis;

namespace Paxos.Examples.Tests;

/// <summary>Readers begin with the code in the documentation, so it must compile.</summary>
public sealed class ReadmeTests
{
    // Projects with the SDK for web apps have these.
    private const string WebUsings = """
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        """;

    private static string GlobalUsings => Blocks("docs/guide/hosting.md", 6)[1];

    [Fact]
    public void The_example_in_the_README_compiles() => Compile(WebUsings, Program(Blocks("README.md", 2)[0]));

    [Fact]
    public void The_page_on_hosting_begins_with_the_example_of_the_README() =>
        Assert.Equal(Blocks("README.md", 2)[0], Blocks("docs/guide/hosting.md", 6)[0]);

    [Theory]
    [InlineData("guide/actors.md", 2)]
    [InlineData("guide/akka-cluster.md", 8)]
    [InlineData("guide/app.md", 4)]
    [InlineData("guide/hosting.md", 6)]
    [InlineData("guide/leases.md", 1)]
    [InlineData("guide/decisions.md", 2)]
    [InlineData("guide/registers.md", 4)]
    [InlineData("guide/zookeeper.md", 1)]
    [InlineData("operations/app.md", 1)]
    public void Each_example_compiles_by_itself_with_the_global_usings(string page, int count)
    {
        const string Given = """
            partial class Program
            {
                static IPaxos paxos; static ActorSystem system; static CancellationToken ct; static Akka.Configuration.Config config;
                static WebApplicationBuilder builder; static AkkaConfigurationBuilder akka;
            }
            """;
        var hasTypes = Blocks($"docs/{page}", count).Except([GlobalUsings]).ToLookup(block => block.Contains("\nsealed class "));
        Assert.All(hasTypes[false], statements => Compile([WebUsings, GlobalUsings, Given, statements, .. hasTypes[true]]));
    }

    [Fact]
    public void The_global_usings_bring_no_name_that_Akka_has()
    {
        var ours = TypesOf("Paxos").Where(type => GlobalUsings.Contains($" {type.Namespace};")).Select(type => type.Name).ToList();
        Assert.Contains("IPaxos", ours);
        Assert.Empty(TypesOf("Akka").Where(type => ours.Contains(type.Name)).Select(type => type.FullName));

        static IEnumerable<Type> TypesOf(string prefix) => Directory.GetFiles(AppContext.BaseDirectory, $"{prefix}*.dll")
            .SelectMany(file => System.Reflection.Assembly.LoadFrom(file).GetExportedTypes())
            .Where(type => !type.IsNested);
    }

    [Fact]
    public void The_examples_for_a_lease_compile()
    {
        var blocks = Blocks("docs/guide/akka-cluster.md", 8);
        Compile(
            WebUsings,
            blocks[1],
            Program(
                "var builder = WebApplication.CreateBuilder(args);",
                blocks[0],
                "builder.Services.AddAkka(\"shop\", akka => {",
                blocks[2],
                blocks[3],
                blocks[4],
                blocks[5],
                blocks[6],
                Blocks("docs/operations/self-healing.md", 1)[0],
                "});",
                blocks[7]));
    }

    [Fact]
    public void The_example_with_few_voters_compiles() => Compile(WebUsings, Program(Blocks("docs/operations/scaling.md", 1)));

    [Fact]
    public void The_examples_for_apps_compile()
    {
        var blocks = Blocks("docs/guide/app.md", 4);
        Compile(blocks[1], Program(blocks[0], blocks[3]));
        Compile(blocks[1], Program("CancellationToken ct = default;\nvar config = ConfigurationFactory.Empty;", blocks[2]));
    }

    // The other examples of this page are files in Paxos.TestKit.Tests.
    [Fact]
    public void The_example_for_specs_in_real_time_compiles() => Compile(Program(Blocks("docs/guide/testkit.md", 8)[^1]));

    private static string[] Blocks(string page, int count)
    {
        var texts = File.ReadAllText(Path.Combine(Repository.Root, page)).Split("```csharp\n");
        Assert.Equal(count, texts.Length - 1);
        return [.. texts.Skip(1).Select(text => text[..text.IndexOf("```", StringComparison.Ordinal)])];
    }

    private static string Program(params string[] blocks)
    {
        var lines = blocks.SelectMany(block => block.Split('\n')).ToLookup(IsUsing);
        return string.Join('\n', lines[true].Distinct().Concat(lines[false]));
    }

    private static bool IsUsing(string line) => line.StartsWith("using ", StringComparison.Ordinal);

    private static void Compile(params string[] sources) =>
        Assert.DoesNotContain(Compiler.Compile(sources).GetDiagnostics(), found => found.Severity == DiagnosticSeverity.Error);
}
