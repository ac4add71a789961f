using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>An exploration finds a snapshot that loses data, but fails no machine for a stub.</summary>
[Trait("Tier", "ci")]
public sealed class ExploredSnapshotsSpec
{
    [Theory]
    [InlineData("", false, false)]
    [InlineData("Restore loses data", true, false)]
    [InlineData("Freeze throws", false, true)]
    [InlineData("Freeze is empty", false, true)]
    [InlineData("Restore throws", false, true)]
    [InlineData("Restore is empty", false, true)]
    public async Task Some_restarts_begin_from_a_snapshot(string defect, bool losesData, bool isStub)
    {
        var (hasLost, hasRestored) = (false, false);
        await VirtualTime.RunAsync(seeds: isStub ? 1 : 4, async () =>
        {
            await using var cluster = await Simulated.StartAsync(setup: Tally.Release(defect));
            cluster.ComparesReplicas = !losesData;

            var run = await cluster.ExploreAsync(FaultKinds.Crash, TimeSpan.FromSeconds(10), (node, _) => Tally.AddAsync(cluster[node]));

            foreach (var node in cluster.Names)
            {
                hasLost |= await Tally.ReadAsync(cluster[node]) < (ulong)run.Succeeded.Count;
                hasRestored |= cluster.LogOf(node).Any(entry => $"{entry.Message}".Contains("tally goes on from the snapshot"));
            }
            Assert.Equal(isStub, cluster.Spec.Warnings.Any(warning => warning.Contains("lacks Freeze or Restore")));
        });

        Assert.Equal((losesData, !isStub), (hasLost, hasRestored));
    }
}
