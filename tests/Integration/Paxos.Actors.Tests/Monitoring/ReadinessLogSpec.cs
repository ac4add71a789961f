using Paxos.Actors.Monitoring;
using Paxos.Actors.Reports;
using Paxos.Actors.Tests.Deployments;
using Paxos.Actors.Tests.Healing;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class ReadinessLogSpec
{
    [Theory]
    [InlineData("paxos.protocol = raft", 2)]
    public Task A_node_logs_each_wait_once_with_any_number_of_callers(string settings, int callers) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(settings);
        var founder = cluster.Start("a");
        var calls = Task.WhenAll(Enumerable.Range(0, callers).Select(_ => founder.ReadyAsync()));
        await AssertLoggedOnceAsync("Waiting for b at");
        cluster.Start("b");
        await AssertLoggedOnceAsync("Waiting for c");
        cluster.Start("c");
        await AssertLoggedOnceAsync("Node a is ready.");
        await calls;
        cluster.Network.Isolate("a");
        await AssertLoggedOnceAsync("does not hear a quorum");

        async Task AssertLoggedOnceAsync(string text)
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(12));
            Assert.Single(cluster.Lines("a", text));
            Assert.Distinct(cluster.Lines("a", "Not ready yet."));
        }
    });

    [Theory]
    [InlineData("", 0)]
    [InlineData(HealingCluster.Heals, 0)]
    [Trait("Tier", "ci")]
    public Task A_node_logs_each_wait_once_with_any_number_of_callers_in_more_cases(string settings, int callers) =>
        A_node_logs_each_wait_once_with_any_number_of_callers(settings, callers);

    [Theory]
    [InlineData("|election||", "")]
    [InlineData("lacks 1,200 MB|lacks 900 MB|lacks 8.5 MB|lacks 8.5 MB", "lacks 900 MB")]
    [InlineData("needs pod-1|needs pod-1|needs pod-2|needs pod-2", "needs pod-1|needs pod-2")]
    [InlineData("w|x|y|z", "x")]
    [InlineData("x|x||x|x|||x|x", "x|Node a is ready.|x")]
    public void Only_a_change_that_lasts_is_logged(string reasons, string expected)
    {
        var lines = new NoticesTests.Lines();
        var log = new ReadinessLog(lines);
        foreach (var reason in reasons.Split('|'))
        {
            var group = new GroupStatus("default", true, [], []) { Leader = new NodeId("a"), Reason = reason is "" ? null : reason };
            log.Observe(new NodeStatus("shop", new NodeId("a"), null, NodeState.Running, null, [group], []) { Notices = ["a notice"] });
        }
        Assert.Equal(expected, string.Join('|', lines.All).Replace("Not ready yet. ", "", StringComparison.Ordinal));
    }
}
