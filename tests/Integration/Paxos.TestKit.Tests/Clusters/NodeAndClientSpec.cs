using Paxos.Actors;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>With paxos.cluster-role, an actor system starts a client right after its node.</summary>
public sealed class NodeAndClientSpec
{
    [Theory]
    [InlineData("paxos.journal")]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.segment-journal")]
    public Task A_client_that_starts_before_the_journal_leaves_it_in_its_place(string plugin) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create(nodes: 1, $"paxos.journal-plugin = {plugin}\npaxos.client.contacts = [\"a:1\"]");
        cluster.Start("a");
        PaxosClient.For(cluster.System("a"));
        await cluster.ReadyAsync();
        await cluster["a"].Register<int>("n").WriteAsync(1);

        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();

        Assert.Equal(1, (await cluster["a"].Register<int>("n").ReadAsync())?.Value);
    });
}
