using Paxos.Actors.Settings;
using Paxos.TestKit.Roles;

namespace Paxos.TestKit.Tests.Clusters;

[Trait("Tier", "ci")]
public sealed class RoleHarnessTests
{
    [Fact]
    public async Task A_harness_refuses_a_bad_id_a_second_peer_with_one_id_and_a_retry_of_an_acceptor()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => RoleHarness.StartAsync(NodeRoles.Proposer, "a b"));
        await using var acceptor = await RoleHarness.StartAsync(NodeRoles.Acceptor, "a");
        await using var first = await RoleHarness.StartAsync(NodeRoles.Proposer, "p");
        await using var twin = await RoleHarness.StartAsync(NodeRoles.Proposer, "p");
        await first.ConnectAsync(acceptor);

        await Assert.ThrowsAsync<ArgumentException>(() => twin.ConnectAsync(acceptor));
        await Assert.ThrowsAsync<ArgumentException>(() => twin.ConnectAsync(first));
        await Assert.ThrowsAsync<InvalidOperationException>(acceptor.RetryAsync);
    }
}
