using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A readiness probe ignores a group only if it was added to a formed cluster, and a majority lacks its machine.</summary>
[Trait("Tier", "ci")]
public sealed class PendingGroupSpec
{
    private static readonly PaxosSetup WithCount = PaxosSetup.Empty.WithMachine("count", () => new Sum());

    [Theory]
    [InlineData("paxos.protocol = paxos", false)]
    [InlineData("paxos.protocol = raft", false)]
    [InlineData("paxos.protocol = paxos", true)]
    [InlineData("paxos.protocol = raft\npaxos.healing { enabled = on, voters = 3 }\npaxos.insecure = [nodes]", true)]
    public Task A_rollout_and_its_rollback_pass_the_probes(string settings, bool changesMembers) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings, nodes: changesMembers ? 4 : 3);
        if (changesMembers)
        {
            await cluster["a"].Members.RemoveAsync("d");
            await cluster.StopAsync("d");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        }

        // The second start finds the group in its directory.
        await RollAsync(cluster, WithCount, "a", "a");
        var ready = cluster["a"].ReadyAsync();
        Assert.False(ready.IsCompleted);
        Assert.Contains("a majority of the voters", cluster["a"].Status.Missing, StringComparison.Ordinal);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].StateMachine<int, int>("count").ApplyAsync(1));
        Assert.Contains("a majority of the voters", refused.Message, StringComparison.Ordinal);
        await RollAsync(cluster, WithCount, "b", "c");
        await ready;

        Assert.Equal(1, await cluster["a"].StateMachine<int, int>("count").ApplyAsync(1));
        Assert.Equal(2, cluster["a"].Status.WithoutPendingGroups().Groups.Count);
        await RollAsync(cluster, PaxosSetup.Empty, "a", "b", "c");
        await RollAsync(cluster, WithCount, "a", "b", "c");
        Assert.Equal(2, await cluster["a"].StateMachine<int, int>("count").ApplyAsync(1));
    });

    [Fact]
    public Task Founders_with_different_machines_are_no_rollout() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        await cluster.DeployAsync("b", PaxosSetup.Empty);
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await cluster.DeployAsync("a", WithCount);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.NotNull(cluster["a"].Status.Groups[0].Leader);
        Assert.False(cluster["a"].Status.WithoutPendingGroups().IsReady);
    });

    private static async Task RollAsync(SimulatedCluster cluster, PaxosSetup release, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            await cluster.DeployAsync(node, release);
            await cluster.UntilAsync(() => cluster.Up.All(each => cluster[each].Status.WithoutPendingGroups().IsReady), "all probes pass");
        }
    }
}
