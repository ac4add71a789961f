using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Node.Tests.Cli;

public sealed class StatusTableTests
{
    [Fact]
    public void The_group_of_the_leases_has_a_line_only_if_it_does_not_work()
    {
        var works = Group("paxos-leases", "a");
        Assert.Equal(["default", "registers-1"], GroupsIn(Group("default", "a"), Group("registers-1", "b"), works));
        Assert.Equal(["default", "paxos-leases"], GroupsIn(Group("default", "a"), works with { Leader = null }));
        Assert.Equal(["default", "paxos-leases"], GroupsIn(Group("default", "a"), works with { Reason = "its journal is damaged" }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_stopped_group_has_a_line_that_says_so(int stopped)
    {
        GroupDocument[] groups = [Group("default", "a"), Group("stock", "b"), Group("paxos-leases", "a")];
        groups[stopped] = groups[stopped] with { Stopped = true, Reason = "cannot decode" };
        var status = new StatusDocument("c", "a", null, "running", null, null, groups, []);

        var lines = StatusTable.Render([new EndpointStatus("http://127.0.0.1:8080", status, null)]).ToList();

        var line = Assert.Single(lines, line => line.TrimStart().StartsWith("stopped ", StringComparison.Ordinal));
        Assert.StartsWith(groups[stopped].Group, line[lines[0].IndexOf("GROUP", StringComparison.Ordinal)..], StringComparison.Ordinal);
    }

    [Fact]
    public void A_ballot_or_a_term_is_in_the_same_column()
    {
        var group = Group("default", "a");
        Assert.Equal("7.a", BallotOrTerm(group with { Ballot = BallotField.Of(new BallotDocument(7, "a")) }));
        Assert.Equal("3", BallotOrTerm(group with { Protocol = "raft", Term = 3 }));
        Assert.Equal("-", BallotOrTerm(group));
    }

    [Fact]
    public void A_running_node_says_where_it_has_tried_a_silent_peer()
    {
        var silent = new PeerStatus(new NodeId("c"), HeardAgo: null) { Problem = "10.0.0.3:4053: Connection refused" };
        var status = new StatusDocument("c", "a", null, "running", null, null, [], [PeerDocument.From(silent)]);
        var lines = StatusTable.Render([new EndpointStatus("http://127.0.0.1:8080", status, null)]);
        Assert.Equal("a: does not hear c at 10.0.0.3:4053: Connection refused", lines.Last());
    }

    private static string BallotOrTerm(GroupDocument group)
    {
        var status = new StatusDocument("c", "a", null, "running", null, null, [group], []);
        var lines = StatusTable.Render([new EndpointStatus("http://127.0.0.1:8080", status, null)]).ToList();
        return lines[1][lines[0].IndexOf("BALLOT/TERM", StringComparison.Ordinal)..].Split(' ')[0];
    }

    private static IEnumerable<string> GroupsIn(params GroupDocument[] groups)
    {
        var status = new StatusDocument("c", "a", null, "running", null, null, groups, []);
        var lines = StatusTable.Render([new EndpointStatus("http://127.0.0.1:8080", status, null)]).ToList();
        var column = lines[0].IndexOf("GROUP", StringComparison.Ordinal);
        return lines.Skip(1).Where(line => !line.StartsWith("a: ", StringComparison.Ordinal)).Select(line => line[column..].Split(' ')[0]);
    }

    private static GroupDocument Group(string name, string leader) =>
        new(name, null, leader, default, null, null, 1, 1, 0, true, new Dictionary<string, ulong>(), null, new ConfigurationDocument(1, 0, [], []));
}
