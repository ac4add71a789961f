using System.IO.Compression;
using System.Text.Json.Nodes;

namespace Paxos.Packages.Tests;

[Trait("Tier", "ci")]
[Collection(nameof(Packages))]
public sealed class JitSettingsTests(Packages packages)
{
    [Theory]
    [InlineData("linux-x64", false)]
    [InlineData("any", null)]
    public void The_tool_has_no_PGO_and_turns_quick_JIT_off_only_if_it_is_precompiled(string system, bool? quickJit)
    {
        using var package = ZipFile.OpenRead(Path.Combine(packages.Feed, $"Paxos.Tool.{system}.{packages.Version}.nupkg"));
        using var file = package.Entries.Single(entry => entry.Name == "paxos.runtimeconfig.json").Open();
        var settings = JsonNode.Parse(file)!["runtimeOptions"]!["configProperties"]!;

        Assert.False((bool?)settings["System.Runtime.TieredPGO"]);
        Assert.Equal(quickJit, (bool?)settings["System.Runtime.TieredCompilation.QuickJit"]);
    }

    [Fact]
    public void No_library_changes_the_JIT_settings_of_an_app() => Assert.All(PublicApiTests.Names, name =>
    {
        using var package = ZipFile.OpenRead(Path.Combine(packages.Feed, $"{name}.{packages.Version}.nupkg"));
        foreach (var entry in package.Entries.Where(entry => Path.GetExtension(entry.Name) is ".props" or ".targets"))
        {
            using var reader = new StreamReader(entry.Open());
            Assert.DoesNotMatch("Tiered|ReadyToRun", reader.ReadToEnd());
        }
    });
}
