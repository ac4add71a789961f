using Akka.Actor;
using Akka.TestKit;
using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Roles;

namespace Paxos.TestKit.Tests;

/// <summary>
/// The classic cases of Paxos, with the real actors and their journals: two proposers, the acceptors a, b and c, and a learner. A probe
/// sits between each proposer and each acceptor, so a message arrives only if the spec delivers it.
/// </summary>
public sealed class PaxosStorySpec() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 30s"), IAsyncLifetime
{
    private readonly List<RoleHarness> started = [];
    private readonly Dictionary<(RoleHarness From, RoleHarness To), TestProbe> links = [];
    private RoleHarness a = null!, b = null!, c = null!, learner = null!;

    [Fact]
    public async Task The_majority_decides_although_a_Promise_is_lost()
    {
        var proposer = await ProposeAsync("p", "blue");
        Exchange<Prepare, Promise>(proposer, a);
        Deliver<Prepare>(proposer, b);
        Lose<Promise>(b, proposer);

        // One promise of three is no majority, so the proposer is still in phase 1.
        await proposer.RetryAsync();
        Lose<Prepare>(proposer, b);
        Lose<Prepare>(proposer, c);
        Exchange<Prepare, Promise>(proposer, c);

        Exchange<Accept, Accepted>(proposer, a, c);
        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task The_majority_decides_although_an_Accepted_is_lost()
    {
        var proposer = await ProposeAsync("p", "blue");
        Exchange<Prepare, Promise>(proposer, a, b);
        Lose<Prepare>(proposer, c);
        Exchange<Accept, Accepted>(proposer, a);
        Deliver<Accept>(proposer, b);
        Lose<Accepted>(b, proposer);

        // The proposer has counted one vote of three, so it is still in phase 2.
        await proposer.RetryAsync();
        Lose<Accept>(proposer, c);
        Exchange<Accept, Accepted>(proposer, c);

        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task A_second_proposer_decides_its_own_value_if_the_first_dies_after_Prepare()
    {
        // The id breaks a tie between ballots, so the first ballot of q beats the first ballot of p.
        var (first, second) = (await ProposeAsync("q", "blue"), await ProposeAsync("p", "red"));
        Exchange<Prepare, Promise>(first, a, b);
        await first.DisposeAsync();

        Exchange<Prepare, Nack>(second, a, b);
        await second.RetryAsync();
        Exchange<Prepare, Promise>(second, a, b);
        Exchange<Accept, Accepted>(second, a, b);

        await ExpectDecisionAsync("red");
    }

    [Fact]
    public async Task A_second_proposer_adopts_the_value_of_a_first_that_dies_during_Accept()
    {
        var (first, second) = (await ProposeAsync("p", "blue"), await ProposeAsync("q", "red"));
        Exchange<Prepare, Promise>(first, a, b);
        Exchange<Accept, Accepted>(first, b);
        await first.DisposeAsync();

        // Acceptor b reports blue. The second proposer cannot know whether a has accepted blue too, so blue may be chosen.
        Exchange<Prepare, Promise>(second, b, c);
        Exchange<Accept, Accepted>(second, b, c);

        await ExpectDecisionAsync("blue");
    }

    [Fact]
    public async Task An_acceptor_keeps_its_promise_and_its_vote_through_restarts()
    {
        var (high, low) = (await ProposeAsync("q", "blue"), await ProposeAsync("p", "red"));
        Exchange<Prepare, Promise>(high, a, b);
        Exchange<Accept, Accepted>(high, a);
        await a.RestartAsync();
        await b.RestartAsync();

        // Acceptor b has only promised, and still refuses a lower ballot.
        Lose<Prepare>(low, a);
        Exchange<Prepare, Nack>(low, b);

        // Only acceptor a has voted, so the proposer can learn of blue only from the journal of a.
        await low.RetryAsync();
        Exchange<Prepare, Promise>(low, a, b);
        Exchange<Accept, Accepted>(low, a, b);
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
            await proposer.ConnectAsync(acceptor, via: links[(proposer, acceptor)] = links[(acceptor, proposer)] = CreateTestProbe());
        await proposer.ConnectAsync(learner);
        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, value), TestActor);
        return proposer;
    }

    private void Lose<TMessage>(RoleHarness from, RoleHarness to) => links[(from, to)].ExpectMsgFrom<TMessage>(from.Ref);

    private void Deliver<TMessage>(RoleHarness from, RoleHarness to) =>
        to.Ref.Tell(links[(from, to)].ExpectMsgFrom<TMessage>(from.Ref), from.Ref);

    private void Exchange<TRequest, TReply>(RoleHarness proposer, params RoleHarness[] acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            Deliver<TRequest>(proposer, acceptor);
            Deliver<TReply>(acceptor, proposer);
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
