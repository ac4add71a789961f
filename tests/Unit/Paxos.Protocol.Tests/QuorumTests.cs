namespace Paxos.Protocol.Tests;

public sealed class QuorumTests
{
    [Fact]
    public void A_node_is_counted_once_however_often_it_answers()
    {
        var quorum = new Quorum(Three.Voters);
        Assert.True(quorum.Add(Three.B));
        Assert.False(quorum.Add(Three.B));
        Assert.Equal(1, quorum.Count);
        Assert.True(quorum.Contains(Three.B));
        Assert.False(quorum.Contains(Three.A));
        Assert.True(quorum.Add(Three.A));
        Assert.Equal(2, quorum.Count);
    }

    [Fact]
    public void A_node_without_a_vote_is_not_counted()
    {
        var quorum = new Quorum(Three.WithLearner);
        Assert.False(quorum.Add(Three.Learner));
        Assert.False(quorum.Add(new NodeId("stranger")));
        Assert.False(quorum.Contains(Three.Learner));
        Assert.Equal(0, quorum.Count);
    }

    [Fact]
    public void As_many_voters_as_a_configuration_may_have_are_told_apart()
    {
        var voters = Enumerable.Range(0, Configuration.MaxVoters).Select(i => Three.Member(new NodeId($"n{i}"))).ToArray();
        var quorum = new Quorum(new Configuration(1, voters, []));
        Assert.All(voters, voter => Assert.True(quorum.Add(voter.Id)));
        Assert.Equal(Configuration.MaxVoters, quorum.Count);
        Assert.Throws<ArgumentException>(() => new Configuration(1, [.. voters, Three.Member(Three.A)], []));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    [InlineData(4, 3)]
    [InlineData(5, 3)]
    public void A_majority_is_more_than_half(int voters, int majority)
    {
        Assert.Equal(new QuorumRule(majority, majority), QuorumRule.Majority(voters));
        QuorumRule.Majority(voters).Validate(voters);
    }

    [Fact]
    public void A_rule_holds_exactly_where_every_two_quorums_of_the_two_phases_meet()
    {
        const int Voters = 5;
        for (var phase1 = -1; phase1 <= Voters + 1; phase1++)
        {
            for (var phase2 = -1; phase2 <= Voters + 1; phase2++)
            {
                var error = Record.Exception(() => new QuorumRule(phase1, phase2).Validate(Voters));
                var isPossible = phase1 is >= 1 and <= Voters && phase2 is >= 1 and <= Voters;
                Assert.Equal(isPossible && AlwaysMeet(phase1, phase2, Voters), error is null);
                if (error is not null)
                    Assert.IsType<ArgumentException>(error);
            }
        }
    }

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(3, 2, 2)]
    [InlineData(4, 3, 3)]
    [InlineData(4, 3, 2)]
    [InlineData(5, 3, 3)]
    [InlineData(5, 4, 2)]
    [InlineData(5, 2, 4)]
    public void Each_question_has_the_answer_that_its_definition_gives(int voters, int phase1, int phase2)
    {
        var members = Enumerable.Range(0, voters).Select(i => Three.Member(new NodeId($"n{i}"))).ToArray();
        var configuration = new Configuration(1, members, [], new QuorumRule(phase1, phase2));
        Quorum First(int count) => Quorum.Of(configuration, members.Take(count).Contains);

        for (var count = 0; count <= voters; count++)
        {
            var (quorum, oneLess, others) = (First(count), First(count - 1), First(voters - count));
            Assert.Equal(count >= phase1, quorum.CompletesPhase1);
            Assert.Equal(count >= phase2, quorum.CompletesPhase2);
            Assert.Equal(count >= phase1 && count >= phase2, quorum.CompletesBothPhases);
            Assert.Equal(quorum.CompletesPhase1 && !oneLess.CompletesPhase1, quorum.HasJustCompletedPhase1);
            Assert.Equal(quorum.CompletesPhase2 && !oneLess.CompletesPhase2, quorum.HasJustCompletedPhase2);
            Assert.Equal(oneLess.CompletesBothPhases, quorum.SurvivesOneLoss);
            Assert.Equal(AlwaysMeet(count, phase1, voters) && AlwaysMeet(count, phase2, voters), quorum.MeetsEveryQuorum);
            Assert.Equal(count > others.Count, quorum.IsMajority);
            Assert.Equal(count > others.Count + 1, quorum.IsMajorityWithAnotherVoter);
            Assert.Equal(others.Count == 0, quorum.IsEveryVoter);
        }
    }

    [Theory]
    [InlineData(7UL, 7UL)]
    [InlineData(3UL, 7UL, 3UL)]
    [InlineData(5UL, 9UL, 1UL, 5UL)]
    [InlineData(4UL, 9UL, 1UL, 5UL, 4UL)]
    [InlineData(5UL, 9UL, 1UL, 5UL, 4UL, 9UL)]
    public void A_slot_is_reached_if_more_than_half_of_the_voters_have_it(ulong reached, params ulong[] slots) =>
        Assert.Equal(reached, Quorum.ReachedByMajority(slots));

    [Theory]
    [InlineData(0UL)]
    [InlineData(30UL, 30UL)]
    [InlineData(30UL, 80UL, 0UL, 30UL)]
    public void Phase_2_waits_for_the_slowest_voter_of_the_fastest_quorum(ulong expectedMs, params ulong[] roundTripsMs) =>
        Assert.Equal(expectedMs, Quorum.Phase2RoundTripMs(Three.Voters, roundTripsMs));

    [Fact]
    public void A_configuration_refuses_a_rule_under_which_two_values_could_be_chosen() =>
        Assert.Throws<ArgumentException>(() => new Configuration(1, Three.Voters.Voters, [], new QuorumRule(2, 1)));

    private static bool AlwaysMeet(int one, int other, int voters)
    {
        for (var left = 0; left < 1 << voters; left++)
        {
            for (var right = 0; right < 1 << voters; right++)
            {
                if (int.PopCount(left) == one && int.PopCount(right) == other && (left & right) == 0)
                    return false;
            }
        }
        return true;
    }
}
