using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;

namespace Paxos.Protocol.Tests.Raft;

public sealed class ServerTests : RaftRig
{
    [Fact]
    public void A_vote_survives_a_restart()
    {
        Start(term: 0);
        Hear();
        Assert.Equal(["Voted(1, yes) to b"], On(Three.B, new RequestVote(1, 0, 0, IsTransfer: false)));
        Restart();
        Hear();
        Assert.Equal(["Voted(1, no) to c"], On(Three.C, new RequestVote(1, 0, 0, IsTransfer: false)));
        Assert.Equal(["Voted(1, yes) to b"], On(Three.B, new RequestVote(1, 0, 0, IsTransfer: false)));
    }

    // The first table of the scenario "whose log is newer" (P 5.4.1).
    [Theory]
    [InlineData(new ulong[] { 1 }, 1, 1, true)]
    [InlineData(new ulong[] { 1 }, 2, 1, true)]
    [InlineData(new ulong[] { 1, 1 }, 1, 1, false)]
    [InlineData(new ulong[] { 1, 1 }, 1, 2, true)]
    [InlineData(new ulong[] { 2 }, 2, 1, false)]
    [InlineData(new ulong[] { 1, 1, 1, 1 }, 1, 2, true)]
    public void A_vote_goes_only_to_a_log_that_is_not_older(ulong[] log, int lastSlot, int lastTerm, bool isGranted)
    {
        Start(term: 2, log);

        On(Three.B, new RequestVote(3, (ulong)lastSlot, (ulong)lastTerm, IsTransfer: false));

        Assert.Equal(new Voted(3, isGranted), Sent<Voted>());
    }

    [Fact]
    public void A_server_that_hears_a_leader_ignores_other_candidates()
    {
        Start(term: 1);
        On(Three.B, Append(1, 0, 0, [1]));

        Assert.Equal(["PreVoted(1, no) to c"], On(Three.C, new PreVote(2, 9, 1)));
        Assert.Empty(On(Three.C, new RequestVote(2, 9, 1, IsTransfer: false)));
        Assert.Equal(["Voted(2, yes) to c"], On(Three.C, new RequestVote(2, 9, 1, IsTransfer: true)));
    }

    [Fact]
    public void A_late_short_message_deletes_nothing()
    {
        Start(term: 1);
        On(Three.B, Append(1, 0, 0, [1, 1, 1]));

        Assert.Equal(["Appended(1, through 2) to b"], On(Three.B, Append(1, 1, 1, [1], committed: 3)));
        Assert.Equal(["Appended(1, through 3) to b"], On(Three.B, Append(1, 3, 1, [])));
    }

    // The log may go on with entries of an earlier leader, which nobody has compared yet.
    [Fact]
    public void A_follower_commits_and_acknowledges_only_what_it_has_compared()
    {
        Start(term: 1, 1, 1, 1);

        On(Three.B, Append(2, 0, 0, [1], committed: 3));

        Assert.Equal((1UL, 1UL), (Sent<Appended>().Slot, Sent<Appended>().Committed));
    }

    // Figure 7, the server f.
    [Fact]
    public void There_is_one_refusal_for_each_term_and_not_for_each_slot()
    {
        Start(term: 7, 1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3);

        Assert.Equal(["Appended(8, not 10, perhaps 10 in term 3) to b"], On(Three.B, Append(8, 10, 6, [8])));
        Assert.Equal(["Appended(8, through 11) to b"], On(Three.B, Append(8, 3, 1, [4, 4, 5, 5, 6, 6, 6, 8])));
    }

    // Figure 8: an entry of term 2 on a majority may still be deleted by the leader of term 3.
    [Fact]
    public void An_old_entry_on_a_majority_is_committed_only_with_a_new_one()
    {
        Start(term: 3, 1, 2);
        Lead();
        On(Three.B, new Appended(4, IsMatch: true, 2, 0, 0, 0));
        Assert.Equal(0UL, server.ChosenThrough);

        On(Three.B, new Appended(4, IsMatch: true, 3, 0, 0, 0));
        Assert.Equal(3UL, server.ChosenThrough);
    }

    [Fact]
    public void The_leader_counts_itself_only_when_its_disk_has_the_entry()
    {
        first = new Configuration(1, [Three.Member(Three.A)], []);
        Start(term: 0);
        Stand();
        On(Three.A, new Voted(1, IsGranted: true));
        Assert.Equal(0UL, server.ChosenThrough);
        Flush();
        Assert.Equal(1UL, server.ChosenThrough);
    }

    // Ongaro, raft-dev, July 2015: otherwise, two leaders could make changes whose majorities never meet.
    [Fact]
    public void A_new_leader_changes_the_members_only_after_it_has_committed_an_entry()
    {
        Start(term: 1, 1);
        Lead();
        var next = Three.Voters.Remove(Three.C);

        Assert.Equal(["Refused(7, NotLeader) to b"], On(Three.B, new Reconfigure(7, next)));

        On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 0));
        On(Three.A, new Applied(2, 0));
        On(Three.B, new Reconfigure(8, next));
        Assert.Equal(next, server.Configuration);
    }

    // Its snapshot may be damaged, and it may take long to get another node's.
    [Fact]
    public void A_leader_that_cannot_apply_the_log_lets_a_voter_with_the_whole_log_lead()
    {
        Start(term: 1, 1);
        Lead();
        On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 2));

        var sent = Enumerable.Range(0, 30).SelectMany(_ => Retry()).ToList();
        Assert.Contains("TimeoutNow(2) to b", sent);
        Assert.DoesNotContain("TimeoutNow(2) to c", sent);

        On(Three.A, new Applied(2, 0));
        Assert.DoesNotContain("TimeoutNow(2) to b", Enumerable.Range(0, 30).SelectMany(_ => Retry()));
    }

    [Fact]
    public void The_answers_of_a_fast_follower_do_not_shorten_the_timeout_of_a_slow_one()
    {
        Start(term: 1, 1);
        Lead();
        On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 0));
        now = new Now(400, 400);
        On(Three.C, new Appended(2, IsMatch: true, 2, 0, 0, 0));

        // The leader sends a message to each node that it hears again.
        for (var round = 0; round < 30; round++)
        {
            Hear(Three.C);
            Hear(Three.B, Three.C);
            On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 2));
        }
        Hear(Three.B);
        Hear(Three.B, Three.C);
        now = new Now(800, 800);
        Assert.DoesNotContain(Retry(), sent => sent.EndsWith("to c", StringComparison.Ordinal));
        now = new Now(1300, 1300);
        Assert.Contains(Retry(), sent => sent.EndsWith("to c", StringComparison.Ordinal));
    }

    [Fact]
    public void The_members_change_by_one_vote_at_a_time()
    {
        Start(term: 1, 1);
        Lead();
        On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 0));
        On(Three.A, new Applied(2, 0));

        var next = new Configuration(3, [Three.Member(Three.A)], []);
        Assert.Equal(["Refused(7, Conflict, leader a) to b"], On(Three.B, new Reconfigure(7, next)));
    }

    [Fact]
    public void A_learner_is_promoted_when_it_has_copied_the_decisions()
    {
        first = new Configuration(1, first.Voters, Three.WithLearner.Learners) { HasStore = true }.WithJoining([Three.Learner]);
        lacksDecisions = Three.Learner;
        Start(term: 1, 1);
        Lead();
        Hear(Three.B, Three.C, Three.Learner);
        On(Three.B, new Appended(2, IsMatch: true, 2, 0, 0, 0));
        On(Three.A, new Applied(2, 0));
        On(Three.Learner, new Appended(2, IsMatch: true, 2, 0, 0, 2));
        Assert.Equal(first, server.Configuration);
        lacksDecisions = default;
        Hear(Three.B, Three.C, Three.Learner);
        Assert.Equal(first.Promote(Three.Learner), server.Configuration);
    }

    [Fact]
    public void A_deleted_configuration_is_not_in_force_any_more()
    {
        Start(term: 1, 1);
        var next = Three.Voters.Remove(Three.C);
        On(Three.B, new AppendEntries(1, 1, 1, new([new Written(1, Entry.Of(next))]), 1));
        Assert.Equal(next, server.Configuration);
        Restart();
        Assert.Equal(next, server.Configuration);

        On(Three.C, Append(2, 1, 1, [2]));
        Assert.Equal(Three.Voters, server.Configuration);
    }

    // The leader sends it no more messages, and the new members may need the decisions that it remembers.
    [Fact]
    public void A_removed_server_knows_after_a_restart_that_it_was_removed()
    {
        Start(term: 1, 1);
        On(Three.B, new AppendEntries(1, 1, 1, new([new Written(1, Entry.Of(Three.Voters.Remove(Three.A)))]), 2));

        Restart();

        On(Three.A, new Fetch(1));
        Assert.Equal(2UL, Sent<Entries>().Last);
    }

    // The others may need the vote or the log of this server until the last configuration is committed, and a restart lowers the commit index.
    [Fact]
    public void A_server_that_has_written_its_own_removal_may_stand_after_a_restart()
    {
        first = new Configuration(2, [Three.Member(Three.B), Three.Member(Three.C)], [Three.Member(Three.A)]);
        Start(term: 1, 1);
        var voting = first.Promote(Three.A);
        On(Three.B, new AppendEntries(1, 1, 1, new([new Written(1, Entry.Of(voting)), new Written(1, Entry.Of(voting.Remove(Three.A)))]), 2));

        Restart();
        Stand();

        Assert.Equal(3UL, Sent<PreVote>().LastSlot);
    }

    // The learner may get it from a node that follows a later leader already.
    [Fact]
    public void A_snapshot_with_an_entry_of_a_later_term_ends_the_term()
    {
        Start(term: 1, 1);
        On(Three.B, Append(1, 1, 1, []));
        On(Three.A, new InForce(Three.Voters, 0));

        Assert.Empty(On(Three.A, new Trim(7, new Ballot(3, Three.C))));
        Assert.Equal(["Appended(3, not 7, perhaps 0 in term 0) to b"], On(Three.B, Append(1, 7, 1, [1])));
    }

    // The role of a server starts again only when its disk works, and that can take long.
    [Fact]
    public void A_server_that_stops_tells_the_others_even_if_it_has_just_lost_the_leadership()
    {
        Start(term: 1, 1);
        Lead();
        On(Three.C, new Voted(3, IsGranted: false));

        Assert.Equal(["LeaderWanted(3) to b", "LeaderWanted(3) to c"], Stop());
    }

    // Each attempt to start repeats the message, because it can be lost.
    [Fact]
    public void A_server_that_cannot_read_its_journal_is_not_followed()
    {
        Assert.Equal(["LeaderWanted(0) to b", "LeaderWanted(0) to c"], Stop());

        Start(term: 1);
        On(Three.B, Append(1, 0, 0, [1]));
        On(Three.B, new LeaderWanted(0));
        Assert.Equal(["PreVoted(2, yes) to c"], On(Three.C, new PreVote(2, 1, 1)));
    }

    [Fact]
    public void A_leader_that_stops_before_it_is_heard_is_not_followed()
    {
        Start(term: 1);
        Hear(Three.C);
        On(Three.B, Append(1, 0, 0, [1]));
        On(Three.B, new LeaderWanted(1));
        Hear(Three.B, Three.C);

        Assert.Equal(["PreVoted(2, yes) to c"], On(Three.C, new PreVote(2, 1, 1)));
    }

    [Fact]
    public void A_stopped_server_has_the_entries_after_a_snapshot_if_they_are_of_the_same_log()
    {
        var server = new Server(Three.A, Three.Voters, LogOptions.Default);
        foreach (var @event in new RaftProtocol().Begin(2, At(1), Three.Voters, [new StoredEntry(3, At(1), Entry.NoOp), new StoredEntry(4, At(3), Entry.NoOp)]))
            server.Recover(@event);
        IStoredLog log = server;
        Assert.Equal((2UL, 4UL), (log.TrimmedThrough, log.CertainThrough));
        Assert.Equal([(3UL, 1UL), (4UL, 3UL)], log.After(2, At(1)).Select(entry => (entry.Slot, entry.Ballot.Round)));
        Assert.Equal(4UL, Assert.Single(log.After(3, At(1))).Slot);
        // The snapshot has the entry of a later leader in slot 3, so slot 4 is not what followed.
        Assert.Empty(log.After(3, At(2)));
        Assert.Equal(3UL, server.Ballot.Round);

        static Ballot At(ulong term) => new(term, Three.B);
    }
}
