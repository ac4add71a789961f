using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Roles;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>A proposer and its only acceptor, whose messages the spec delivers.</summary>
[Trait("Tier", "ci")]
public sealed class ManualLinkSpec() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 30s"), IAsyncLifetime
{
    private RoleHarness proposer = null!, acceptor = null!;

    [Fact]
    public async Task A_stopped_acceptor_loses_messages_and_returns_with_its_vote()
    {
        await proposer.DeliverAsync<Prepare>(acceptor);
        await acceptor.DeliverAsync<Promise>(proposer);
        var accept = await proposer.DeliverAsync<Accept>(acceptor);
        await acceptor.StopAsync();
        await acceptor.StopAsync();
        await acceptor.LoseAsync<Accepted>(proposer);

        await proposer.RestartAsync();
        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, "red"), TestActor);
        await proposer.DeliverAsync<Prepare>(acceptor);
        await acceptor.RestartAsync();
        // A restart waits for all answers to earlier messages.
        await acceptor.RestartAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => acceptor.LoseAsync<DecisionMessage>(proposer, TimeSpan.Zero));

        await proposer.RetryAsync();
        await proposer.DeliverAsync<Prepare>(acceptor);
        Assert.NotNull((await acceptor.DeliverAsync<Promise>(proposer)).Accepted);
        Assert.Equal(accept.Value, (await proposer.LoseAsync<Accept>(acceptor)).Value);
    }

    [Fact]
    public async Task A_message_is_picked_by_its_type_and_its_direction()
    {
        await proposer.DeliverAsync<Prepare>(acceptor);
        await proposer.RetryAsync();
        await acceptor.DeliverAsync<Promise>(proposer);

        Assert.Equal(Value.FromUtf8("blue"), (await proposer.DeliverAsync<Accept>(acceptor)).Value);
        var missing = await Assert.ThrowsAsync<TimeoutException>(() => proposer.LoseAsync<Accepted>(acceptor, TimeSpan.Zero));
        Assert.Contains("p has sent no Accepted to a", missing.Message, StringComparison.Ordinal);
        Assert.Contains("wait in that direction: Prepare", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_probe_between_two_roles_gets_the_messages_of_both_directions()
    {
        var link = CreateTestProbe();
        await using var other = await RoleHarness.StartAsync(NodeRoles.Proposer, "q");
        await other.ConnectAsync(acceptor, via: link);
        other.Ref.Tell(new Decision.Decide(RoleHarness.Name, "red"), TestActor);

        link.ExpectMsgFrom<Prepare>(other.Ref);
        link.Forward(acceptor.Ref);
        link.ExpectMsgFrom<Promise>(acceptor.Ref);
    }

    [Fact]
    public async Task A_call_that_cannot_succeed_fails_at_once()
    {
        await using var other = await RoleHarness.StartAsync(NodeRoles.Acceptor, "b");
        await Assert.ThrowsAsync<InvalidOperationException>(() => proposer.DeliverAsync<Prepare>(other));
        await proposer.StopAsync();
        await proposer.LoseAsync<Prepare>(acceptor, within: TimeSpan.Zero);
        await Assert.ThrowsAsync<InvalidOperationException>(proposer.RetryAsync);

        await proposer.DisposeAsync();
        Func<Task>[] calls =
        [
            proposer.RetryAsync, proposer.StopAsync, proposer.RestartAsync,
            () => proposer.ConnectAsync(other), () => other.ConnectAsync(proposer), () => other.ConnectManuallyAsync(proposer),
            () => proposer.DeliverAsync<Prepare>(acceptor), () => acceptor.LoseAsync<Promise>(proposer),
        ];
        foreach (var call in calls)
            await Assert.ThrowsAsync<ObjectDisposedException>(call);
    }

    public async Task InitializeAsync()
    {
        proposer = await RoleHarness.StartAsync(NodeRoles.Proposer, "p");
        acceptor = await RoleHarness.StartAsync(NodeRoles.Acceptor, "a");
        await proposer.ConnectManuallyAsync(acceptor);
        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, "blue"), TestActor);
    }

    public Task DisposeAsync() => Task.WhenAll(proposer.DisposeAsync().AsTask(), acceptor.DisposeAsync().AsTask());
}
