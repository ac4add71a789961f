using Paxos.Actors.Tests.Deployments;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The balancer does not undo the transfer that an operator has asked for.</summary>
[Trait("Tier", "ci")]
public sealed class LastingTransferSpec
{
    [Theory]
    [InlineData("paxos", 2, "")]
    [InlineData("raft", 2, "")]
    [InlineData("paxos", 6, "")]
    [InlineData("paxos", 2, "paxos.election.preferred-leaders = [a, b, c]")]
    public Task A_node_that_then_leads_too_many_groups_hands_over_another_one(string protocol, int groups, string more) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\npaxos.registers.groups = {groups}\n{more}");
            await cluster.UntilAsync(() => IsBalanced(cluster), "the leaders are balanced");
            var target = Leaders(cluster).First(leader => leader != Leaders(cluster)[0])!;
            var before = Handovers(cluster, target);

            await cluster[target].Members.TransferLeadershipAsync(target);

            await cluster.UntilAsync(() => Handovers(cluster, target) > before, $"{target} hands over a group");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(target, Leaders(cluster)[0]);
            Assert.True(IsBalanced(cluster));
        });

    // The leader of the group default comes first.
    private static List<string?> Leaders(SimulatedCluster cluster) =>
        [.. cluster["a"].Status.Groups.Select(group => group.Leader?.ToString())];

    private static int Handovers(SimulatedCluster cluster, string from) => cluster.Lines(from, "which leads fewer groups").Count;

    private static bool IsBalanced(SimulatedCluster cluster)
    {
        var leaders = Leaders(cluster);
        var counts = cluster.Names.Select(node => leaders.Count(leader => leader == node)).ToList();
        return !leaders.Contains(null) && counts.Max() - counts.Min() <= 1;
    }
}
