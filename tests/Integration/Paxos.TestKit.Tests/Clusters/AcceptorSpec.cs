using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Roles;
using Paxos.TestKit.Xunit2;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class AcceptorSpec(ITestOutputHelper output) : PaxosSpec(output)
{
    [Fact]
    public async Task An_acceptor_keeps_its_promise_after_a_restart()
    {
        var (b, c) = (CreateTestProbe(), CreateTestProbe());
        var (high, low) = (new Ballot(5, new NodeId("b")), new Ballot(4, new NodeId("c")));
        await using var acceptor = await RoleHarness.StartAsync(NodeRoles.Acceptor, b.Ref, c.Ref);

        b.Send(acceptor.Ref, new Prepare(high));
        await b.ExpectMsgAsync(new Promise(high, Accepted: null));
        await acceptor.RestartAsync();

        c.Send(acceptor.Ref, new Prepare(low));
        await c.ExpectMsgAsync(new Nack(low, Promised: high));
    }
}
