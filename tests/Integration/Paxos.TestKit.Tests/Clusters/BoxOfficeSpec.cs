using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class BoxOfficeSpec
{
    [Fact]
    [Trait("Tier", "nightly")]
    public Task A_free_seat_is_never_refused() => VirtualTime.RunAsync(seeds: 20, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        VirtualTime.Require(CoveredEvent.UnknownOutcome);

        await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(30), async (node, number) =>
        {
            var isBooked = await KeyedBoxOffice.BookAsync(cluster[node], $"seats/{number}", "ann");
            Assert.True(isBooked, $"seats/{number} was free, but was refused.");
        });
    });
}
