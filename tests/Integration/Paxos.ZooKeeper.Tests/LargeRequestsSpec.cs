using Paxos.Actors;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class LargeRequestsSpec
{
    private static readonly byte[] Data = [.. Enumerable.Range(0, 3_500_000).Select(at => (byte)(at % 251))];

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_request_of_several_MiB_is_applied_in_order_with_the_others()
    {
        var port = FreePorts.Take(1)[0];
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}", MaxRequestBytes = 4_000_000 };
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options));
        using var client = await Client.ConnectAsync(cluster, port);

        await client.SendAsync(
            (1, RequestType.Create, new CreateRequest("/n", [], AccessRules.OpenToAll, 0)),
            (2, RequestType.SetData, new SetDataRequest("/n", Data, 0)),
            (3, RequestType.Check, new PathAndVersion("/n", 1)),
            (4, RequestType.GetData, new PathAndWatch("/n", false)));
        for (var xid = 1; xid <= 3; xid++)
            Assert.Equal((xid, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal(Data, (await client.ReceiveAsync((ref RecordReader reader) => reader.Buffer())).Record);
    }

    [Fact]
    public void A_snapshot_between_two_parts_keeps_the_earlier_ones()
    {
        var tree = new LoggedTree();
        foreach (var part in Parts(tree.Open()))
        {
            Assert.Null(tree.Nodes.Find("/large"));
            tree = LoggedTree.Restore(tree.Snapshot());
            tree.Apply(CommandKind.BatchPart, part);
        }
        Assert.Equal(Data, tree.Nodes.Find("/large")!.Data);
    }

    [Theory]
    [InlineData("moves")]
    [InlineData("expires")]
    [InlineData("skips a part")]
    public void An_incomplete_request_has_no_effect_and_takes_no_memory_if_the_session(string fate)
    {
        var tree = new LoggedTree();
        var session = tree.Open();
        var (parts, before) = (Parts(session), tree.Replica.SizeBytes);
        tree.Apply(CommandKind.BatchPart, parts[0]);
        Assert.True(tree.Replica.SizeBytes > before);

        if (fate == "moves")
            tree.Attach(session, session.Password!);
        else if (fate == "expires")
            tree.Wait(2 * session.TimeoutMs);
        foreach (var part in parts.Skip(fate == "skips a part" ? 2 : 1))
            tree.Apply(CommandKind.BatchPart, part);
        Assert.Null(tree.Nodes.Find("/large"));
        Assert.True(tree.Replica.SizeBytes <= before);
    }

    private static List<BatchPart> Parts(SessionResult session)
    {
        var body = new RecordWriter();
        new CreateRequest("/large", Data, AccessRules.OpenToAll, 0).Write(body);
        var batch = new RequestBatch(session.Session, session.Attachment, 1, 0, [], [new((int)RequestType.Create, body.Written.ToArray())]);
        return [.. LargeBatches.Split(batch, ReplicatedTree.Encode(CommandKind.Requests, batch)[1..])];
    }
}
