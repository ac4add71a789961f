using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class ProgressTests
{
    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_long_spec_says_whether_its_seed_runs_is_repeated_or_is_shrunk()
    {
        string[] activities = ["runs", "is repeated", "is shrunk"];
        var seen = Array.ConvertAll(activities, _ => new TaskCompletionSource());
        var runs = 0;
        var options = new VirtualTimeOptions
        {
            FirstSeed = 7,
            ProgressInterval = TimeSpan.FromMilliseconds(10),
            PrintsProgress = false,
            Output = line =>
            {
                if (Array.FindIndex(activities, each => line.Contains($": seed 7 {each}, ", StringComparison.Ordinal)) is >= 0 and var at)
                    seen[at].TrySetResult();
            },
        };

        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(options, async () =>
        {
            // Each run is stuck in one step until its line has appeared.
            var line = seen[runs++].Task;
            SpinWait.SpinUntil(() => line.IsCompleted, TimeSpan.FromSeconds(20));
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
            await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(10));
            throw new InvalidOperationException("It is wrong.");
        }));

        Assert.All(seen, line => Assert.True(line.Task.IsCompleted));
        Assert.Contains("The same failure needs 0 of", failed.Message, StringComparison.Ordinal);
    }
}
