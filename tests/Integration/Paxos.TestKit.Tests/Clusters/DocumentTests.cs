using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class DocumentTests
{
    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", "testkit.md"));

    [Theory]
    [InlineData("LostMessagesSpec.cs")]
    [InlineData("AcceptorSpec.cs")]
    [InlineData("ReportWriter.cs")]
    [InlineData("PausedHolderSpec.cs")]
    [InlineData("../../../System/Paxos.Samples.Tests/Orders/ClaimSpec.cs")]
    public void The_page_on_specs_shows_them_as_they_stand(string file)
    {
        // The page shows the spec with the faulty actor. The test suite runs it with the fixed one.
        var shown = Code(file).Replace(nameof(FencedReportWriter), nameof(ReportWriter), StringComparison.Ordinal);
        Assert.Contains($"```csharp\n{shown}```", Page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_README_of_the_package_shows_the_first_spec() => Assert.Contains(
        $"```csharp\n{Code("LostPromisesSpec.cs")}```",
        File.ReadAllText(Path.Combine(Repository.Root, "src", "Paxos.TestKit", "README.md")),
        StringComparison.Ordinal);

    [Fact]
    public void The_fix_on_the_page_is_the_only_difference_between_the_writers()
    {
        var diff = Page.Split("```diff\n")[1].Split('\n');
        var patched = Code("ReportWriter.cs")
            .Replace(diff[0].TrimStart('-', ' '), diff[1].TrimStart('+', ' '), StringComparison.Ordinal)
            .Replace(nameof(ReportWriter), nameof(FencedReportWriter), StringComparison.Ordinal);
        Assert.Equal(Code("FencedReportWriter.cs"), patched);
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
