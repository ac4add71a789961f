using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;

namespace Paxos.Verification.Tests.Scenarios;

/// <summary><c>PAXOS_REWRITE=1</c> writes the actual course into the file, except with <c>CI=true</c>.</summary>
public sealed class FoundingScenarioTests
{
    private static readonly string Source = Path.Combine(Repository.Root, "tests/Unit/Paxos.Verification.Tests/Scenarios/founding.txt");
    private static readonly Scenario Founding = Scenario.Parse(File.ReadAllText(Source), "founding.txt");

    [Fact]
    public void The_founding_takes_its_expected_course()
    {
        var run = Founding.Run();

        Assert.Null(run.Broken);
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") == "1" && Environment.GetEnvironmentVariable("CI") is not "true")
            File.WriteAllText(Source, Founding.WithCourse(run.Course));
        else
            Assert.Equal(Founding.Expected, run.Course);
    }

    [Fact]
    public void The_founding_can_be_drawn_and_animated()
    {
        Assert.Contains("Hello(order a2 b2 c2)", MessageChart.Render(Founding.Run()));
        Assert.All(Animation.Of(Founding, messages: 100, default).Frames, frame => Assert.NotEmpty(frame.Sentences));
    }
}
