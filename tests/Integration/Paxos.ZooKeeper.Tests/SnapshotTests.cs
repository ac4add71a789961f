using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class SnapshotTests
{
    [Fact]
    public void A_snapshot_has_the_state_of_its_beginning_while_changes_go_on()
    {
        var tree = new LoggedTree();
        var session = tree.Open();
        // More nodes than one block of the table has.
        for (var i = 0; i < 3000; i++)
            tree.Create(session, $"/n{i}", flags: i % 2);
        tree.Delete(session, "/n1000");
        var before = tree.Describe();
        var write = tree.Replica.Freeze();

        tree.Create(session, "/n1000");
        tree.Create(session, "/n2000/child");
        tree.Delete(session, "/n0");
        tree.Send(session, RequestType.SetData, new SetDataRequest("/n2999", [9], -1));
        tree.Send(session, RequestType.CloseSession);
        var restored = Restore(write);
        Assert.Equal(before, restored.Describe());
        Assert.NotEqual(before, tree.Describe());
    }

    [Fact]
    public void A_tree_knows_the_zxid_of_the_last_snapshot_that_it_has_written_or_read()
    {
        var tree = new LoggedTree();
        var session = tree.Open();
        var (zxid, write) = (tree.Replica.Zxid, tree.Replica.Freeze());
        tree.Create(session, "/later");
        Assert.Null(tree.Replica.LastSnapshot);
        Assert.Equal(zxid, Restore(write).Replica.LastSnapshot?.Zxid);
        Assert.Equal(zxid, tree.Replica.LastSnapshot?.Zxid);
    }

    [Fact]
    public void A_restored_copy_goes_on_like_the_others()
    {
        var tree = new LoggedTree();
        var session = tree.Open(timeoutMs: 20_000);
        tree.Create(session, "/c", type: RequestType.CreateContainer);
        tree.Create(session, "/c/child");
        tree.Delete(session, "/c/child");
        tree.Create(session, "/q");
        tree.Create(session, "/q/", flags: 3);
        var copy = Restore(tree.Replica.Freeze());
        foreach (var each in (LoggedTree[])[tree, copy])
        {
            each.Create(session, "/q/", flags: 2);
            Assert.Equal(["0000000000", "0000000001"], each.Nodes.ChildrenOf("/q").Order());
            each.Wait(LoggedTree.CleanEveryMs);
            Assert.Null(each.Nodes.Find("/c"));
            each.Wait(LoggedTree.CleanEveryMs + (2 * LoggedTree.TickMs));
            Assert.Equal(["0000000001"], each.Nodes.ChildrenOf("/q"));
        }
        Assert.Equal(tree.Describe(), copy.Describe());
    }

    [Fact]
    public void A_restored_snapshot_replaces_everything()
    {
        var (tree, other) = (new LoggedTree(), new LoggedTree());
        var (session, ending) = (tree.Open(), other.Open());
        tree.Create(session, "/n");
        tree.Create(session, "/n/e", flags: 1);
        other.Create(ending, "/n");
        other.Create(ending, "/n/other", flags: 1);
        other.Create(ending, "/c", type: RequestType.CreateContainer);
        other.Create(ending, "/zookeeper/quota/zookeeper_limits");
        other.Replica.Restore(new MemoryStream(tree.Snapshot()));
        Assert.Equal(tree.Describe(), other.Describe());
        Assert.Empty(other.Nodes.Temporary);
        Assert.Equal(0, other.Nodes.QuotaCount);
        Assert.Equal(["/n/e"], other.Nodes.EphemeralsOf(session.Session));
    }

    // Otherwise, the collector would stop the log.
    [Fact]
    public void A_large_snapshot_is_written_with_little_garbage()
    {
        var tree = new LoggedTree();
        var session = tree.Open();
        for (var i = 0; i < 20_000; i++)
            tree.Create(session, $"/n{i}");
        var write = tree.Replica.Freeze();
        var before = GC.GetAllocatedBytesForCurrentThread();
        write(Stream.Null);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
    }

    [Fact]
    public void Nodes_that_are_open_to_all_share_one_access_control_list()
    {
        var tree = new LoggedTree();
        tree.Create(tree.Open(), "/n");
        foreach (var each in (LoggedTree[])[tree, Restore(tree.Replica.Freeze())])
            Assert.Same(AccessRules.OpenToAll, each.Nodes.Find("/n")!.Acl);
    }

    [Fact]
    public void Bytes_that_are_no_snapshot_are_refused()
    {
        var snapshot = new MemoryStream();
        new LoggedTree().Replica.Freeze()(snapshot);
        Assert.Throws<EndOfStreamException>(() => new LoggedTree().Replica.Restore(new MemoryStream()));
        Assert.Throws<EndOfStreamException>(() => new LoggedTree().Replica.Restore(new MemoryStream(snapshot.ToArray()[..^1])));
        Assert.Throws<InvalidDataException>(() => new LoggedTree().Replica.Restore(new MemoryStream([0, 0, 0, 1, 7])));
    }

    internal static LoggedTree Restore(Action<Stream> write)
    {
        var snapshot = new MemoryStream();
        write(snapshot);
        return LoggedTree.Restore(snapshot.ToArray());
    }
}
