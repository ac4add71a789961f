using System.Text.RegularExpressions;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class DocumentTests
{
    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", "testkit.md"));

    [Theory]
    [InlineData("LostMessagesSpec.cs")]
    [InlineData("AcceptorSpec.cs")]
    [InlineData("LearnerSpec.cs")]
    [InlineData("BoxOffice.cs")]
    [InlineData("BoxOfficeSpec.cs")]
    [InlineData("ReportWriter.cs")]
    [InlineData("PausedHolderSpec.cs")]
    [InlineData("../../../System/Paxos.Samples.Tests/Orders/ClaimSpec.cs")]
    public void The_page_on_specs_shows_them_as_they_stand(string file)
    {
        // The page shows the spec with the faulty code. The test suite runs it with the fixed one.
        var shown = Regex.Replace(Code(file), @"Fenced(?=ReportWriter)|Keyed(?=BoxOffice)| *\[Trait.*\n", "");
        Assert.Contains($"```csharp\n{shown}```", Page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_page_on_specs_shows_a_spec_of_the_story_of_the_log()
    {
        var members = Page.Split("class AdoptionSpec\n{\n")[1].Split("}\n```")[0].Split("\n\n    //");
        Assert.All(members, member => Assert.Contains(member, Code("../MultiPaxosStorySpec.cs"), StringComparison.Ordinal));
    }

    [Fact]
    public void The_page_on_actors_shows_the_partitions_app_as_it_stands() => Assert.Contains(
        $"```csharp\n{Code("../Classic/Partitions.cs")}```",
        File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", "actors.md")),
        StringComparison.Ordinal);

    [Fact]
    public void The_README_of_the_package_shows_the_first_spec() => Assert.Contains(
        $"```csharp\n{Code("LostPromisesSpec.cs")}```",
        File.ReadAllText(Path.Combine(Repository.Root, "src", "Paxos.TestKit", "README.md")),
        StringComparison.Ordinal);

    [Fact]
    public void The_README_of_the_repository_shows_the_method_of_that_spec()
    {
        var shown = File.ReadAllText(Path.Combine(Repository.Root, "README.md")).Split("```csharp\n")[2].Split("```")[0];
        Assert.Contains(shown, Code("LostPromisesSpec.cs").Replace("\n    ", "\n", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, nameof(BoxOffice), nameof(KeyedBoxOffice))]
    [InlineData(2, nameof(ReportWriter), nameof(FencedReportWriter))]
    public void The_fix_on_the_page_is_the_only_difference(int number, string faulty, string mended)
    {
        var diff = Page.Split("```diff\n")[number].Split('\n');
        var patched = Code($"{faulty}.cs")
            .Replace(diff[0].TrimStart('-', ' '), diff[1].TrimStart('+', ' '), StringComparison.Ordinal)
            .Replace(faulty, mended, StringComparison.Ordinal);
        Assert.Equal(Code($"{mended}.cs"), patched);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_first_example_of_random_faults_finds_its_bug()
    {
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(seeds: 20, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
            await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(30), async (node, number) => Assert.True(
                await BoxOffice.BookAsync(cluster[node], $"seats/{number}", "ann"), $"seats/{number} was free, but was refused."));
        }));

        // The chart is that of the shorter run, which may fail for another seat. Its message is the last one.
        var seat = Regex.Matches(failed.Message, @"(seats/\d+) was free")[^1].Groups[1].Value;
        Assert.Matches(
            $@"(?s)seats/\d+ was free.*needs [12] of.*'{seat}'[^\n]*→ OutcomeUnknownException.*'{seat}'[^\n]*→ nothing changed",
            failed.Message);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_writer_without_a_token_fails_for_few_seeds()
    {
        List<RunResult> failed = [];
        for (var seed = 1; seed <= 20; seed++)
        {
            var run = await VirtualRun.RunAsync(new RunOptions(seed, TimeSpan.FromMinutes(5)), PausedHolderSpec.PauseTheHolderAsync<ReportWriter>);
            if (run.Failure is not null)
                failed.Add(run);
        }

        Assert.InRange(failed.Count, 1, 4);
        Assert.All(failed, run => Assert.Equal("a has overwritten the report of b.", run.Failure!.Message));
        Assert.Contains($"Seed {failed[0].Seed} failed: {failed[0].Failure!.Message}", Page, StringComparison.Ordinal);
    }

    private static string Code(string file) =>
        File.ReadAllText(Path.Combine(Repository.Root, "tests", "Integration", "Paxos.TestKit.Tests", "Clusters", file));
}
