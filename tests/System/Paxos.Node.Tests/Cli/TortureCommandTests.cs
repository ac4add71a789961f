using Paxos.Verification.Cli;
using Paxos.Verification.Simulation;

namespace Paxos.Node.Tests.Cli;

public sealed class TortureCommandTests
{
    private const string Success = "No invariant was broken.";

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_run_that_misses_a_rare_event_fails_and_its_last_line_says_why()
    {
        var run = await CommandLineRun.Of("torture", "--steps", "1", "--cores", "1");

        Assert.Equal(1, run.ExitCode);
        Assert.Matches(@"^Incomplete: .* \d+ of the rare events never happened", run.Output.TrimEnd().Split('\n')[^1]);
        Assert.DoesNotContain(Success, run.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task One_run_of_whole_nodes_shows_its_events_and_need_not_have_the_rare_ones()
    {
        var run = await CommandLineRun.Of("torture", "--whole-nodes", "--seed", "2", "--events", "--steps", "5");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("0.0000  a: starts", run.Output, StringComparison.Ordinal);
        Assert.EndsWith(Success, run.Output.TrimEnd(), StringComparison.Ordinal);
        Assert.Contains("--steps", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, false, 0, Success)]
    [InlineData(0, false, 1, "Incomplete: the invariants held, but 1 of")]
    [InlineData(1, true, 1, "Incomplete: the run was stopped")]
    [InlineData(0, true, 1, "Incomplete: the run was stopped")]
    public void The_last_line_agrees_with_the_exit_code(int rareEvents, bool wasStopped, int exitCode, string start)
    {
        var result = new TortureResult(1, 1, 1, TimeSpan.Zero, new Dictionary<string, int> { ["a disk was lost"] = rareEvents }, Broken: null);

        var verdict = TortureCommand.Verdict(result, wasStopped);

        Assert.Equal(exitCode, verdict.ExitCode);
        Assert.StartsWith(start, verdict.Line, StringComparison.Ordinal);
    }
}
