using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class FullVoterReadinessSpec
{
    [Theory]
    [InlineData(3, "c", "", "c")]
    [InlineData(3, "bc", "", "")]
    [InlineData(3, "abc", "", "")]
    [InlineData(3, "c", "a", "")]
    [InlineData(1, "a", "", "")]
    [InlineData(5, "de", "", "de")]
    [InlineData(3, "c", "", "", "paxos.members.c.roles = [learner]")]
    public Task A_voter_without_room_is_unready_only_while_the_voters_with_room_are_a_quorum(
        int nodes, string full, string down, string unready, string settings = "") => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings, nodes);

        SetFreeBytes(cluster, full, 900L << 20);
        foreach (var node in down)
            await cluster.StopAsync($"{node}");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.All(full, node => Assert.Equal(1, cluster.CountLines($"{node}", "has reached its reserve")));
        Assert.Equal(unready, string.Concat(cluster.Up.Where(node => !cluster[node].Status.IsReady)));
        Assert.All(unready, node => Assert.Contains("reserve", cluster[$"{node}"].Status.Groups[0].Reason, StringComparison.Ordinal));
        foreach (var node in full.Select(name => cluster[$"{name}"]))
        {
            Task[] waits = [node.ReadyAsync(), node.ReadyWithoutPendingGroupsAsync(default), node.ReadyOrStandingByAsync(default)];
            Assert.All(waits, wait => Assert.True(wait.IsCompletedSuccessfully));
        }
        await cluster[full[..1]].Register<string>("lamp").WriteAsync("on");
        SetFreeBytes(cluster, full, 1L << 39);
        await cluster.UntilAsync(() => cluster.Up.All(node => cluster[node].Status.IsReady), "all nodes are ready");
    });

    private static void SetFreeBytes(SimulatedCluster cluster, string nodes, long bytes)
    {
        foreach (var node in nodes)
            TestKit.Runtime.VirtualDisk.Of(cluster.DirectoryOf($"{node}"))!.Space = new(bytes, TotalBytes: 1L << 40);
    }
}
