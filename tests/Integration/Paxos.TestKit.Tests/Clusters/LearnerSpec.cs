using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Roles;
using Paxos.TestKit.Xunit2;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class LearnerSpec(ITestOutputHelper output) : PaxosSpec(output)
{
    [Fact]
    public async Task A_learner_knows_the_value_once_its_Chosen_arrives()
    {
        var observer = CreateTestProbe();
        await using var proposer = await RoleHarness.StartAsync(NodeRoles.Proposer, "p");
        await using var acceptor = await RoleHarness.StartAsync(NodeRoles.Acceptor, "a");
        await using var learner = await RoleHarness.StartAsync(NodeRoles.Learner, "l", observer.Ref);
        await proposer.ConnectAsync(acceptor);
        await proposer.ConnectManuallyAsync(learner);

        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, "blue"), TestActor);
        await proposer.DeliverAsync<Chosen>(learner);

        observer.Send(learner.Ref, new Learn());
        await observer.ExpectMsgAsync(new Chosen(Value.FromUtf8("blue")));
    }
}
