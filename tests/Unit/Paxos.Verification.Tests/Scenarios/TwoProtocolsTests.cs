using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;

namespace Paxos.Verification.Tests.Scenarios;

public sealed class TwoProtocolsTests
{
    [Fact]
    public void A_scenario_without_messages_plays_with_both_protocols()
    {
        var scenario = ScenarioLibrary.Open("32")!;

        var (paxos, raft) = (scenario.For("paxos").Observe(), scenario.For("raft").Observe());

        Assert.Null(paxos.Broken);
        Assert.Null(raft.Broken);
        Assert.Equal(scenario.Run().Course, paxos.Course);
        Assert.Contains("it is not so: nobody leads", raft.Course);
    }

    [Fact]
    public void The_comparison_marks_only_what_differs()
    {
        var scenario = ScenarioLibrary.Open("32")!;
        var (paxos, raft) = (("Multi-Paxos", scenario.For("paxos").Observe()), ("Raft", scenario.For("raft").Observe()));

        var lines = ComparisonChart.Render(paxos, raft).Split('\n');

        Assert.Contains(lines, line => line.Contains('≠') && line.EndsWith("✗ nobody leads", StringComparison.Ordinal));
        Assert.Contains("The two runs are equal.", ComparisonChart.Render(paxos, paxos));
        Assert.StartsWith("<svg", ComparisonChart.RenderSvg(paxos, raft));
    }

    [Theory]
    [InlineData("vote-before-its-write", "1 of 15")]
    [InlineData("commit-old-term", "2 of 45")]
    public void After_a_broken_invariant_only_real_differences_are_marked(string name, string steps)
    {
        var mistake = ScenarioLibrary.Mistakes.Single(each => each.Name == name);

        var text = ComparisonChart.Render(ScenarioLibrary.Open(mistake.Scenario)!.Run(), mistake);

        Assert.Contains("is broken", text);
        Assert.Contains($"The runs differ in {steps} steps.", text);
    }

    [Theory]
    [InlineData("22", "'Prepare' is a message of paxos, and another protocol is played here")]
    [InlineData("1", "one decision needs no protocol for a log")]
    public void Other_scenarios_say_why_they_have_only_one_protocol(string name, string problem) =>
        Assert.Contains(problem, Assert.Throws<ScenarioException>(() => ScenarioLibrary.Open(name)!.For("raft")).Message);
}
