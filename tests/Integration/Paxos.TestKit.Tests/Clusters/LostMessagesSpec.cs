using Paxos.Actors.Decisions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Xunit2;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class LostMessagesSpec(ITestOutputHelper output) : PaxosSpec(output)
{
    [Fact]
    public async Task A_proposer_asks_again_for_lost_promises()
    {
        var cluster = await StartClusterAsync(nodes: 3);
        var probe = CreateTestProbe(cluster.System("a"));
        var lost = cluster.Network.Lose<DecisionPromise>(to: "a", times: 3);

        probe.Send(cluster["a"].Decisions, new Decision.Decide("color", "blue"));

        await probe.ExpectMsgAsync(new Decision.Decided("color", "blue"));
        Assert.Equal(3, lost.Fired);
    }

    [Fact]
    public async Task Nothing_is_decided_while_the_accepts_are_lost()
    {
        var cluster = await StartClusterAsync(nodes: 3);
        var probe = CreateTestProbe(cluster.System("a"));
        var lost = cluster.Network.Lose<DecisionAccept>(from: "a");

        probe.Send(cluster["a"].Decisions, new Decision.Decide("color", "blue"));
        await AwaitAssertAsync(() => Assert.True(lost.Fired >= 3));
        await probe.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(200));

        lost.Stop();
        await probe.ExpectMsgAsync(new Decision.Decided("color", "blue"));
    }
}
