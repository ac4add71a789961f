using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class ImportTests
{
    private const long Id = 7;
    private const long Zxid = 9L << 32;

    private readonly LoggedTree tree = new();

    // With a node that is larger than a part.
    private readonly ZNodeTree other = TreeWith(("/large", 3000), ("/small", 1), ("/small/child", 0));

    [Fact]
    public void Clients_see_the_nodes_only_when_all_have_arrived()
    {
        var session = tree.Open();
        var parts = Parts();
        for (var i = 0; i < parts.Count; i++)
        {
            Assert.Null(Send(parts[i], i));
            Assert.Equal(4, tree.Nodes.Count);
        }
        Assert.Null(Finish(parts.Count));

        Assert.Equal(7, tree.Nodes.Count);
        Assert.Equal(3000, tree.Nodes.Find("/large")!.Data!.Length);
        Assert.True(tree.Replica.Zxid > Zxid);
        Assert.Null(tree.Replica.Session(session.Session));
        Assert.Equal(tree.Replica.Zxid, tree.Nodes.Find("/zookeeper/config")!.Mzxid);

        // New sessions work as usual.
        tree.Create(tree.Open(), "/small/next");
        Assert.NotNull(tree.Nodes.Find("/small/next"));
    }

    [Fact]
    public void An_ensemble_with_nodes_refuses_the_import()
    {
        var parts = Parts();
        Assert.Null(Send(parts[0], 0));
        tree.Create(tree.Open(), "/mine");
        Assert.Contains("already has nodes", Send(parts[1], 1));
        Assert.Contains("already has nodes", Finish(2));
        Assert.Equal(5, tree.Nodes.Count);
    }

    [Fact]
    public void Only_the_latest_of_two_imports_goes_on()
    {
        var parts = Parts();
        Assert.Null(Send(parts[0], 0, id: 1));
        Assert.Null(Send(parts[0], 0, id: 2));
        Assert.Contains("Another import", Send(parts[1], 1, id: 1));
        Assert.Null(Send(parts[1], 1, id: 2));
    }

    [Fact]
    public void A_part_that_is_missing_or_comes_twice_does_not_spoil_the_nodes()
    {
        var parts = Parts();
        Assert.Null(Send(parts[0], 0));
        Assert.NotNull(Send(parts[0], 2));
        Assert.Null(Send(parts[1], 1));
        Assert.NotNull(Send(parts[1], 1));
        Assert.Contains("not arrived", Finish(2));
        Assert.Equal(4, tree.Nodes.Count);
    }

    [Fact]
    public void An_import_that_pauses_for_too_long_is_forgotten()
    {
        var parts = Parts();
        Assert.Null(Send(parts[0], 0));
        tree.Wait(9 * 60_000);
        Assert.Null(Send(parts[1], 1));
        tree.Wait(11 * 60_000);
        Assert.NotNull(Send(parts[2], 2));
        Assert.Equal(ulong.MaxValue >> 1, tree.Replica.DueMs);
    }

    [Fact]
    public void A_copy_that_is_restored_during_an_import_goes_on_with_it()
    {
        var parts = Parts();
        Assert.Null(Send(parts[0], 0));
        Assert.Null(Send(parts[1], 1));
        var copy = SnapshotTests.Restore(tree.Replica.Freeze());
        foreach (var each in (LoggedTree[])[tree, copy])
        {
            for (var i = 2; i < parts.Count; i++)
                Assert.Null(Send(parts[i], i, to: each));
            Assert.Null(Finish(parts.Count, each));
        }
        Assert.Equal(tree.Describe(), copy.Describe());
        Assert.Equal(7, copy.Nodes.Count);
    }

    [Fact]
    public void The_time_of_a_ttl_node_begins_with_the_import()
    {
        other.Put(new ZNode("/ttl", ZNodeKind.Ttl, 60_000, 1, 1) { Acl = AccessRules.OpenToAll });
        var parts = Parts();
        for (var i = 0; i < parts.Count; i++)
            Assert.Null(Send(parts[i], i));
        Assert.Null(Finish(parts.Count));
        tree.Wait(60_000);
        Assert.NotNull(tree.Nodes.Find("/ttl"));
        tree.Wait(2 * LoggedTree.CleanEveryMs);
        Assert.Null(tree.Nodes.Find("/ttl"));
    }

    private static ZNodeTree TreeWith(params (string Path, int Size)[] nodes)
    {
        var tree = new ZNodeTree();
        foreach (var (path, size) in nodes)
            tree.Put(new ZNode(path, ZNodeKind.Persistent, 0, 1, 1) { Data = new byte[size], Acl = AccessRules.OpenToAll });
        return tree;
    }

    private List<byte[]> Parts() => [.. TreeImport.Split(other, partBytes: 1000)];

    private string? Send(byte[] part, int number, long id = Id, LoggedTree? to = null) =>
        Apply(to, CommandKind.ImportPart, new ImportPart(id, number, part));

    private string? Finish(int parts, LoggedTree? to = null) =>
        Apply(to, CommandKind.FinishImport, new FinishImport(Id, parts, other.Count, Zxid));

    private string? Apply(LoggedTree? to, CommandKind kind, IRecord command)
    {
        var reader = new RecordReader((to ?? tree).Apply(kind, command).Span);
        return ImportResult.Read(ref reader).Refusal;
    }
}
