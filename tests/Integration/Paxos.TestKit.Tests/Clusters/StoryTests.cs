using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class StoryTests
{
    [Theory]
    [InlineData("workers/c")]
    [InlineData("app.config")]
    [InlineData("plan")]
    [InlineData("orders/eu/17")]
    public void A_long_chart_follows_the_key_that_the_failure_names(string key)
    {
        var story = new Story();
        for (var line = 0; line < 200; line++)
            story.Add(new RunEvent(TimeSpan.FromSeconds(line), "a", null, $"write '{(line == 50 ? key : "workers/b")}'"), LineKind.Routine);

        Assert.Contains($"'{key}'", story.Render($"a has missed a write of {key}."), StringComparison.Ordinal);
        Assert.DoesNotContain($"'{key}'", story.Render("a has missed a write."), StringComparison.Ordinal);
    }
}
