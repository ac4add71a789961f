using static Paxos.Examples.Tests.Compiler;

namespace Paxos.Examples.Tests;

/// <summary>The examples that readers copy as whole programs compile with their own usings alone.</summary>
public sealed class ReadmeTests
{
    [Fact]
    public void The_example_in_the_README_compiles() => AssertCompiles(WebUsings, Program(Manual.Today.Blocks("README.md")[0]));

    [Fact]
    public void The_page_on_hosting_begins_with_the_example_of_the_README() =>
        Assert.Equal(Manual.Today.Blocks("README.md")[0], Manual.Today.Blocks("docs/guide/hosting.md")[0]);

    [Fact]
    public void The_global_usings_bring_no_name_that_Akka_has()
    {
        var usings = Manual.Today.GlobalUsings;
        var ours = TypesOf("Paxos").Where(type => usings.Contains($" {type.Namespace};")).Select(type => type.Name).ToList();
        Assert.Contains("IPaxos", ours);
        Assert.Empty(TypesOf("Akka").Where(type => ours.Contains(type.Name)).Select(type => type.FullName));

        static IEnumerable<Type> TypesOf(string prefix) => Directory.GetFiles(AppContext.BaseDirectory, $"{prefix}*.dll")
            .SelectMany(file => System.Reflection.Assembly.LoadFrom(file).GetExportedTypes())
            .Where(type => !type.IsNested);
    }

    [Fact]
    public void The_examples_for_a_lease_compile()
    {
        var blocks = Manual.Today.Blocks("docs/guide/akka-cluster.md");
        AssertCompiles(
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
                Manual.Today.Blocks("docs/operations/self-healing.md")[0],
                "});",
                blocks[6]));
    }

    [Fact]
    public void The_examples_for_apps_compile()
    {
        var (blocks, machine) = (Manual.Today.Blocks("docs/guide/app.md"), Manual.Today.Blocks("docs/guide/state-machines.md"));
        AssertCompiles(machine[0], Program(blocks[0], blocks[^1]));
        AssertCompiles(machine[0], Program("CancellationToken ct = default;\nvar config = ConfigurationFactory.Empty;", machine[1]));
    }

    // The other examples of this page are files in Paxos.TestKit.Tests.
    [Fact]
    public void The_example_for_specs_in_real_time_compiles() => AssertCompiles(Program(Manual.Today.Blocks("docs/guide/testkit.md")[^1]));

    private static string Program(params string[] blocks)
    {
        var lines = blocks.SelectMany(block => block.Split('\n')).ToLookup(IsUsing);
        return string.Join('\n', lines[true].Distinct().Concat(lines[false]));
    }

    private static bool IsUsing(string line) => line.StartsWith("using ", StringComparison.Ordinal);
}
