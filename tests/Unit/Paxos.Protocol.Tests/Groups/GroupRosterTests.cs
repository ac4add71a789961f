using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Groups;

public sealed class GroupRosterTests
{
    private static readonly Member[] Members = [.. "abc".Select((id, i) => new Member(new NodeId($"{id}"), new Incarnation((UInt128)i + 1)))];
    private static readonly Configuration Genesis = new(1, Members[..1], []);
    private static readonly Configuration Now = new(5, Members, []);

    [Fact]
    public void A_new_group_begins_with_the_current_members_when_a_quorum_hosts_it()
    {
        var roster = Members.Aggregate(GroupRoster.Empty, (before, member) => Report(before, member, hosts: false));
        roster = Report(roster, Members[0]);
        Assert.Null(roster.FirstOf("late", Members[0], Genesis));
        roster = Report(roster, Members[1]);
        Assert.All(Members, member => Assert.Equal(Now, roster.FirstOf("late", member, Genesis)));
    }

    [Fact]
    public void A_group_in_which_one_voter_has_entries_goes_on_from_the_genesis()
    {
        var roster = Report(Report(GroupRoster.Empty, Members[1]), Members[2]);
        Assert.Empty(roster.Starts);
        roster = Report(roster, Members[0], hosts: false, hasBegun: true);
        Assert.Equal(Genesis, roster.FirstOf("late", Members[1], Genesis));
    }

    [Fact]
    public void The_removal_of_a_voter_that_never_reported_lets_the_group_begin()
    {
        var next = Now.Remove(Members[0].Id);
        Assert.Equal(next, Report(Report(GroupRoster.Empty, Members[1]), Members[2]).After(next).Starts["late"]);
    }

    [Fact]
    public void A_start_never_changes_and_a_stranger_does_not_count()
    {
        var roster = Members.Aggregate(GroupRoster.Empty, (before, member) => Report(before, member));
        Assert.Equal(Now, Report(roster, Members[0], hasBegun: true).After(Now.Remove(Members[2].Id)).Starts["late"]);
        Assert.Equal(GroupRoster.Empty, Report(GroupRoster.Empty, Members[0] with { Incarnation = new Incarnation(9) }, hasBegun: true));
    }

    private static GroupRoster Report(GroupRoster roster, Member member, bool hosts = true, bool hasBegun = false) =>
        roster.After(new GroupReport(member, new(hosts ? ["late"] : []), new(hasBegun ? ["late"] : [])), Now);
}
