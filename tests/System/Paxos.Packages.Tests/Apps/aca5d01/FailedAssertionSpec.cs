using Paxos.Protocol.SingleDecree;
using Paxos.TestKit;
using Paxos.TestKit.Clusters;

namespace Examples;

public sealed class FailedAssertionSpec
{
    [Fact]
    public async Task A_fault_that_never_fires_fails_the_assertion_and_the_disposal()
    {
        var cluster = await PaxosCluster.StartAsync(nodes: 1, assertAllFired: true);
        var directory = cluster.DirectoryOf("a");
        cluster.Network.Lose<Promise>(from: "a");

        // Both wait for the fault, so they run at the same time.
        var disposal = cluster.DisposeAsync().AsTask();
        var asserted = await Assert.ThrowsAsync<SpecFailedException>(
            () => Task.Factory.StartNew(cluster.Network.AssertAllFired, TaskCreationOptions.LongRunning));
        var disposed = await Assert.ThrowsAsync<SpecFailedException>(() => disposal);

        Assert.StartsWith("Never fired: ", asserted.Message);
        Assert.Equal(asserted.Message, disposed.Message);
        Assert.False(Directory.Exists(directory));
    }
}
