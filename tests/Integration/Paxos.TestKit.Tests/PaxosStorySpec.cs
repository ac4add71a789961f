using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Roles;

namespace Paxos.TestKit.Tests;

/// <summary>
/// The classic cases of Paxos, with the real actors and their journals: two proposers, the acceptors a, b and c, and a learner. A message
/// between a proposer and an acceptor arrives only if the spec delivers it.
/// </summary>
public sealed class PaxosStorySpec() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 30s"), IAsyncLifetime
{
    private readonly List<RoleHarness> started = [];
    private RoleHarness a = null!, b = null!, c = null!, learner = null!;

    [Fact]
    public async Task The_majority_decides_although_a_Promise_is_lost()
    {
        var proposer = await ProposeAsync("p", "blue");
        await ExchangeAsync<Prepare, Promise>(proposer, a);
        await proposer.DeliverAsync<Prepare>(b);
        await b.LoseAsync<Promise>(proposer);

        // One promise of three is no majority, so the proposer is still in phase 1.
        await proposer.RetryAsync();
        await proposer.LoseAsync<Prepare>(b);
        await proposer.LoseAsync<Prepare>(c);
        await ExchangeAsync<Prepare, Promise>(proposer, c);

        await ExchangeAsync<Accept, Accepted>(proposer, a, c);
        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task The_majority_decides_although_an_Accepted_is_lost()
    {
        var proposer = await ProposeAsync("p", "blue");
        await ExchangeAsync<Prepare, Promise>(proposer, a, b);
        await proposer.LoseAsync<Prepare>(c);
        await ExchangeAsync<Accept, Accepted>(proposer, a);
        await proposer.DeliverAsync<Accept>(b);
        await b.LoseAsync<Accepted>(proposer);

        // The proposer has counted one vote of three, so it is still in phase 2.
        await proposer.RetryAsync();
        await proposer.LoseAsync<Accept>(c);
        await ExchangeAsync<Accept, Accepted>(proposer, c);

        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task A_second_proposer_decides_its_own_value_if_the_first_dies_after_Prepare()
    {
        // The id breaks a tie between ballots, so the first ballot of q beats the first ballot of p.
        var (first, second) = (await ProposeAsync("q", "blue"), await ProposeAsync("p", "red"));
        await ExchangeAsync<Prepare, Promise>(first, a, b);
        await first.StopAsync();

        await ExchangeAsync<Prepare, Nack>(second, a, b);
        await second.RetryAsync();
        await ExchangeAsync<Prepare, Promise>(second, a, b);
        await ExchangeAsync<Accept, Accepted>(second, a, b);

        await ExpectDecisionAsync("red");
    }

    [Fact]
    public async Task A_second_proposer_adopts_the_value_of_a_first_that_dies_during_Accept()
    {
        var (first, second) = (await ProposeAsync("p", "blue"), await ProposeAsync("q", "red"));
        await ExchangeAsync<Prepare, Promise>(first, a, b);
        await ExchangeAsync<Accept, Accepted>(first, b);
        await first.StopAsync();

        // Acceptor b reports blue. The second proposer cannot know whether a has accepted blue too, so blue may be chosen.
        await ExchangeAsync<Prepare, Promise>(second, b, c);
        await ExchangeAsync<Accept, Accepted>(second, b, c);

        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task An_acceptor_keeps_its_promise_and_its_vote_through_restarts()
    {
        var (high, low) = (await ProposeAsync("q", "blue"), await ProposeAsync("p", "red"));
        await ExchangeAsync<Prepare, Promise>(high, a, b);
        await ExchangeAsync<Accept, Accepted>(high, a);
        await a.RestartAsync();
        await b.RestartAsync();

        // Acceptor b has only promised, and still refuses a lower ballot.
        await low.LoseAsync<Prepare>(a);
        await ExchangeAsync<Prepare, Nack>(low, b);

        // Only acceptor a has voted, so the proposer can learn of blue only from the journal of a.
        await low.RetryAsync();
        await ExchangeAsync<Prepare, Promise>(low, a, b);
        await ExchangeAsync<Accept, Accepted>(low, a, b);
        await ExpectDecisionAsync("blue");
    }

    public async Task InitializeAsync()
    {
        a = await StartAsync(NodeRoles.Acceptor, "a");
        b = await StartAsync(NodeRoles.Acceptor, "b");
        c = await StartAsync(NodeRoles.Acceptor, "c");
        learner = await StartAsync(NodeRoles.Learner, "learner", TestActor);
    }

    public Task DisposeAsync() => Task.WhenAll(started.Select(role => role.DisposeAsync().AsTask()));

    private async Task<RoleHarness> StartAsync(NodeRoles role, string node, params IActorRef[] peers)
    {
        started.Add(await RoleHarness.StartAsync(role, node, peers));
        return started[^1];
    }

    private async Task<RoleHarness> ProposeAsync(string node, string value)
    {
        var proposer = await StartAsync(NodeRoles.Proposer, node);
        foreach (var acceptor in (RoleHarness[])[a, b, c])
            await proposer.ConnectManuallyAsync(acceptor);
        await proposer.ConnectAsync(learner);
        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, value), TestActor);
        return proposer;
    }

    private static async Task ExchangeAsync<TRequest, TReply>(RoleHarness proposer, params RoleHarness[] acceptors)
        where TRequest : DecisionMessage
        where TReply : DecisionMessage
    {
        foreach (var acceptor in acceptors)
        {
            await proposer.DeliverAsync<TRequest>(acceptor);
            await acceptor.DeliverAsync<TReply>(proposer);
        }
    }

    // The caller gets the value, and the learner still knows it after a restart.
    private async Task ExpectDecisionAsync(string value)
    {
        ExpectMsg(new Decision.Decided(RoleHarness.Name, value));
        await learner.RestartAsync();
        learner.Ref.Tell(new Learn(), TestActor);
        ExpectMsg(new Chosen(Value.FromUtf8(value)));
    }
}
