using Paxos.Scenarios.Playback;

namespace Paxos.Protocol.Tests.Healing;

public sealed class HealingScenarioTests
{
    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void A_voter_that_was_removed_while_it_was_down_returns_with_its_log(string protocol)
    {
        var scenario = Scenario.Parse(fileName: "return", text: $"""
            # An evicted voter returns
            log a b c d protocol={protocol} sessions=off
            stand a
            run
            submit a x=1
            run
            crash d
            members a remove d
            run
            submit a x=2
            run
            expect voters a a b c
            restart d
            hear
            members a add d
            run
            {(protocol == "paxos" ? "retry a\nrun" : "")}
            expect voters d a b c d
            """);

        Assert.Null(scenario.Run().Broken);
    }

    [Fact]
    public void A_raft_learner_votes_if_its_leader_has_failed_while_it_promoted_the_learner()
    {
        var scenario = Scenario.Parse(fileName: "promotion", text: """
            # A promotion that only one follower has
            log a b c learners d protocol=raft sessions=off
            stand b
            run
            crash a
            hear
            slow b.server
            members b promote d
            deliver AppendEntries b->c
            drop AppendEntries b->d
            cut b d
            crash b.server keep=0
            restart b.server
            run
            heal
            stand b
            run
            stand c
            run
            sync b.server
            run
            sync b.server
            run
            expect leader c
            expect voters c a b c d
            """);

        Assert.Null(scenario.Run().Broken);
    }
}
