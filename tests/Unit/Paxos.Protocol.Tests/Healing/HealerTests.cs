using static Paxos.Protocol.Tests.Healing.HealerRig;

namespace Paxos.Protocol.Tests.Healing;

public sealed class HealerTests
{
    private const int Long = 300;

    [Fact]
    public void An_empty_node_replaces_its_predecessor_only_when_that_has_been_silent()
    {
        var rig = new HealerRig { Applicants = { Node('c', 2) } };
        Assert.Empty(rig.Run(Long));
        Assert.Contains("which still answers", rig.Waits);
        rig.Silent = "c";
        Assert.Empty(rig.Run(10));
        Assert.Equal(["ab/c"], rig.Run(1));
        Assert.Equal([Node('c').Id], rig.Current.Joining);
    }

    [Fact]
    public void A_second_voter_is_replaced_only_when_the_first_replacement_has_its_vote()
    {
        var rig = new HealerRig("abcde") { Silent = "de", Applicants = { Node('d', 2), Node('e', 2) } };
        Assert.Equal(["abce/d"], rig.Run(Long, maxSteps: 1));
        rig.Silent = "e";
        Assert.Empty(rig.Run(Long));
        rig.Current = rig.Current.Promote(Node('d').Id);
        Assert.Equal(["abcd/e"], rig.Run(Long));
    }

    [Fact]
    public void A_learner_takes_the_place_of_a_replacement_that_never_catches_up()
    {
        var rig = new HealerRig(learners: "d");
        rig.Current = rig.Current.Replace(Node('c', 2), "");
        Assert.Empty(rig.Run(60));
        Assert.Equal(["abd/c", "abd/"], rig.Run(Long));
    }

    [Fact]
    public void A_learner_gets_its_vote_before_the_voter_is_evicted()
    {
        var rig = new HealerRig(learners: "d") { Silent = "c" };
        Assert.Empty(rig.Run(60));
        Assert.Equal(["abcd/", "abd/"], rig.Run(Long));
    }

    [Theory]
    [InlineData("d", "abce/d", "abe/d")]
    [InlineData("abde", "abcd/e", "abd/e")]
    public void A_full_learner_is_the_last_choice_for_a_dead_voter(string full, string exchange, string after)
    {
        var rig = new HealerRig(learners: "de") { Silent = "c" };
        Assert.Empty(rig.Run(30));
        rig.Full = full;
        Assert.Equal([exchange, after], rig.Run(45));
    }

    [Fact]
    public void A_learner_with_room_takes_the_place_of_a_voter_that_stays_full()
    {
        var rig = new HealerRig(learners: "de") { Full = "cd" };
        Assert.Empty(rig.Run(50));
        rig.Full = "d";
        Assert.Empty(rig.Run(1));
        rig.Full = "cd";
        Assert.Empty(rig.Run(60));
        Assert.Equal(["abce/d", "abe/d"], rig.Run(Long));
    }

    [Theory]
    [InlineData("", "abd/")]
    [InlineData("d", "abc/")]
    public void The_next_leader_finishes_an_exchange_although_the_old_voter_is_back(string silent, string end)
    {
        var first = new HealerRig(learners: "d") { Silent = "c" };
        first.Run(Long, maxSteps: 1);
        Assert.Equal([end], new HealerRig { Current = first.Current, Silent = silent }.Run(Long));
    }

    [Fact]
    public void A_removal_by_an_operator_ends_an_exchange()
    {
        var rig = new HealerRig(learners: "d") { Silent = "c" };
        rig.Run(Long, maxSteps: 1);
        rig.Current = rig.Current.Remove(Node('b').Id);
        Assert.Empty(rig.Run(Long));
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("abcde")]
    public void A_voter_without_a_successor_stays(string voters)
    {
        var rig = new HealerRig(voters) { Silent = "c" };
        Assert.Empty(rig.Run(Long));
        Assert.Contains("no learner can take its place", rig.Waits);
    }

    [Fact]
    public void Silence_counts_only_while_this_node_runs_and_hears_a_quorum()
    {
        var rig = new HealerRig(learners: "d") { Silent = "bc" };
        Assert.Empty(rig.Run(Long));
        (rig.Silent, rig.NowMs) = ("c", rig.NowMs + 1_000_000);
        Assert.Empty(rig.Run(59));
        Assert.NotEmpty(rig.Run(1));
    }

    [Fact]
    public void A_voter_that_another_member_hears_stays() => Assert.Empty(new HealerRig(learners: "d") { Silent = "c", HeardByPeers = "c" }.Run(Long));

    [Theory]
    [InlineData("c", 50, "")]
    [InlineData("c", 2, "cd")]
    public void Nodes_that_come_and_go_cause_no_change(string silent, int seconds, string thenSilent)
    {
        var rig = new HealerRig(learners: "d");
        for (var i = 0; i < 50; i++)
        {
            rig.Silent = silent;
            Assert.Empty(rig.Run(seconds));
            rig.Silent = thenSilent;
            Assert.Empty(rig.Run(1));
        }
    }

    [Fact]
    public void Learners_are_added_up_to_the_limit_and_a_silent_one_makes_room()
    {
        var rig = new HealerRig { Applicants = { Node('d'), Node('e'), Node('f') } };
        Assert.Equal(["abc/d", "abc/de"], rig.Run(Long));
        Assert.Contains("max-learners is 2: f", rig.Waits);
        rig.Silent = "d";
        rig.Applicants.RemoveAt(0);
        Assert.Equal(["abc/e", "abc/ef"], rig.Run(Long));
    }

    [Fact]
    public void The_limit_does_not_keep_out_the_successor_of_a_voter()
    {
        var rig = new HealerRig(policy: Policy with { MaxLearners = 0 }) { Silent = "c", Applicants = { Node('d'), Node('e') } };
        Assert.Equal(["abc/d", "abcd/", "abd/"], rig.Run(Long));
    }

    [Fact]
    public void The_voters_grow_only_if_the_next_odd_number_can_be_reached()
    {
        var rig = new HealerRig(learners: "d", policy: Policy with { Voters = 7 });
        Assert.Empty(rig.Run(Long));
        rig.Applicants.Add(Node('e'));
        Assert.Equal(["abc/de", "abcd/e", "abcde/"], rig.Run(Long));
        Assert.Contains("5 of 7 voters", rig.Waits);
    }

    [Fact]
    public void Neither_of_two_empty_nodes_with_one_id_is_added()
    {
        var rig = new HealerRig { Applicants = { Node('d', 1), Node('d', 2) } };
        Assert.Empty(rig.Run(Long));
        Assert.Contains("host1:1 and host2:1 have the same id d", rig.Waits);
    }

    [Fact]
    public void A_learner_that_lags_does_not_block_another_one()
    {
        var rig = new HealerRig(learners: "de") { Silent = "c", Refused = "de" };
        Assert.Empty(rig.Run(Long));
        Assert.Contains("It lags.", rig.Waits);
        rig.Refused = "d";
        Assert.Equal(["abce/d", "abe/d"], rig.Run(Long));
        Assert.Empty(rig.Waits);
    }

    [Fact]
    public void A_learner_without_the_acceptor_role_gets_no_vote_and_is_not_evicted() =>
        Assert.Empty(new HealerRig(learners: "de", policy: Policy with { FixedLearners = [Node('d').Id, Node('e').Id] }) { Silent = "ce" }.Run(Long));

    [Fact]
    public void Only_a_leader_acts_one_step_at_a_time_and_a_pause_overtakes_that_step()
    {
        var rig = new HealerRig(learners: "d") { Silent = "c", Leader = 'b' };
        Assert.Empty(rig.Run(Long));
        rig.Leader = 'a';
        var step = rig.Tick()!;
        Assert.Null(rig.Tick());

        rig.Current = rig.Current.PauseHealing(true);
        rig.Healer.OnEnded(Assert.Throws<ArgumentException>(() => step.After(rig.Current)).Message);
        Assert.Empty(rig.Run(Long));
    }
}
