using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Roles;
using Paxos.TestKit.Xunit2;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class ProbesSpec(ITestOutputHelper output) : PaxosSpec(output)
{
    private static readonly Value Red = Value.FromUtf8("red");

    private string Written => ((TestOutputHelper)Output).Output;

    [Fact]
    public async Task A_proposer_sends_no_accept_without_a_majority_and_adopts_an_accepted_value()
    {
        var (b, c, d) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        await using var proposer = await RoleHarness.StartAsync(NodeRoles.Proposer, b, c, d);
        proposer.Ref.Tell(new Decision.Decide(RoleHarness.Name, "blue"), TestActor);
        var ballot = (await b.ExpectMsgAsync<Prepare>()).Ballot;

        b.Reply(new Promise(ballot, null));
        b.Reply(new Promise(ballot, null));
        await b.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(300));

        c.Send(proposer.Ref, new Promise(ballot, new Proposal(new Ballot(0, new NodeId("c")), Red)));
        await b.ExpectMsgAsync(new Accept(ballot, Red));
        b.Reply(new Accepted(ballot));
        c.Send(proposer.Ref, new Accepted(ballot));
        await ExpectMsgAsync(new Decision.Decided(RoleHarness.Name, "red"));
    }

    [Fact]
    public async Task A_learner_knows_the_chosen_value_after_a_restart()
    {
        var b = CreateTestProbe();
        await using var learner = await RoleHarness.StartAsync(NodeRoles.Learner, b.Ref);
        b.Send(learner.Ref, new Chosen(Red));
        await learner.RestartAsync();
        b.Send(learner.Ref, new Learn());
        await b.ExpectMsgAsync(new Chosen(Red));
    }

    [Fact]
    public async Task The_log_of_a_restarted_node_reaches_event_filters_and_the_output()
    {
        var cluster = await StartClusterAsync(nodes: 1);
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        var system = cluster.System("a");
        await CreateEventFilter(system).Warning("low on tea").ExpectOneAsync(() => Task.Run(() => system.Log.Warning("low on tea")));
        await AwaitAssertAsync(() => Assert.Matches("a: .*low on tea", Written));
    }

    [Fact]
    public async Task A_simulated_probe_waits_in_virtual_time()
    {
        await SimulateAsync(seeds: 1, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
            var probe = cluster.CreateTestProbe("a");
            var lost = cluster.Network.Lose<DecisionPromise>();
            var start = VirtualTime.Elapsed;
            probe.Send(cluster["a"].Decisions, new Decision.Decide("color", "blue"));
            await probe.ExpectNoMsgAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(TimeSpan.FromSeconds(1), VirtualTime.Elapsed - start);
            lost.Stop();
            await probe.ExpectMsgAsync(new Decision.Decided("color", "blue"));

            await Assert.ThrowsAsync<SpecFailedException>(() => probe.ExpectMsgAsync<string>());
            probe.Ref.Tell(1);
            await Assert.ThrowsAsync<SpecFailedException>(() => probe.ExpectMsgAsync(2));
            probe.Ref.Tell(1);
            await Assert.ThrowsAsync<SpecFailedException>(() => probe.ExpectNoMsgAsync());
            await Assert.ThrowsAsync<FailException>(() => probe.AwaitAssertAsync(() => Assert.Fail("never")));
            var silent = probe.EventFilter.Warning(contains: "b is silent");
            await Assert.ThrowsAsync<SpecFailedException>(() => silent.ExpectOneAsync(() => Task.CompletedTask));
            await silent.ExpectOneAsync(TimeSpan.FromSeconds(10), () => cluster.CrashAsync("b"));
        });
        Assert.Contains("b is silent", Written);
    }

    [Fact]
    public Task A_blocking_expectation_fails_at_once_in_virtual_time() => SimulateAsync(seeds: 1, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        Assert.Contains("ExpectMsgAsync", Assert.Throws<SpecFailedException>(() => cluster.CreateTestProbe("a").ExpectMsg<int>()).Message);
        Assert.Contains("cluster.CreateTestProbe", Assert.ThrowsAny<Exception>(() => CreateTestProbe(cluster.System("a"))).Message);
        Assert.Contains("ExpectMsgAsync", Assert.ThrowsAny<Exception>(() => ExpectMsg<int>()).Message);
    });
}
