using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.Groups;

public sealed class GroupLifeTests
{
    private static readonly Member A = new(new NodeId("a"), new Incarnation(1));
    private static readonly Member B = new(new NodeId("b"), new Incarnation(2));
    private static readonly Member C = new(new NodeId("c"), new Incarnation(3));
    private static readonly Configuration First = new(1, [A, B, C], []);
    private static readonly Configuration Second = First.Remove(C.Id);

    private readonly Effects effects = new();

    [Fact]
    public void A_change_settles_only_when_the_leader_says_so()
    {
        var life = Changed();
        var question = Assert.Single(Requests());
        Assert.Equal(Second, question.Next);

        Assert.True(life.On(B.Id, new Refused(question.Id, Refusal.Behind, B.Id, new([A.Id])), effects));
        Assert.Equal((false, A.Id), (life.State.HasSettled(2), Assert.Single(life.State.Lacking)));
        life.OnTimer(Timer.Settle, effects);
        Assert.Equal(question, Assert.Single(Requests()));

        life.On(B.Id, new Refused(question.Id, Refusal.Settled, B.Id), effects);
        life.On(B.Id, new Refused(question.Id, Refusal.Behind, B.Id, new([A.Id])), effects);
        life.OnTimer(Timer.Settle, effects);
        Assert.True(life.State.HasSettled(2));
        Assert.Empty(life.State.Lacking);
        Assert.Empty(Requests());
    }

    [Fact]
    public void A_late_answer_does_not_settle_the_next_change()
    {
        var life = Changed();
        var question = Assert.Single(Requests());
        life.OnApplied(new InForce(Second.Add(C, "c:1"), 9), effects);
        life.On(B.Id, new Refused(question.Id, Refusal.Settled, B.Id), effects);
        Assert.Equal(2u, life.State.SettledEpoch);
    }

    [Fact]
    public void Conflicts_do_not_settle_a_change()
    {
        var life = Changed();
        var question = Assert.Single(Requests());
        for (var i = 0; i < 100; i++)
            life.On(B.Id, new Refused(question.Id, Refusal.Conflict, B.Id), effects);
        Assert.False(life.State.HasSettled(2));
    }

    [Fact]
    public void A_node_asks_its_group_to_follow_as_soon_as_it_leads()
    {
        var life = Open(First);
        life.Follow([First, Second], effects);
        Assert.Empty(Requests());
        life.On(A.Id, new LeaderIs(A.Id, Ballot.None), effects);
        life.OnTimer(Timer.Follow, effects);
        Assert.Equal([Second, Second], Requests().Select(request => request.Next));
    }

    [Fact]
    public void A_learner_that_restarts_does_not_take_the_group_back()
    {
        var life = Changed();
        life.OnApplied(new InForce(First, 0), effects);
        Assert.Equal(new InForce(Second, 5), life.State.InForce);
    }

    [Fact]
    public void A_promoted_node_gains_its_vote_once()
    {
        var joined = new Configuration(2, [B, C], [A]);
        var life = Open(joined);
        Assert.Equal((false, true), (life.Votes, life.State.IsJournalRead));
        life.OnApplied(new InForce(joined.Promote(A.Id), 5), effects);
        life.BecomeVoter(effects);
        Assert.True(life.Votes);
        Assert.Single(effects.OfType<VoteGained>());
    }

    [Fact]
    public void A_voter_is_not_ready_before_it_has_read_its_own_log()
    {
        var (life, catchUp) = (Open(First), new CatchUp(5000, 16));
        life.On(B.Id, new LogIsRead(0), effects);
        Assert.Contains("opening the log of group", life.State.WhyNotReady(A.Id, catchUp, 0));
        life.On(A.Id, new LogIsRead(0), effects);
        Assert.Null(life.State.WhyNotReady(A.Id, catchUp, 0));
    }

    [Fact]
    public void A_group_with_one_voter_in_a_cluster_of_three_takes_only_reads()
    {
        var life = Open(new Configuration(1, [A], []));
        var three = new Configuration(5, [A, B, C], []);
        life.Follow([three], effects);
        Assert.Equal(Obstacle.Alone, life.State.RefusalOf(isWrite: true)?.Obstacle);
        Assert.Null(life.State.RefusalOf(isWrite: false));
        life.OnApplied(new InForce(three, 7), effects);
        Assert.Null(life.State.RefusalOf(isWrite: true));
    }

    private static GroupLife Open(Configuration first) => new(
        A.Id,
        new GroupStart(GroupId.Default, first, first.Epoch, first, IsKnown: true),
        hasAcceptor: false,
        new MultiPaxosProtocol(),
        new RetryDelays(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1)));

    private GroupLife Changed()
    {
        var life = Open(First);
        life.On(A.Id, new LeaderIs(B.Id, Ballot.None), effects);
        life.OnApplied(new InForce(Second, 5), effects);
        return life;
    }

    private List<Reconfigure> Requests()
    {
        List<Reconfigure> requests = [.. effects.OfType<Effect.Send>().Select(send => (Reconfigure)send.Message)];
        effects.Clear();
        return requests;
    }
}
