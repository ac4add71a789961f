namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class CounterTests(ProcessCluster cluster) : IClassFixture<ProcessCluster>
{
    [Fact]
    public async Task Every_acknowledged_increment_is_there_once_while_the_leader_is_killed_again_and_again()
    {
        await using var counters = new Counters(cluster, "count");
        await counters.MoreAnswersAsync(50);
        for (var kills = 0; kills < 6; kills++)
            await KillLeaderAsync(counters);
        await cluster.KillAsync(cluster.Ids);
        cluster.Start(cluster.Ids);
        await cluster.ReadyAsync(cluster.Ids);
        await counters.MoreAnswersAsync(30);
        await counters.StopAsync();
        await counters.CheckAsync();
    }

    [Fact]
    public async Task Every_acknowledged_increment_is_there_once_while_a_node_is_replaced_by_an_empty_one_and_the_leader_is_killed()
    {
        await using var counters = new Counters(cluster, "replaced");
        await counters.MoreAnswersAsync(30);
        var leader = await cluster.LeaderAsync();
        var lost = cluster.Ids.First(id => id != leader);
        await cluster.KillAsync(lost);
        Directory.Delete(cluster.DataOf(lost), recursive: true);
        cluster.Join(lost);
        await cluster[lost].WaitForLineAsync("joining: Waiting to be made a member");
        // The two remaining nodes are a quorum. If one is down, nothing can be done, but nothing is lost.
        await KillLeaderAsync(counters);
        await ProcessCluster.ChangeMembersAsync(cluster.Endpoints, "replace", lost);
        await KillLeaderAsync(counters);
        await cluster.ReadyAsync(lost);
        await KillLeaderAsync(counters);
        await counters.StopAsync();
        await counters.CheckAsync();
    }

    private async Task KillLeaderAsync(Counters counters)
    {
        var leader = await cluster.LeaderAsync();
        await cluster.KillAsync(leader);
        cluster.Start(leader);
        await counters.MoreAnswersAsync(30);
        await cluster.ReadyAsync(leader);
        await counters.MoreAnswersAsync(30);
    }
}
