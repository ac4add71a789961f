using System.Text.Json;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class StatusSpec
{
    [Theory]
    [InlineData("paxos.protocol = paxos")]
    public Task The_status_prints_and_serializes_in_each_state_and_role(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(protocol + "\npaxos.members.d.roles = [learner]", nodes: 4);
        var learner = cluster.Start("d");
        AssertReadable(learner.Status, NodeState.Recovering);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        AssertReadable(learner.Status, NodeState.Forming);

        Array.ForEach(cluster.Others("d"), node => cluster.Start(node));
        await cluster.ReadyAsync();
        var leader = cluster[await cluster.LeaderAsync()];
        await cluster.UntilAsync(() => leader.Status.Groups[0].Lags.GetValueOrDefault(new NodeId("d"), 1UL) == 0, "d has the log");
        Assert.All(cluster.Names, node => AssertReadable(cluster[node].Status, NodeState.Running));
        Assert.Contains("Learners = [MemberStatus { Id = d,", $"{learner.Status}");
        Assert.Contains("d: 0]", $"{leader.Status}");
        Assert.Contains("\"d\":0", JsonSerializer.Serialize(leader.Status.Groups[0]));

        Assert.Contains("Voters = [MemberStatus { Id = a,", $"{await leader.Members.RemoveAsync("d")}");
        await cluster.UntilAsync(() => learner.Status.State == NodeState.Refused, "d knows that it was removed");
        AssertReadable(learner.Status, NodeState.Refused);
        await cluster.StopAsync($"{leader.Status.Node}");
        AssertReadable(leader.Status, NodeState.Failed);
    });

    [Theory]
    [InlineData("paxos.protocol = raft")]
    [Trait("Tier", "ci")]
    public Task The_status_prints_and_serializes_in_each_state_and_role_in_more_cases(string protocol) =>
        The_status_prints_and_serializes_in_each_state_and_role(protocol);

    [Fact]
    public void The_status_shows_its_notices_and_self_healing()
    {
        var status = new NodeStatus("shop", new NodeId("a"), null, NodeState.Running, null, [], [])
        {
            Healing = new HealingStatus(3, false, ["no room"], [new HealingChange(2, "added d")]),
            PreferredLeaders = [new NodeId("b")],
            Notices = ["one", "two"],
        };
        AssertReadable(status, NodeState.Running);
        Assert.EndsWith(
            "Waits = [no room], Changes = [HealingChange { Epoch = 2, Reason = added d }] }, "
                + "PreferredLeaders = [b], Notices = [one, two] }",
            $"{status}");
    }

    [Fact]
    public void JSON_that_an_app_may_have_stored_stays_valid()
    {
        Assert.Equal("""{"Round":1,"Node":{}}""", JsonSerializer.Serialize(new Ballot(1, new NodeId("a"))));
        Assert.StartsWith("""{"Id":{},""", JsonSerializer.Serialize(new MemberStatus(new NodeId("a"), null, "", null)));
        Assert.Single(JsonSerializer.Deserialize<NodeStatus>("""{"Node":{},"Peers":[{"Id":{},"Hears":[{}]}]}""")!.Peers);
    }

    private static void AssertReadable(NodeStatus status, NodeState state)
    {
        Assert.Contains($"State = {state}", $"{status}");
        Assert.DoesNotContain("`", $"{status}");
        Assert.Contains($"\"node\":\"{status.Node}\"", JsonSerializer.Serialize(status, JsonSerializerOptions.Web));
        Assert.Equal($"{status}", $"{JsonSerializer.Deserialize<NodeStatus>(JsonSerializer.Serialize(status))}");
    }
}
