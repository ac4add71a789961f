using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>What the tree does at the quota of the cluster, and after a restore.</summary>
public sealed class ClusterLimitsTests
{
    [Fact]
    public void At_the_quota_growth_is_refused_and_undone_but_deleting_goes_on()
    {
        var requests = new Requests();
        requests.Create("/a", "1234");
        requests.Create("/b", "1234");
        var full = requests.Tree.MemoryBytes;
        requests.LimitTo(full - 1);
        Assert.Equal(ErrorCode.QuotaExceeded, requests.Create("/c"));
        Assert.Equal(ErrorCode.QuotaExceeded, requests.SetData("/a", "12345"));
        Assert.Equal(ErrorCode.QuotaExceeded, requests.SetAcl("/a", [.. AccessRules.OpenToAll, new AclEntry(1, AccessRules.Ip, "10.0.0.1")]));
        requests.Multi((RequestType.Create, new CreateRequest("/c", [], AccessRules.OpenToAll, 0)));
        Assert.Equal((full, "1234", null), (requests.Tree.MemoryBytes, requests.Data("/a"), requests.Tree.Find("/c")));
        Assert.Equal(ErrorCode.Ok, requests.SetData("/a", "4321"));
        Assert.Equal(ErrorCode.Ok, requests.Delete("/b"));
        Assert.Equal(ErrorCode.Ok, requests.Create("/c"));
    }

    [Fact]
    public void After_a_restore_all_sessions_end_and_no_ephemeral_node_is_created_until_the_grace_period_is_over()
    {
        var tree = new LoggedTree();
        var old = tree.Open();
        tree.Create(old, "/lock", flags: 1);
        tree.RestoreCluster(graceMs: 5000);
        Assert.Null(tree.Replica.Session(old.Session));
        Assert.Null(tree.Nodes.Find("/lock"));

        var rival = tree.Open();
        tree.Create(rival, "/lock", flags: 1);
        tree.Create(rival, "/data");
        Assert.Equal((false, true), (tree.Nodes.Find("/lock") is not null, tree.Nodes.Find("/data") is not null));
        var copy = LoggedTree.Restore(tree.Snapshot());
        Assert.Equal((tree.Replica.DueMs, tree.Replica.SizeBytes), (copy.Replica.DueMs, copy.Replica.SizeBytes));
        tree.Wait(5000);
        tree.Create(rival, "/lock", flags: 1);
        Assert.NotNull(tree.Nodes.Find("/lock"));
    }

    [Fact]
    public void The_zxids_of_a_later_restore_of_the_same_copy_are_higher()
    {
        var (first, second) = (new LoggedTree { Skipped = 1_800_000_000_000_000 }, new LoggedTree { Skipped = 1_800_000_001_000_000 });
        first.RestoreCluster(graceMs: 0);
        second.RestoreCluster(graceMs: 0);
        var session = first.Open();
        for (var i = 0; i < 100; i++)
            first.Create(session, $"/n{i}");
        Assert.True(second.Replica.Zxid > first.Replica.Zxid);
    }
}
