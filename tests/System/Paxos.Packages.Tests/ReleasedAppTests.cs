using System.Xml.Linq;

namespace Paxos.Packages.Tests;

/// <summary>Applications that were written against a release compile and work unchanged with the packages of this build.</summary>
[Trait("Tier", "ci")]
[Collection(nameof(Packages))]
public sealed class ReleasedAppTests(Packages packages, ReleasedApps apps) : IClassFixture<ReleasedApps>
{
    [Fact]
    public async Task The_bank_sample_of_aca5d01_keeps_its_sum_while_its_nodes_are_killed()
    {
        var printed = await packages.RunAsync(Path.Combine(apps.Folder, "bank"), Path.Combine("bin", "Debug", "net10.0", "bank.dll"));
        Assert.Contains("The sum is 10000, as it was, on all nodes.", printed);
    }

    [Fact]
    public async Task The_README_and_TestKit_examples_of_aca5d01_pass()
    {
        var folder = Path.Combine(apps.Folder, "examples");
        await packages.RunAsync(folder, "test", Path.Combine("bin", "Debug", "net10.0", "examples.dll"), "--logger", "trx;LogFileName=run.trx");
        var passed = XDocument.Load(Path.Combine(folder, "TestResults", "run.trx")).Descendants()
            .Where(element => element.Name.LocalName == "UnitTestResult" && element.Attribute("outcome")!.Value == "Passed")
            .Select(result => result.Attribute("testName")!.Value.Split('.')[^2]);
        Assert.Equal(
            ["DeadLeaderSpec", "FailedAssertionSpec", "FormerMembersSpec", "LostAcceptsSpec", "LostPromisesSpec", "ReadmeSpec"],
            passed.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_obsolete_member_is_only_a_warning_although_warnings_are_errors() =>
        Assert.Contains("warning PAXOS0001: 'FaultyNetwork.AssertAllFired()' is obsolete", apps.BuildOutput);

    [Fact]
    public void An_application_for_16777b7_compiles_without_a_warning_and_gets_no_alias()
    {
        Assert.True(File.Exists(Path.Combine(apps.Folder, "later", "bin", "Debug", "net10.0", "later.dll")));
        Assert.DoesNotContain("later.csproj", apps.BuildOutput);
        Assert.Empty(Aliases("later"));
        Assert.Single(Aliases("examples"));

        string[] Aliases(string project) => Directory.GetFiles(Path.Combine(apps.Folder, project), "FormerNames.g.cs", SearchOption.AllDirectories);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("false", false)]
    public async Task PaxosFormerNames_switches_the_generator_and_the_exception_for_obsolete_members(string value, bool isOn)
    {
        var printed = await packages.RunAsync(
            Path.Combine(apps.Folder, "examples"), "msbuild", $"-p:PaxosFormerNames={value}", "-getItem:Analyzer", "-getProperty:WarningsNotAsErrors");
        Assert.Equal(isOn, printed.Contains("Paxos.Compatibility.Generator.dll", StringComparison.Ordinal));
        Assert.Equal(isOn, printed.Contains("PAXOS0001", StringComparison.Ordinal));
    }
}
