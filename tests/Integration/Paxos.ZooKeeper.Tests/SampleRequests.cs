using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>A valid request of each type, which the fuzz tests change.</summary>
internal static class SampleRequests
{
    private static readonly AclEntry[] Acl =
        [.. AccessRules.OpenToAll, new(1, "auth", ""), new(3, "digest", "ann:c2VjcmV0"), new(7, "ip", "10.0.0.0/8")];

    public static readonly IReadOnlyList<(RequestType Type, byte[] Body)> All =
    [
        Request(RequestType.Create, new CreateRequest("/a", [1], AccessRules.OpenToAll, 0)),
        Request(RequestType.Create, new CreateRequest("/a/e-", null, AccessRules.OpenToAll, 3)),
        Create("/zookeeper/quota/a", []),
        Create("/zookeeper/quota/a/zookeeper_limits", "count=1,bytes=9=;byteHardLimit=9;countHardLimit=5"u8),
        Create("/zookeeper/quota/a/zookeeper_stats", "count=0,bytes=0"u8),
        Request(RequestType.Create2, new CreateRequest("/a/b", [1, 2, 3], Acl, 0)),
        Request(RequestType.CreateContainer, new CreateRequest("/a/c", [], AccessRules.OpenToAll, 4)),
        Request(RequestType.CreateTtl, new CreateTtlRequest("/a/t", [], AccessRules.OpenToAll, 5, 60_000)),
        Request(RequestType.Delete, new PathAndVersion("/a/b", -1)),
        Request(RequestType.SetData, new SetDataRequest("/a", [4, 5], -1)),
        Request(RequestType.SetAcl, new SetAclRequest("/a/b", Acl, -1)),
        Request(RequestType.Check, new PathAndVersion("/a", -1)),
        Request(RequestType.Reconfig, new ReconfigRequest("server.9=h:1:2:observer;3", "8", "", -1)),
        Request(RequestType.Multi, Parts(
            (RequestType.Create2, new CreateRequest("/a/s-", [1], AccessRules.OpenToAll, 2)),
            (RequestType.CreateTtl, new CreateTtlRequest("/a/t-", [1], AccessRules.OpenToAll, 6, 1000)),
            (RequestType.SetData, new SetDataRequest("/a", [6], -1)),
            (RequestType.Check, new PathAndVersion("/a", -1)),
            (RequestType.Delete, new PathAndVersion("/a/b", -1)))),
        Request(RequestType.Multi, Parts([.. Enumerable.Repeat((RequestType.SetData, (IRecord)new SetDataRequest("/a", [7], -1)), 2000)])),
        Request(RequestType.MultiRead, Parts(
            (RequestType.GetData, new PathAndWatch("/a", true)),
            (RequestType.GetChildren, new PathAndWatch("/", false)))),
        Request(RequestType.Exists, new PathAndWatch("/a/x", true)),
        Request(RequestType.GetData, new PathAndWatch("/a", true)),
        Request(RequestType.GetAcl, new PathRequest("/a/b")),
        Request(RequestType.GetChildren, new PathAndWatch("/", true)),
        Request(RequestType.GetChildren2, new PathAndWatch("", true)),
        Request(RequestType.Sync, new PathRequest("/a")),
        Request(RequestType.Ping),
        Request(RequestType.CheckWatches, new PathAndVersion("/a", 3)),
        Request(RequestType.RemoveWatches, new PathAndVersion("/a", 3)),
        Request(RequestType.Auth, new AuthRequest(0, "digest", "ann:secret"u8.ToArray())),
        Request(RequestType.Sasl, new SaslToken([])),
        Request(RequestType.Sasl, new SaslToken(
            """username="ann",realm="zk-sasl-md5",nonce="1",nc=00000001,cnonce="2",qop=auth,response=3"""u8.ToArray())),
        Request(RequestType.SetWatches, new SetWatchesRequest(1, ["/a", "/x"], ["/a", "/x"], ["/a", "/x"])),
        Request(RequestType.SetWatches2, new SetWatches2Request(long.MaxValue, ["/a"], ["/x"], ["/a"], ["/a"], ["/"])),
        Request(RequestType.GetEphemerals, new PathRequest("/")),
        Request(RequestType.GetAllChildrenNumber, new PathRequest("/")),
        Request(RequestType.AddWatch, new PathAndVersion("/a", 0)),
        Request(RequestType.AddWatch, new PathAndVersion("/", 1)),
        Request(RequestType.WhoAmI),
        Request(RequestType.CloseSession),
    ];

    /// <summary>Returns a frame without its length.</summary>
    public static byte[] Frame(int xid, RequestType type, ReadOnlySpan<byte> body)
    {
        var frame = new RecordWriter();
        new RequestHeader(xid, (int)type).Write(frame);
        frame.WriteRaw(body);
        return frame.Written.ToArray();
    }

    private static (RequestType Type, byte[] Body) Create(string path, ReadOnlySpan<byte> data) =>
        Request(RequestType.Create, new CreateRequest(path, data.ToArray(), AccessRules.OpenToAll, 0));

    private static (RequestType Type, byte[] Body) Request(RequestType type, params IRecord[] records)
    {
        var body = new RecordWriter();
        foreach (var record in records)
            record.Write(body);
        return (type, body.Written.ToArray());
    }

    private static IRecord[] Parts(params (RequestType Type, IRecord Record)[] parts) =>
        [.. parts.SelectMany(part => (IRecord[])[new MultiHeader((int)part.Type, false, -1), part.Record]), new MultiHeader(-1, true, -1)];
}
