using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>What requests do to the tree: stats, sequential names, transactions and quotas.</summary>
public sealed class TreeTests
{
    private readonly Requests requests = new();

    [Fact]
    public void A_new_node_has_the_zxid_and_the_time_of_its_create()
    {
        requests.Create("/n", "four");
        Assert.Equal(new Stat(1, 1, 1000, 1000, 0, 0, 0, 0, 4, 0, 1), requests.Stat("/n"));
    }

    [Fact]
    public void Only_creates_and_deletes_of_children_change_the_parent()
    {
        requests.Create("/n");
        requests.Create("/n/a");
        requests.Create("/n/b");
        requests.Delete("/n/a");
        var parent = requests.Stat("/n");
        Assert.Equal((4L, 3, 1), (parent.Pzxid, parent.Cversion, parent.NumChildren));
        Assert.Equal((1L, 0), (parent.Mzxid, parent.Version));
        requests.SetData("/n/b", "new");
        requests.Create("/n/b/c");
        Assert.Equal(parent, requests.Stat("/n"));
    }

    [Fact]
    public void Data_counts_as_changed_even_if_it_is_the_same()
    {
        requests.Create("/n", "same");
        requests.SetData("/n", "same", 0);
        var stat = requests.Stat("/n");
        Assert.Equal((1, 2L, 2000L), (stat.Version, stat.Mzxid, stat.Mtime));
        Assert.Equal([TreeEventType.DataChanged], requests.Events.Select(change => change.Type));
    }

    [Fact]
    public void A_new_access_control_list_changes_only_its_own_version_and_gives_no_event()
    {
        requests.Create("/n");
        var before = requests.Stat("/n");
        requests.SetAcl("/n", AccessRules.OpenToAll, 0);
        Assert.Equal(before with { Aversion = 1 }, requests.Stat("/n"));
        Assert.Empty(requests.Events);
    }

    [Fact]
    public void Only_an_ephemeral_node_shows_an_owner()
    {
        requests.Create("/e", flags: 1);
        requests.CreateTtl("/t", 5, 60_000);
        requests.Send(RequestType.CreateContainer, new CreateRequest("/c", [], AccessRules.OpenToAll, 4));
        Assert.Equal(Requests.Session, requests.Stat("/e").EphemeralOwner);
        Assert.Equal(0, requests.Stat("/t").EphemeralOwner);
        Assert.Equal(0, requests.Stat("/c").EphemeralOwner);
        Assert.Equal(["/c", "/t"], requests.Tree.Temporary);
    }

    [Fact]
    public void A_sequential_name_counts_all_children_that_the_parent_ever_had()
    {
        requests.Create("/q");
        Assert.Equal("/q/0000000000", Sequential("/q/"));
        requests.Create("/q/other");
        requests.Delete("/q/other");
        Assert.Equal("/q/lock-0000000002", Sequential("/q/lock-"));

        requests.Delete("/q/0000000000");
        requests.Delete("/q/lock-0000000002");
        requests.Delete("/q");
        requests.Create("/q");
        Assert.Equal("/q/0000000000", Sequential("/q/"));
    }

    [Fact]
    public void After_the_highest_number_sequential_names_are_negative()
    {
        requests.Create("/q");
        requests.Tree.Put(requests.Tree.Find("/q")! with { Creates = int.MaxValue });
        Assert.Equal("/q/2147483647", Sequential("/q/"));
        Assert.Equal("/q/-2147483648", Sequential("/q/"));
        // As Java formats it.
        requests.Tree.Put(requests.Tree.Find("/q")! with { Creates = -5 });
        Assert.Equal("/q/-000000005", Sequential("/q/"));
    }

    [Fact]
    public void The_parts_of_a_multi_share_one_zxid_and_see_each_other()
    {
        var error = requests.Multi(
            (RequestType.Create, Create("/n")),
            (RequestType.Create2, Create("/n/a")),
            (RequestType.Check, new PathAndVersion("/n", 0)),
            (RequestType.SetData, new SetDataRequest("/n", [1], 0)),
            (RequestType.Delete, new PathAndVersion("/n/a", 0)));
        Assert.Equal(ErrorCode.Ok, error);
        Assert.Equal((1L, 1L, 1L), (requests.Stat("/n").Czxid, requests.Stat("/n").Mzxid, requests.Stat("/n").Pzxid));
        Assert.Equal(
            [
                "Created /n", "ChildrenChanged /",
                "Created /n/a", "ChildrenChanged /n",
                "DataChanged /n",
                "Deleted /n/a", "ChildrenChanged /n",
            ],
            requests.Events.Select(change => $"{change.Type} {change.Path}"));
    }

    [Fact]
    public void Nothing_remains_of_a_multi_that_fails()
    {
        requests.Create("/q", "data");
        requests.Create("/q/old", flags: 1);
        var before = Summary();
        var error = requests.Multi(
            (RequestType.Create, Create("/q/", flags: 3)),
            (RequestType.SetData, new SetDataRequest("/q", [], -1)),
            (RequestType.Delete, new PathAndVersion("/q/old", -1)),
            (RequestType.Delete, new PathAndVersion("/missing", -1)),
            (RequestType.Create, Create("/never")));

        Assert.Equal(ErrorCode.Ok, error);
        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok, ErrorCode.NoNode, ErrorCode.RuntimeInconsistency], ErrorsOfParts());
        Assert.Empty(requests.Events);
        Assert.Equal(before, Summary());
        Assert.Equal(["/q/old"], requests.Tree.EphemeralsOf(Requests.Session));
        Assert.Equal("/q/0000000001", Sequential("/q/"));

        (Stat Parent, Stat Root, int Count, long Bytes, int Ephemerals) Summary() =>
            (requests.Stat("/q"), requests.Stat("/"), requests.Tree.Count, requests.Tree.DataSize, requests.Tree.EphemeralCount);
    }

    [Fact]
    public void A_multi_with_a_read_is_refused_as_a_whole()
    {
        var error = requests.Multi((RequestType.Create, Create("/n")), (RequestType.GetData, new PathAndWatch("/n", false)));
        Assert.Equal(ErrorCode.MarshallingError, error);
        Assert.Null(requests.Tree.Find("/n"));
    }

    [Fact]
    public void The_totals_of_a_node_cover_everything_below_it()
    {
        foreach (var path in (string[])["/a", "/a/b", "/a/b/c", "/a/d"])
            requests.Create(path, "12");
        Assert.Equal((4, 8), requests.Tree.TotalOf("/a"));
        Assert.Equal((2, 4), requests.Tree.TotalOf("/a/b"));
        requests.SetData("/a/b/c", "12345");
        requests.Delete("/a/d");
        // It fails, so it changes no totals.
        requests.Multi(
            (RequestType.Delete, new PathAndVersion("/a/b/c", -1)),
            (RequestType.Delete, new PathAndVersion("/a/b", -1)),
            (RequestType.Delete, new PathAndVersion("/x", -1)));
        Assert.Equal((3, 9), requests.Tree.TotalOf("/a"));
        requests.Delete("/a/b/c");
        Assert.Equal((1, 2), requests.Tree.TotalOf("/a/b"));
        Assert.Equal((6, 4), requests.Tree.TotalOf("/"));
        Assert.Equal((0, 0), requests.Tree.TotalOf("/x"));
    }

    [Fact]
    public void A_quota_counts_the_nodes_and_bytes_below_its_path()
    {
        LimitQ("count=1,bytes=1");
        Assert.Equal("count=2,bytes=6", requests.Data("/zookeeper/quota/q/zookeeper_stats"));
        var usage = requests.Stat("/zookeeper/quota/q/zookeeper_stats");
        Assert.Equal(ErrorCode.Ok, requests.Create("/q/b/c", "12"));
        Assert.Equal(ErrorCode.Ok, requests.SetData("/q", ""));
        Assert.Equal("count=3,bytes=5", requests.Data("/zookeeper/quota/q/zookeeper_stats"));
        Assert.Equal(usage, requests.Stat("/zookeeper/quota/q/zookeeper_stats"));
        requests.Delete("/q/b/c");
        Assert.Equal("count=2,bytes=3", requests.Data("/zookeeper/quota/q/zookeeper_stats"));
    }

    [Fact]
    public void A_soft_limit_is_only_reported()
    {
        LimitQ("count=3,bytes=-1");
        Assert.Empty(Quotas.Exceeded(requests.Tree));
        requests.Create("/q/b/c");
        Assert.Empty(Quotas.Exceeded(requests.Tree));
        Assert.Equal(ErrorCode.Ok, requests.Create("/q/b/d"));
        Assert.Equal([("/q", "count=4,bytes=6", "count=3,bytes=-1")], Quotas.Exceeded(requests.Tree));
    }

    [Fact]
    public void Only_the_nearest_quota_counts_a_node()
    {
        foreach (var path in (string[])["/a", "/a/b", "/a/b/c", "/zookeeper/quota/a", "/zookeeper/quota/a/b", "/zookeeper/quota/a/b/c"])
            requests.Create(path);
        foreach (var limited in (string[])["/a", "/a/b/c"])
        {
            requests.Create($"/zookeeper/quota{limited}/zookeeper_limits", "count=9,bytes=-1");
            requests.Create($"/zookeeper/quota{limited}/zookeeper_stats", "count=0,bytes=0");
        }
        requests.Create("/a/b/d");
        requests.Create("/a/b/c/d");
        requests.Create("/a/b/c/d/e");
        Assert.Equal("count=4,bytes=0", requests.Data("/zookeeper/quota/a/zookeeper_stats"));
        Assert.Equal("count=3,bytes=0", requests.Data("/zookeeper/quota/a/b/c/zookeeper_stats"));
    }

    [Fact]
    public void A_hard_limit_refuses_writes_only_if_quotas_are_enforced()
    {
        LimitQ("count=-1,bytes=-1=;byteHardLimit=8;countHardLimit=3");
        requests.Options = RequestOptions.EnforceQuota;
        Assert.Equal(ErrorCode.QuotaExceeded, requests.Create("/q/b/c", "123"));
        Assert.Equal(ErrorCode.Ok, requests.Create("/q/b/c", "12"));
        Assert.Equal(ErrorCode.QuotaExceeded, requests.Create("/q/b/d"));
        Assert.Equal(ErrorCode.QuotaExceeded, requests.SetData("/q", "1234", version: 99));
        Assert.Equal(ErrorCode.Ok, requests.SetData("/q", "1"));
        requests.Options = 0;
        Assert.Equal(ErrorCode.Ok, requests.Create("/q/b/d", "1234567890"));
    }

    private static CreateRequest Create(string path, int flags = 0) => new(path, [], AccessRules.OpenToAll, flags);

    // Two nodes with 6 bytes.
    private void LimitQ(string limits)
    {
        requests.Create("/q", "123");
        requests.Create("/q/b", "456");
        requests.Create("/zookeeper/quota/q");
        requests.Create("/zookeeper/quota/q/zookeeper_limits", limits);
        requests.Create("/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0");
    }

    private string? Sequential(string path)
    {
        Assert.Equal(ErrorCode.Ok, requests.Create(path, flags: 2));
        return requests.Result.String();
    }

    private List<ErrorCode> ErrorsOfParts()
    {
        var reply = requests.Result;
        var errors = new List<ErrorCode>();
        for (var header = MultiHeader.Read(ref reply); !header.IsDone; header = MultiHeader.Read(ref reply))
        {
            Assert.Equal((-1, header.Error), (header.Type, reply.Int()));
            errors.Add((ErrorCode)header.Error);
        }
        Assert.Equal(0, reply.Remaining);
        return errors;
    }
}
