using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class SessionTests
{
    private readonly LoggedTree tree = new();

    [Fact]
    public void Each_session_gets_its_own_id_that_begins_with_the_number_of_the_server()
    {
        var (first, second) = (tree.Open(), tree.Open());
        Assert.NotEqual(first.Session, second.Session);
        Assert.Equal((1L, 1L), (first.Session >> 56, second.Session >> 56));
    }

    // The clients of the old cluster may have seen later zxids, and a server refuses such a client.
    [Fact]
    public void If_the_log_leaves_out_numbers_there_is_also_a_gap_before_the_next_zxid()
    {
        tree.Open();
        var before = tree.Replica.Zxid;
        tree.Skipped = 1UL << 40;
        tree.TouchAll();
        var after = tree.Replica.Zxid;
        Assert.True(after > before + (1L << 40));
        tree.Create(tree.Open(), "/n");
        Assert.Equal(after + 2, tree.Replica.Zxid);
    }

    [Fact]
    public void The_end_of_a_session_deletes_its_ephemeral_nodes_with_one_zxid()
    {
        var (ending, other) = (tree.Open(), tree.Open());
        tree.Create(ending, "/n");
        tree.Create(ending, "/n/a", flags: 1);
        tree.Create(ending, "/n/b", flags: 1);
        tree.Create(other, "/n/c", flags: 1);
        tree.Send(ending, RequestType.CloseSession);
        Assert.Null(tree.Replica.Session(ending.Session));
        Assert.Equal(["c"], tree.Nodes.ChildrenOf("/n"));
        Assert.Equal(tree.Replica.Zxid, tree.Nodes.Find("/n")!.Pzxid);

        tree.Create(ending, "/late");
        Assert.Null(tree.Nodes.Find("/late"));
    }

    [Fact]
    public void A_session_expires_after_its_timeout_and_at_most_one_tick_later()
    {
        var session = tree.Open(timeoutMs: 4000);
        tree.Create(session, "/e", flags: 1);
        tree.Wait(4000);
        Assert.NotNull(tree.Nodes.Find("/e"));
        tree.Wait(LoggedTree.TickMs);
        Assert.Null(tree.Nodes.Find("/e"));
        Assert.Empty(tree.Replica.Sessions);
    }

    [Fact]
    public void The_timeout_begins_when_the_client_was_last_heard()
    {
        var session = tree.Open(timeoutMs: 4000);
        tree.Wait(3900);
        tree.Touch(session, agoMs: 900);
        tree.Wait(3100);
        Assert.NotNull(tree.Replica.Session(session.Session));
        tree.Wait(LoggedTree.TickMs);
        Assert.Null(tree.Replica.Session(session.Session));
    }

    [Fact]
    public void A_write_renews_the_session()
    {
        var session = tree.Open(timeoutMs: 4000);
        tree.Wait(3900);
        tree.Create(session, "/written");
        tree.Wait(3900);
        Assert.NotNull(tree.Replica.Session(session.Session));
    }

    [Fact]
    public void An_old_report_does_not_shorten_a_session()
    {
        var session = tree.Open(timeoutMs: 4000);
        tree.Touch(session, agoMs: 4000);
        tree.Wait(4000);
        Assert.NotNull(tree.Replica.Session(session.Session));
    }

    [Fact]
    public void A_new_leader_of_an_earlier_version_gives_every_session_its_full_timeout_again()
    {
        var sessions = new[] { tree.Open(timeoutMs: 4000), tree.Open(timeoutMs: 6000) };
        tree.Wait(4000);
        tree.TouchAll();
        tree.Wait(4000);
        Assert.All(sessions, session => Assert.NotNull(tree.Replica.Session(session.Session)));
    }

    [Fact]
    public void Only_the_right_password_attaches_to_a_session()
    {
        var session = tree.Open();
        var refused = tree.Attach(session, 1, 2, 4);
        Assert.Equal((0L, 0), (refused.Session, refused.TimeoutMs));
        Assert.Equal(new byte[16], refused.Password);
        tree.Create(session, "/still-served");
        Assert.NotNull(tree.Nodes.Find("/still-served"));

        var attached = tree.Attach(session, 1, 2, 3);
        Assert.Equal((session.Session, 2), (attached.Session, attached.Attachment));
    }

    [Fact]
    public void Requests_through_the_former_connection_of_a_session_have_no_effect()
    {
        var before = tree.Open();
        var now = tree.Attach(before, 1, 2, 3);
        tree.Create(before, "/old");
        tree.Create(now, "/new");
        Assert.Equal(["new", "zookeeper"], tree.Nodes.ChildrenOf("/").Order());
    }

    [Fact]
    public void A_container_is_deleted_after_its_last_child_but_not_before_it_had_one()
    {
        var session = tree.Open(timeoutMs: 1_000_000);
        tree.Create(session, "/c", type: RequestType.CreateContainer);
        tree.Wait(3 * LoggedTree.CleanEveryMs);
        tree.Create(session, "/c/child");
        tree.Wait(3 * LoggedTree.CleanEveryMs);
        Assert.NotNull(tree.Nodes.Find("/c"));
        tree.Delete(session, "/c/child");
        tree.Wait(LoggedTree.CleanEveryMs);
        Assert.Null(tree.Nodes.Find("/c"));
    }

    [Fact]
    public void A_TTL_node_is_deleted_if_it_has_no_children_and_did_not_change_for_its_time_to_live()
    {
        var session = tree.Open(timeoutMs: 1_000_000);
        foreach (var path in (string[])["/unused", "/changed", "/parent"])
            tree.Send(session, RequestType.CreateTtl, new CreateTtlRequest(path, [], AccessRules.OpenToAll, 5, 15_000));
        tree.Create(session, "/parent/child");
        tree.Wait(LoggedTree.CleanEveryMs);
        Assert.NotNull(tree.Nodes.Find("/unused"));
        tree.Send(session, RequestType.SetData, new SetDataRequest("/changed", [], -1));
        tree.Wait(LoggedTree.CleanEveryMs);
        Assert.Equal(["changed", "parent", "zookeeper"], tree.Nodes.ChildrenOf("/").Order());
    }
}
