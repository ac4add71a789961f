using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests;

/// <summary>a asks its leader b to remove c.</summary>
public class MemberChangesTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");

    private readonly Effects effects = [];
    private readonly View view = new();
    private readonly MemberChanges changes;

    public MemberChangesTests() => changes = new(A, view, firstId: 0);

    [Fact]
    public void A_change_waits_for_a_member_that_is_late_with_a_heartbeat()
    {
        changes.Change(1, C, members => members.Remove(C), At(0), effects);
        var first = Asked();

        changes.OnRefused(new Refused(first.Id, Refusal.NoQuorum, B), At(10), effects);
        Assert.Empty(effects);
        changes.OnTick(At(100), effects);

        Assert.Equal(first.Next, Asked().Next);
    }

    [Fact]
    public void A_change_is_rejected_if_the_leader_still_hears_no_quorum_after_a_second()
    {
        changes.Change(1, C, members => members.Remove(C), At(0), effects);
        changes.OnRefused(new Refused(Asked().Id, Refusal.NoQuorum, B), At(10), effects);
        changes.OnTick(At(1000), effects);
        changes.OnRefused(new Refused(Asked().Id, Refusal.NoQuorum, B), At(1010), effects);

        var rejected = Assert.IsType<ChangeRejected>(Assert.Single(effects));
        Assert.Contains("hears no quorum", rejected.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_is_rejected_if_its_node_is_still_unheard_after_three_seconds()
    {
        changes.Change(1, C, _ => throw new NodeUnheardException("Start c."), At(500), effects);
        changes.OnTick(At(3499), effects);
        Assert.Empty(effects);

        changes.OnTick(At(3500), effects);

        Assert.Equal(new ChangeRejected(1, "Start c."), Assert.Single(effects));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void A_call_that_ends_early_blames_its_node_only_if_that_is_still_unheard(bool isHeardLater, bool keepsLeader)
    {
        var isHeard = false;
        changes.Change(1, C, members => isHeard ? members.Remove(C) : throw new NodeUnheardException("Start c."), At(0), effects);
        (isHeard, view.Leader) = (isHeardLater, keepsLeader ? B : default);
        changes.OnTick(At(100), effects);
        if (isHeard && keepsLeader)
            changes.OnRefused(new Refused(Asked().Id, Refusal.NotLeader, default), At(110), effects);

        changes.GiveUp(1, effects);

        Assert.Equal<Effect>(isHeard ? new ChangeNotMade(1) : new ChangeRejected(1, "Start c."), Assert.Single(effects));
    }

    [Fact]
    public void The_wait_for_an_unheard_node_does_not_use_up_the_patience_with_the_leader()
    {
        var isHeard = false;
        view.HasDecisions = false;
        changes.Change(1, C, members => isHeard ? members.Remove(C) : throw new NodeUnheardException("Start c."), At(0), effects);
        view.HasDecisions = true;
        changes.OnTick(At(100), effects);
        isHeard = true;
        changes.OnTick(At(1500), effects);

        changes.OnRefused(new Refused(Asked().Id, Refusal.NoQuorum, B), At(1510), effects);

        Assert.Empty(effects);
    }

    private static Now At(ulong ms) => new(ms, ms);

    private Reconfigure Asked()
    {
        var sent = Assert.IsType<Effect.Send>(Assert.Single(effects));
        Assert.Equal(B, sent.To);
        effects.Clear();
        return Assert.IsType<Reconfigure>(sent.Message);
    }

    private sealed class View : IMembershipView
    {
        private static readonly Configuration Three =
            new(1, [new Member(A, new Incarnation(1)), new Member(B, new Incarnation(2)), new Member(C, new Incarnation(3))], []);

        public IEnumerable<GroupState> Groups => [new(GroupId.Default) { InForce = new InForce(Three, 0), SettledEpoch = uint.MaxValue }];

        public NodeId Leader { get; set; } = B;

        public bool HasDecisions { get; set; } = true;

        public bool TakesPart => true;

        public bool WasRemoved => false;

        public bool HaveDecisionsMoved(Configuration configuration) => HasDecisions;
    }
}
