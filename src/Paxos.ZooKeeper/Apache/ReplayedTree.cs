using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Apache;

/// <summary>
/// The tree of a snapshot, to which transactions are applied. A snapshot is written while requests go on, so it may contain the effects of
/// some later transactions. The log has them too, and each of them leaves the same state whether the snapshot has its effects or not.
/// </summary>
internal sealed class ReplayedTree
{
    // An ephemeralOwner that marks a container.
    private const long ContainerOwner = long.MinValue;

    // The first bytes of an ephemeralOwner that marks a TTL node, since 3.5.4 and in 3.5.3. The other 40 bits are the time to live.
    private const long TtlMark = 0xff0000;
    private const long OldTtlMark = 0x800000;
    private const int TtlBits = 40;

    // Types of transactions that no request has.
    private const RequestType Error = (RequestType)(-1);
    private const RequestType CreateSession = (RequestType)(-10);
    private const RequestType DeleteContainer = (RequestType)20;

    private readonly HashSet<long> sessions = [];

    public ZNodeTree Nodes { get; } = new();

    public int Sessions => sessions.Count;

    /// <summary>The timeouts of all sessions that were read, also of ended ones, in milliseconds.</summary>
    public HashSet<int> TimeoutsMs { get; } = [];

    /// <summary>The highest zxid in a node, except /zookeeper/config, which servers change without a transaction.</summary>
    public long NewestChange { get; private set; }

    public void Open(StoredSession session)
    {
        sessions.Add(session.Id);
        if (session.TimeoutMs > 0)
            TimeoutsMs.Add(session.TimeoutMs);
    }

    /// <summary>Adds a node of the snapshot.</summary>
    /// <exception cref="FormatException">The node has no parent.</exception>
    public void Add(string path, StoredNode node, AclEntry[] acl)
    {
        if (Nodes.Find(PathRules.ParentOf(path)) is null)
            throw new FormatException($"The node {path} has no parent.");
        var (kind, owner) = KindOf(node.Owner);
        Put(new ZNode(path, kind, owner, node.Czxid, node.Ctime)
        {
            Data = node.Data,
            Acl = acl,
            Mzxid = node.Mzxid,
            Mtime = node.Mtime,
            Pzxid = node.Pzxid,
            Version = node.Version,
            Aversion = node.Aversion,
            Creates = node.Creates,
        });
        if (path != PathRules.Config)
            NewestChange = Math.Max(NewestChange, Math.Max(node.Mzxid, node.Pzxid));
    }

    /// <exception cref="FormatException">The transaction is malformed.</exception>
    public void Apply(TransactionHeader header, ref RecordReader body) => Apply((RequestType)header.Type, header, ref body);

    /// <summary>Ends all sessions. Returns the number of their nodes, which are deleted.</summary>
    public int EndSessions(long zxid)
    {
        var ephemerals = Nodes.Freeze().Where(node => node.Kind == ZNodeKind.Ephemeral).Select(node => node.Path).ToList();
        foreach (var path in ephemerals)
            Delete(path, zxid);
        sessions.Clear();
        return ephemerals.Count;
    }

    private void Apply(RequestType type, TransactionHeader header, ref RecordReader body)
    {
        switch (type)
        {
            case RequestType.Create or RequestType.Create2:
                var create = CreateTransaction.Read(ref body);
                if (create.IsEphemeral)
                    Create(header, create.Path!, ZNodeKind.Ephemeral, header.Session, create.Data, create.Acl, create.Creates);
                else
                    Create(header, create.Path!, ZNodeKind.Persistent, 0, create.Data, create.Acl, create.Creates);
                break;
            case RequestType.CreateContainer:
                var container = CreateContainerTransaction.Read(ref body);
                Create(header, container.Path!, ZNodeKind.Container, 0, container.Data, container.Acl, container.Creates);
                break;
            case RequestType.CreateTtl:
                var limited = CreateTtlTransaction.Read(ref body);
                // Apache's server can log a TTL node without a time to live, and then ends.
                var kind = limited.Ttl > 0 ? ZNodeKind.Ttl : ZNodeKind.Persistent;
                Create(header, limited.Path!, kind, Math.Max(0, limited.Ttl), limited.Data, limited.Acl, limited.Creates);
                break;
            case RequestType.Delete or DeleteContainer:
                Delete(PathRequest.Read(ref body).Path!, header.Zxid);
                break;
            case RequestType.SetData or RequestType.Reconfig:
                var data = SetDataRequest.Read(ref body);
                if (Nodes.Find(data.Path!) is { } changed)
                    Put(changed with { Data = data.Data, Version = data.Version, Mzxid = header.Zxid, Mtime = header.Time });
                break;
            case RequestType.SetAcl:
                var acl = SetAclRequest.Read(ref body);
                if (Nodes.Find(acl.Path!) is { } guarded)
                    Put(guarded with { Acl = acl.Acl ?? [], Aversion = acl.Version });
                break;
            case RequestType.Multi:
                ApplyAll(header, MultiTransaction.Read(ref body).Parts ?? []);
                break;
            case CreateSession:
                Open(new StoredSession(header.Session, body.Remaining >= sizeof(int) ? body.Int() : 0));
                break;
            case RequestType.CloseSession:
                Close(header, ref body);
                break;
            case Error or RequestType.Check:
                break;
            default:
                throw new FormatException($"The type {(int)type} is unknown.");
        }
    }

    // A failed multi is logged too, with an error in place of each part.
    private void ApplyAll(TransactionHeader header, TransactionPart[] parts)
    {
        if (parts.Any(part => (RequestType)part.Type == Error))
            return;
        foreach (var part in parts)
        {
            var body = new RecordReader(part.Bytes);
            Apply((RequestType)part.Type, header, ref body);
        }
    }

    // The snapshot may have the node of a later create already, even with children. They are all created again.
    private void Create(TransactionHeader header, string path, ZNodeKind kind, long owner, byte[]? data, AclEntry[]? acl, int creates)
    {
        // Null: the log deletes the parent later.
        if (Nodes.Find(PathRules.ParentOf(path)) is not { } parent)
            return;
        Remove(path);
        Put(parent with { Creates = Math.Max(parent.Creates, creates), Pzxid = Math.Max(parent.Pzxid, header.Zxid) });
        Put(new ZNode(path, kind, owner, header.Zxid, header.Time)
        {
            Data = data,
            Acl = acl ?? [],
            Mzxid = header.Zxid,
            Mtime = header.Time,
            Pzxid = header.Zxid,
        });
    }

    private void Delete(string path, long zxid)
    {
        if (Nodes.Find(PathRules.ParentOf(path)) is { } parent)
            Put(parent with { Pzxid = Math.Max(parent.Pzxid, zxid) });
        Remove(path);
    }

    // Since 3.6, the transaction lists the ephemeral nodes. The snapshot may lack some of them, but their parents have changed.
    private void Close(TransactionHeader header, ref RecordReader body)
    {
        sessions.Remove(header.Session);
        var paths = new HashSet<string?>(Nodes.EphemeralsOf(header.Session));
        try
        {
            if (body.Remaining > 0)
                paths.UnionWith(Names.Read(ref body).Items ?? []);
        }
        catch (FormatException)
        {
            // The server was set up to write no list. What follows is a digest of the tree.
        }
        foreach (var path in paths)
        {
            if (path is not null)
                Delete(path, header.Zxid);
        }
    }

    private void Remove(string path)
    {
        foreach (var node in Nodes.Subtree(path).ToList())
            Nodes.Remove(node);
        Nodes.Commit();
    }

    private void Put(ZNode node)
    {
        Nodes.Put(node);
        Nodes.Commit();
    }

    private static (ZNodeKind Kind, long Owner) KindOf(long owner) => (owner >>> TtlBits) switch
    {
        _ when owner == 0 => (ZNodeKind.Persistent, 0),
        _ when owner == ContainerOwner => (ZNodeKind.Container, 0),
        TtlMark or OldTtlMark => (ZNodeKind.Ttl, owner & ((1L << TtlBits) - 1)),
        _ => (ZNodeKind.Ephemeral, owner),
    };
}
