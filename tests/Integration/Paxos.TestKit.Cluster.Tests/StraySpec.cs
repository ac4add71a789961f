using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>After an exploration, no process runs that Akka.Cluster has removed.</summary>
[Trait("Tier", "ci")]
public sealed class StraySpec
{
    [Theory]
    [InlineData("", "bc")]
    [InlineData("b", "b")] // The resolver of c shuts it down, because it has lost b.
    [InlineData("bc", "bc")]
    public Task A_removed_node_restarts_however_many_have_joined_it(string joiners, string survivors) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(
            nodes: 3,
            app => app.Services.AddAkka("shop", akka => akka.WithRemoting("10.0.0.1", 4053).WithClustering()));
        await LeaveOutsideAsync(cluster);
        foreach (var joiner in joiners)
        {
            // A new process first tries to join the oldest one, which is a.
            await cluster.CrashAsync($"{joiner}");
            cluster.Start($"{joiner}");
        }
        await cluster.UntilAsync(() => MembersOf(cluster, "a") == 1 + joiners.Length, "the new processes join a");
        var before = cluster.Names.ToDictionary(node => node, cluster.System);

        await cluster.ExploreAsync(FaultKinds.SlowDisk, TimeSpan.FromSeconds(1), (_, _) => Task.CompletedTask);

        Assert.NotSame(before["a"], cluster.System("a"));
        Assert.All(survivors, node => Assert.Same(before[$"{node}"], cluster.System($"{node}")));
    });

    private static async Task LeaveOutsideAsync(SimulatedCluster cluster)
    {
        var (a, b, c) = (Cluster.Get(cluster.System("a")), Cluster.Get(cluster.System("b")), Cluster.Get(cluster.System("c")));
        cluster.Network.Isolate("a");
        b.Down(a.SelfAddress);
        await cluster.UntilAsync(() => MembersOf(cluster, "b") == 2, "a is removed");
        a.Down(b.SelfAddress);
        a.Down(c.SelfAddress);
        await cluster.UntilAsync(() => MembersOf(cluster, "a") == 1, "a continues alone");
        cluster.Network.Heal();
    }

    private static int MembersOf(SimulatedCluster cluster, string node) => Cluster.Get(cluster.System(node)).State.Members.Count;
}
