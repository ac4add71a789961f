using System.Security.Cryptography;
using System.Text.Json;
using System.Xml.Linq;

namespace Paxos.Packages.Tests;

/// <summary>Uses Paxos.TestKit.Cluster as a package, in the test project of an app outside the repository.</summary>
[Collection(nameof(Packages))]
public sealed class ClusterPackageTests(Packages packages)
{
    private const string App = """
        System.Console.WriteLine($"year {System.DateTime.UtcNow.Year}, uptime {Akka.Actor.ActorSystem.Create("a").Uptime.Days}");
        System.Environment.Exit(0);

        public static class Clock
        {
            public static int Year() => System.DateTime.UtcNow.Year;
        }
        """;

    // The times of a singleton's moves depend on the order of all gossip.
    private const string Record = """
        Assert.Equal(2030, Clock.Year());
        var members = Akka.Cluster.Cluster.Get(cluster.System("a")).State.Members.Select(member => member.UniqueAddress);
        File.AppendAllText("runs.txt", $"{VirtualTime.Elapsed} {VirtualTime.Random.Next()} {string.Join(' ', members)}\n");
        """;

    [Fact]
    [Trait("Tier", "ci")]
    public Task With_xunit_2_a_seed_repeats_and_only_the_tests_output_changes() => RunAsync("xunit");

    [Fact]
    [Trait("Tier", "nightly")]
    public Task With_xunit_v3_a_seed_repeats_and_only_the_tests_output_changes() => RunAsync("xunit.v3.mtp-off");

    private async Task RunAsync(string xunit)
    {
        var (app, tests) = await WriteProjectsAsync(xunit);
        var output = Path.Combine(tests, "bin", "Debug", "net11.0");
        string[] publish = ["publish", "-c", "Debug", "-o", Path.Combine(app, "bin", "published")];
        await packages.RunAsync(app, publish);
        var before = (Digests(Path.Combine(app, "bin")), Digests(FolderOfAkka(app)));

        // With hard links, a write into a copy would change its original.
        string[] linked =
            ["-p:CreateHardLinksForCopyLocalIfPossible=true", "-p:CreateHardLinksForCopyFilesToOutputDirectoryIfPossible=true"];
        await packages.RunAsync(tests, ["test", .. linked]);
        var rewritten = Digests(output, "*.dll");
        await packages.RunAsync(tests, ["test", .. linked]);

        var runs = await File.ReadAllLinesAsync(Path.Combine(output, "runs.txt"));
        Assert.Equal([runs[0], runs[0]], runs);
        Assert.Contains("Paxos.TestKit.dll", rewritten, StringComparison.Ordinal);
        Assert.DoesNotContain("Paxos.Verification.dll", rewritten, StringComparison.Ordinal);
        Assert.Equal(rewritten, Digests(output, "*.dll"));
        await packages.RunAsync(app, [.. publish, "--no-build"]);
        Assert.Equal(before, (Digests(Path.Combine(app, "bin")), Digests(FolderOfAkka(app))));
        Assert.NotEqual(Digests(Path.Combine(app, "bin", "published"), "Akka.dll"), Digests(output, "Akka.dll"));
        Assert.Contains($"year {DateTime.UtcNow.Year}, uptime 0", await packages.RunAsync(output, "App.dll"), StringComparison.Ordinal);
    }

    private async Task<(string App, string Tests)> WriteProjectsAsync(string xunit)
    {
        var (app, tests) = (Folder("App"), Folder("Tests"));
        var spec = (await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "guide", "test-akka-cluster.md")))
            .Split("```csharp\n")[^1].Split("```")[0]
            .Replace("Assert.NotEqual(", $"{Record}\nAssert.NotEqual(", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(app, "Program.cs"), App);
        await File.WriteAllTextAsync(Path.Combine(tests, "Spec.cs"), $"using Xunit;\n{spec}");
        var kit = xunit == "xunit" ? "Paxos.TestKit.Xunit2" : "Paxos.TestKit.Xunit3";
        await File.WriteAllTextAsync(Path.Combine(tests, "KitSpec.cs"), $$"""
            public sealed class KitSpec({{(xunit == "xunit" ? "Xunit.Abstractions" : "Xunit")}}.ITestOutputHelper output)
                : {{kit}}.PaxosSpec(output)
            {
                [Xunit.Fact]
                public async Task A_node_decides() =>
                    Xunit.Assert.Equal("blue", await (await StartClusterAsync(nodes: 1))["a"].DecideAsync("color", "blue"));
            }
            """);
        await WriteProjectAsync(app, $"""
            <PackageReference Include="Paxos.Hosting" Version="{packages.Version}" />
            <PackageReference Include="Akka.Cluster.Hosting" Version="{VersionOf("Akka.Cluster.Hosting")}" />
            <PackageReference Include="LightningDB" Version="{VersionOf("LightningDB")}" />
            """);
        await WriteProjectAsync(tests, $"""
            <ProjectReference Include="../App/App.csproj" />
            <PackageReference Include="Paxos.TestKit.Cluster" Version="{packages.Version}" />
            <PackageReference Include="{kit}" Version="{packages.Version}" />
            <PackageReference Include="Microsoft.NET.Test.Sdk" Version="{VersionOf("Microsoft.NET.Test.Sdk")}" />
            <PackageReference Include="xunit.runner.visualstudio" Version="{VersionOf("xunit.runner.visualstudio")}" />
            <PackageReference Include="{xunit}" Version="{VersionOf(xunit)}" />
            """);
        return (app, tests);

        string Folder(string name) => Directory.CreateDirectory(Path.Combine(packages.Folder, xunit, name)).FullName;
    }

    private static Task WriteProjectAsync(string folder, string references) =>
        File.WriteAllTextAsync(Path.Combine(folder, $"{Path.GetFileName(folder)}.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>{references}</ItemGroup>
            </Project>
            """);

    internal static string VersionOf(string package) => XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props"))
        .Descendants("PackageVersion").Single(each => each.Attribute("Include")!.Value == package).Attribute("Version")!.Value;

    // In NuGet's cache.
    private static string FolderOfAkka(string project)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(Path.Combine(project, "obj", "project.assets.json")));
        return assets.RootElement.GetProperty("packageFolders").EnumerateObject()
            .Select(folder => Path.Combine(folder.Name, "akka")).First(Directory.Exists);
    }

    private static string Digests(string folder, string pattern = "*") => string.Join('\n', Directory
        .GetFiles(folder, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        .Select(file => $"{Path.GetFileName(file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"));
}
