using Paxos.Protocol.Groups;

namespace Paxos.Protocol.Tests.Groups;

public sealed class GroupConfigurationsTests
{
    private static readonly Member A = new(new NodeId("a"), new Incarnation(1));
    private static readonly Member B = new(new NodeId("b"), new Incarnation(2));
    private static readonly Member C = new(new NodeId("c"), new Incarnation(3));
    private static readonly Member D = new(new NodeId("d"), new Incarnation(4));
    private static readonly Configuration First = new(1, [A, B, C], []);
    private static readonly GroupId[] Groups = [GroupId.Default, new("one"), new("two")];

    [Fact]
    public void Each_configuration_is_in_force_until_the_last_group_has_left_it()
    {
        var (second, third) = (First.Remove(C.Id), First.Remove(C.Id).Add(D, "d:1"));
        var groups = new GroupConfigurations(First, Groups);
        Assert.True(groups.Move(Groups[0], second));
        Assert.Equal([First, second], groups.InForce);
        Assert.False(groups.Move(Groups[1], second));
        Assert.True(groups.Move(Groups[0], third));
        Assert.Equal([First, second, third], groups.InForce);
        Assert.True(groups.Move(Groups[2], third));
        Assert.Equal([second, third], groups.InForce);
    }

    [Fact]
    public void A_group_that_lags_needs_the_members_of_the_configurations_in_between()
    {
        // A node has restarted, and knows only the first configuration of group one. D leads this group, and was a member only in between.
        var second = First.Add(D, "d:1");
        var third = second.Remove(D.Id);
        var groups = new GroupConfigurations(First, Groups);
        groups.Learn(second, third);
        groups.Move(Groups[0], third);
        Assert.Equal([First, second, third], groups.InForce);
        groups.Move(Groups[1], third);
        groups.Move(Groups[2], third);
        Assert.Equal([third], groups.InForce);
    }

    [Fact]
    public void A_group_whose_learner_begins_with_an_old_snapshot_stays_where_it_was()
    {
        var second = First.Remove(C.Id);
        var groups = new GroupConfigurations(First, [GroupId.Default]);
        groups.Move(GroupId.Default, second);
        Assert.False(groups.Move(GroupId.Default, First));
        Assert.Equal([second], groups.InForce);
    }

    [Fact]
    public void The_configurations_to_follow_are_in_order_and_each_appears_once()
    {
        var second = First.Add(D, "d:1");
        var third = second.Promote(D.Id);
        var groups = new GroupConfigurations(First, Groups);
        Assert.True(groups.Learn(third));
        Assert.True(groups.Learn(second, third));
        Assert.False(groups.Learn(First, second));
        Assert.Equal([First, second, third], groups.ToFollow);
    }

    [Fact]
    public void A_group_follows_one_configuration_after_the_other()
    {
        var second = First.Add(D, "d:1");
        var third = second.Promote(D.Id);
        var followed = new FollowedConfigurations(A.Id);
        Assert.Null(followed.Next(First, A.Id));
        followed.Follow([First, second, third]);
        // D must join each group as a learner before it gets a vote there.
        Assert.Equal((second, second), (followed.Next(First, A.Id), followed.Next(First, A.Id)));
        Assert.Equal(third, followed.Next(second, A.Id));
        Assert.Null(followed.Next(third, A.Id));
    }

    // The removed node does not learn how the members have changed since then.
    [Fact]
    public void The_members_help_a_group_whose_leader_was_removed()
    {
        var second = First.Remove(B.Id);
        var followed = new FollowedConfigurations(A.Id);
        followed.Follow([First, second]);
        Assert.Equal(second, followed.Next(First, B.Id));
        Assert.Null(followed.Next(First, C.Id));
        Assert.Null(followed.Next(First, default));
    }

    [Fact]
    public void A_group_does_without_a_new_voter_that_never_catches_up_in_it()
    {
        var second = First.Add(D, "d:1");
        var third = second.Promote(D.Id);
        Assert.False(GroupConfigurations.AllowsChange(second, third, C.Id));
        Assert.True(GroupConfigurations.AllowsChange(second, third, D.Id));
        Assert.True(GroupConfigurations.AllowsChange(third, third, C.Id));
        var fourth = third.Remove(D.Id);
        var followed = new FollowedConfigurations(A.Id);
        followed.Follow([second, third, fourth]);
        Assert.Equal((third, fourth, third), (followed.Next(second, A.Id), followed.Next(second, A.Id), followed.Next(second, A.Id)));
    }
}
