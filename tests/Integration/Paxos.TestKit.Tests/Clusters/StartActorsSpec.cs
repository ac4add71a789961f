using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class StartActorsSpec
{
    [Fact]
    public Task The_hook_runs_once_in_each_process_and_its_timers_die_with_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        List<string> starts = [];
        List<int> survivors = [];

        cluster.StartActors((name, system, paxos) =>
        {
            Assert.Same(cluster.System(name), system);
            starts.Add($"{name}: {paxos.GetType().Name}");
            _ = SurviveAsync(starts.Count);
        });
        cluster.StartApp();
        await cluster.RestartAsync("a");
        await cluster.CrashAsync("app");
        cluster.StartApp();

        Assert.Equal(["a: PaxosExtension", "app: PaxosClient", "a: PaxosExtension", "app: PaxosClient"], starts);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.Equal([3, 4], survivors.Order());

        async Task SurviveAsync(int start)
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            survivors.Add(start);
        }
    });
}
