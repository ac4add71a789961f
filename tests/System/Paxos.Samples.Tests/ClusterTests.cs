using Paxos.Samples.Cluster;

namespace Paxos.Samples.Tests;

/// <summary>Real processes of an Akka.Cluster that use the lease. tests/External/Faults/leases.sh runs many more rounds.</summary>
public sealed class ClusterTests
{
    [Theory]
    [InlineData("leader")]
    [InlineData("crashes")]
    [Trait("Tier", "nightly")]
    public async Task The_nodes_with_two_of_three_voters_go_on_and_the_others_end(string kind)
    {
        var printed = await SampleProgram.RunAsync(typeof(FencedStore).Assembly, "trial", kind, "1");
        Assert.Contains("1 of 1 rounds are good.", printed, StringComparison.Ordinal);
        Assert.Contains("No two holders wrote at the same time.", printed, StringComparison.Ordinal);
    }

    [Fact]
    public void The_store_refuses_writes_with_an_old_token()
    {
        using var directory = new TemporaryDirectory();
        var store = new FencedStore(directory.Path);
        store.Create();
        Assert.True(store.Write("counter", 5, "a"));
        Assert.True(store.Write("counter", 7, "b"));
        Assert.False(store.Write("counter", 5, "a"));
        Assert.True(store.Write("customers/1", 6, "a"));
        Assert.Equal(new StoreCheck(Accepted: 3, Refused: 1, Holders: 3, SharedTokens: 0, LateWrites: 0), store.Check());
        // A lease must never give one token to two holders.
        Assert.True(store.Write("counter", 7, "a"));
        Assert.False(store.Check().IsGood);
    }
}
