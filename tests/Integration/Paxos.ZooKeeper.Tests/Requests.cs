using System.Text;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>Sends requests to a tree, without a log and without sessions. Each request gets the next zxid, and is a second later.</summary>
internal sealed class Requests
{
    public const long Session = 0x0100_0000_0000_0007;

    private readonly TreeWriter writer;
    private readonly RecordWriter result = new();

    public Requests() => writer = new TreeWriter(Tree);

    public ZNodeTree Tree { get; } = new();

    public long Zxid { get; private set; }

    public Credential[] Credentials { get; set; } = [new(AccessRules.Ip, "10.0.0.9")];

    public void LimitTo(long bytes) => writer.LimitBytes = bytes;

    public RequestOptions Options { get; set; }

    /// <summary>The events of the last request.</summary>
    public List<TreeEvent> Events { get; } = [];

    /// <summary>The record in the reply to the last request.</summary>
    public RecordReader Result => new(result.Written.Span);

    public ErrorCode Send(RequestType type, IRecord request)
    {
        var body = new RecordWriter();
        request.Write(body);
        return Send(type, body.Written.Span);
    }

    /// <summary>Sends a create with an access control list that is open to all, unless there is another one.</summary>
    public ErrorCode Create(string path, string data = "", int flags = 0, AclEntry[]? acl = null) =>
        Send(RequestType.Create, new CreateRequest(path, Bytes(data), acl ?? AccessRules.OpenToAll, flags));

    public ErrorCode CreateTtl(string path, int flags, long ttl) =>
        Send(RequestType.CreateTtl, new CreateTtlRequest(path, [], AccessRules.OpenToAll, flags, ttl));

    public ErrorCode Delete(string path, int version = -1) => Send(RequestType.Delete, new PathAndVersion(path, version));

    public ErrorCode SetData(string path, string data, int version = -1) =>
        Send(RequestType.SetData, new SetDataRequest(path, Bytes(data), version));

    public ErrorCode SetAcl(string path, AclEntry[] acl, int version = -1) =>
        Send(RequestType.SetAcl, new SetAclRequest(path, acl, version));

    public ErrorCode Multi(params (RequestType Type, IRecord Request)[] parts)
    {
        var body = new RecordWriter();
        foreach (var (type, request) in parts)
        {
            new MultiHeader((int)type, false, -1).Write(body);
            request.Write(body);
        }
        new MultiHeader(-1, true, -1).Write(body);
        return Send(RequestType.Multi, body.Written.Span);
    }

    public Stat Stat(string path) => Tree.StatOf(Tree.Find(path)!);

    public string Data(string path) => Encoding.UTF8.GetString(Tree.Find(path)!.Data!);

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private ErrorCode Send(RequestType type, ReadOnlySpan<byte> body)
    {
        Events.Clear();
        result.Clear();
        Zxid++;
        var transaction = new TreeWriter.Transaction(Zxid, Zxid * 1000, (ulong)Zxid * 1000, Session, Options, Credentials);
        return writer.Execute(type, body, transaction, result, Events);
    }
}
