using Paxos.Protocol.Groups;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Groups;

public sealed class NodeGroupsTests
{
    private static readonly Member A = new(new NodeId("a"), new Incarnation(1));
    private static readonly Member B = new(new NodeId("b"), new Incarnation(2));
    private static readonly Configuration Genesis = new(1, [A], []);
    private static readonly Configuration Second = Genesis.Add(B, "b:1");
    private static readonly GroupId Late = new("late");

    private readonly NodeGroups groups = new(A, Genesis, [GroupId.Default, Late], group => group == Late);
    private readonly Effects effects = new();

    [Fact]
    public void A_group_that_the_roster_starts_elsewhere_opens_again_only_when_its_roles_have_stopped()
    {
        groups.OnRoster(GroupRoster.Empty, [], effects);
        Assert.Equal([(GroupId.Default, true), (Late, false)], Told().OfType<GroupStart>().Select(start => (start.Group, start.IsKnown)));

        var roster = GroupRoster.Empty.With([new("late", Second)]);
        groups.OnRoster(roster, [], effects);
        groups.OnRoster(roster, [], effects);
        Assert.Equal([new GroupClosed(Late)], Told());

        groups.OnStopped(Late, effects);
        Assert.Equal(new GroupStart(Late, Second, 2, Genesis, IsKnown: true), Told()[0]);
        Assert.Equal([Genesis, Second], groups.InForce);
    }

    [Fact]
    public void A_group_that_is_held_back_is_reported_only_when_its_roles_have_stopped()
    {
        groups.OnRoster(GroupRoster.Empty, [], effects);
        effects.Clear();
        groups.OnRoster(GroupRoster.Empty, ["late"], effects);
        Assert.Equal([new GroupClosed(Late)], Told());
        groups.OnStopped(Late, effects);
        Assert.Equal([new HeldBackStopped()], Told());
    }

    [Fact]
    public void A_group_whose_guess_was_right_keeps_running()
    {
        groups.OnRoster(GroupRoster.Empty, [], effects);
        effects.Clear();
        groups.OnRoster(GroupRoster.Empty.With([new("late", null)]), [], effects);
        Assert.Equal([new StartConfirmed(Late)], Told());
    }

    [Fact]
    public void The_other_groups_follow_the_first_one_and_the_old_members_stay_until_they_have()
    {
        groups.OnRoster(GroupRoster.Empty, [], effects);
        effects.Clear();
        groups.OnApplied(GroupId.Default, Second, [Genesis, Second], effects);
        var follow = Assert.Single(Told().OfType<FollowMembers>());
        Assert.Equal((Late, Second), (follow.Group, follow.Configurations[^1]));
        Assert.Equal([Genesis, Second], groups.InForce);

        groups.OnApplied(Late, Second, [Genesis, Second], effects);
        Assert.Equal([new InForceChanged()], Told());
        Assert.Equal([Second], groups.InForce);
    }

    [Fact]
    public void A_node_that_hears_of_its_promotion_votes_in_all_groups_before_their_logs_say_so()
    {
        var joined = new NodeGroups(B, Second, [GroupId.Default, Late], _ => false);
        joined.OnRoster(GroupRoster.Empty, [], effects);
        effects.Clear();
        var promoted = Second.Promote(B.Id);
        joined.OnMembership(promoted, promoted, effects);
        joined.OnMembership(promoted, promoted, effects);
        Assert.Equal([new VoteNeeded(GroupId.Default), new VoteNeeded(Late)], Told().OfType<VoteNeeded>());
    }

    private List<Effect> Told()
    {
        List<Effect> told = [.. effects];
        effects.Clear();
        return told;
    }
}
