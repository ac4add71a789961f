using System.Globalization;
using System.Text;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// Executes the requests that change the tree, one transaction at a time. The first check that fails decides the error, so the order of the
/// checks is part of the protocol.
/// </summary>
internal sealed class TreeWriter(ZNodeTree tree)
{
    private const long MaxTtlMs = (1L << 40) - 1;

    // Flags of a create.
    private const int Sequential = 2;
    private const int EphemeralSequential = 3;
    private const int ContainerFlags = 4;
    private const int TtlFlags = 5;
    private const int TtlSequential = 6;

    private static readonly HashSet<string> Fixed = [PathRules.Root, PathRules.ZooKeeper, PathRules.Quota, PathRules.Config];

    private readonly List<TreeEvent> events = [];
    private Transaction now;

    /// <summary>The number of nodes that every tree has.</summary>
    public static int FixedNodes => Fixed.Count;

    /// <summary>The servers in /zookeeper/config.</summary>
    public EnsembleState Ensemble { get; set; } = new(0, [], []);

    /// <summary>A request may not grow <see cref="ZNodeTree.MemoryBytes"/> beyond this. 0: there is no limit.</summary>
    public long LimitBytes { get; set; }

    /// <summary>Null: ephemeral nodes may be created. Otherwise they are refused, and this set gets the sessions that have tried.</summary>
    public HashSet<long>? RefusedInGrace { get; set; }

    /// <summary>What all changes of one transaction share.</summary>
    /// <param name="Time">Milliseconds since 1970, by the leader's clock.</param>
    /// <param name="LogMs">The log's time.</param>
    public readonly record struct Transaction(long Zxid, long Time, ulong LogMs, long Session, RequestOptions Options, Credential[] Credentials);

    /// <summary>Executes one request, or undoes all of it.</summary>
    /// <param name="result">Gets the record of the reply.</param>
    /// <param name="done">Gets the events, in order.</param>
    public ErrorCode Execute(RequestType type, ReadOnlySpan<byte> body, in Transaction transaction, RecordWriter result, List<TreeEvent> done)
    {
        Begin(transaction);
        try
        {
            var reader = new RecordReader(body);
            if (type == RequestType.Multi)
                ExecuteAll(ref reader, result);
            else
                ExecuteWithinLimit(type, ref reader, isPart: false, result);
            Commit(done);
            return ErrorCode.Ok;
        }
        catch (RequestException e)
        {
            tree.Rollback();
            return e.Error;
        }
        catch (FormatException)
        {
            tree.Rollback();
            return ErrorCode.MarshallingError;
        }
        catch
        {
            // A bug. The log reports the exception, and the tree must not keep half of the request.
            tree.Rollback();
            throw;
        }
    }

    /// <summary>Deletes the ephemeral nodes of a session that has ended.</summary>
    public void End(long session, in Transaction transaction, List<TreeEvent> done)
    {
        Begin(transaction);
        foreach (var path in tree.EphemeralsOf(session).Order(StringComparer.Ordinal).ToList())
            Delete(tree.Find(path)!);
        Commit(done);
    }

    /// <summary>Deletes a container or a TTL node, without a check of permissions.</summary>
    public void Clean(ZNode node, in Transaction transaction, List<TreeEvent> done)
    {
        Begin(transaction);
        Delete(node);
        Commit(done);
    }

    /// <summary>The members of the cluster have changed.</summary>
    public void SetMembers(string[] lines, in Transaction transaction, List<TreeEvent> done)
    {
        Begin(transaction);
        SetEnsemble(new EnsembleState(now.Zxid, lines, Ensemble.Observers));
        Commit(done);
    }

    private void Begin(in Transaction transaction)
    {
        now = transaction;
        events.Clear();
    }

    private void Commit(List<TreeEvent> done)
    {
        tree.Commit();
        done.AddRange(events);
    }

    /// <summary>Returns true if the type can be a part of a multi.</summary>
    private static bool IsPart(RequestType type) => type
        is RequestType.Create or RequestType.Create2 or RequestType.CreateContainer or RequestType.CreateTtl
        or RequestType.Delete or RequestType.SetData or RequestType.Check;

    private void ExecuteAll(ref RecordReader reader, RecordWriter result)
    {
        var parts = new List<(RequestType Type, byte[] Body)>();
        for (var header = MultiHeader.Read(ref reader); !header.IsDone; header = MultiHeader.Read(ref reader))
        {
            var type = (RequestType)header.Type;
            if (!IsPart(type))
                throw new RequestException(ErrorCode.MarshallingError);
            parts.Add((type, BodyOf(type, ref reader)));
        }
        var at = 0;
        try
        {
            for (; at < parts.Count; at++)
            {
                var (type, body) = parts[at];
                var part = new RecordReader(body);
                var start = result.Length;
                new MultiHeader((int)type, false, 0).Write(result);
                result.Patch(start, (int)ExecuteWithinLimit(type, ref part, isPart: true, result));
            }
        }
        catch (RequestException e)
        {
            // The reply says which part has failed, and its own error is 0.
            tree.Rollback();
            events.Clear();
            result.Clear();
            for (var i = 0; i < parts.Count; i++)
            {
                var error = i < at ? ErrorCode.Ok : i == at ? e.Error : ErrorCode.RuntimeInconsistency;
                new MultiHeader(-1, false, (int)error).Write(result);
                result.Write((int)error);
            }
        }
        new MultiHeader(-1, true, -1).Write(result);
    }

    // The parts are not separated, so each is read and written again.
    private static byte[] BodyOf(RequestType type, ref RecordReader reader)
    {
        IRecord record = type switch
        {
            RequestType.CreateTtl => CreateTtlRequest.Read(ref reader),
            RequestType.Create or RequestType.Create2 or RequestType.CreateContainer => CreateRequest.Read(ref reader),
            RequestType.SetData => SetDataRequest.Read(ref reader),
            _ => PathAndVersion.Read(ref reader),
        };
        var writer = new RecordWriter();
        record.Write(writer);
        return writer.Written.ToArray();
    }

    private RequestType ExecuteWithinLimit(RequestType type, ref RecordReader reader, bool isPart, RecordWriter result)
    {
        var before = tree.MemoryBytes;
        var answered = Execute(type, ref reader, isPart, result);
        // A deletion may lengthen the statistics of a quota node, and a reconfig cannot be undone.
        if (LimitBytes == 0 || tree.MemoryBytes <= Math.Max(before, LimitBytes) || type is RequestType.Delete or RequestType.Reconfig)
            return answered;
        result.Clear();
        throw new RequestException(ErrorCode.QuotaExceeded);
    }

    // Returns the type by which a multi answers the part.
    private RequestType Execute(RequestType type, ref RecordReader reader, bool isPart, RecordWriter result)
    {
        switch (type)
        {
            case RequestType.Create or RequestType.Create2 or RequestType.CreateContainer:
                var create = CreateRequest.Read(ref reader);
                return Create(type, new CreateTtlRequest(create.Path, create.Data, create.Acl, create.Flags, -1), isPart, result);
            case RequestType.CreateTtl:
                return Create(type, CreateTtlRequest.Read(ref reader), isPart, result);
            case RequestType.Delete:
                Delete(PathAndVersion.Read(ref reader));
                return type;
            case RequestType.SetData:
                tree.StatOf(SetData(SetDataRequest.Read(ref reader))).Write(result);
                return type;
            case RequestType.SetAcl:
                tree.StatOf(SetAcl(SetAclRequest.Read(ref reader))).Write(result);
                return type;
            case RequestType.Check:
                var checkedNode = Check(PathAndVersion.Read(ref reader));
                if (!isPart)
                    tree.StatOf(checkedNode).Write(result);
                return type;
            case RequestType.Reconfig:
                var changed = Reconfigure(ReconfigRequest.Read(ref reader));
                new DataAndStat(changed.Data, tree.StatOf(changed)).Write(result);
                return type;
            case RequestType.CloseSession:
                return type;
            default:
                throw new RequestException(ErrorCode.Unimplemented);
        }
    }

    private RequestType Create(RequestType type, CreateTtlRequest request, bool isPart, RecordWriter result)
    {
        var flags = request.Flags;
        // Such a part has no room for the time to live, so the whole multi is refused.
        if (isPart && type != RequestType.CreateTtl && flags is TtlFlags or TtlSequential)
            throw new FormatException("A create without a time to live.");
        if (flags is < 0 or > TtlSequential || (flags is TtlFlags or TtlSequential ? request.Ttl is <= 0 or > MaxTtlMs : type == RequestType.CreateTtl || request.Ttl >= 0))
            throw new RequestException(ErrorCode.BadArguments);
        if (!PathRules.HasParent(request.Path))
            throw new RequestException(ErrorCode.BadArguments);
        var acl = AccessRules.Complete(request.Acl, now.Credentials, now.Options);
        var parent = FindOrRefuse(PathRules.ParentOf(request.Path!));
        AccessRules.Check(parent.Acl, Permissions.Create, now.Credentials);
        var path = flags is Sequential or EphemeralSequential or TtlSequential
            ? request.Path + parent.Creates.ToString(parent.Creates < 0 ? "D9" : "D10", CultureInfo.InvariantCulture)
            : request.Path!;
        if (!PathRules.IsValid(path))
            throw new RequestException(ErrorCode.BadArguments);
        if (tree.Find(path) is not null)
            throw new RequestException(ErrorCode.NodeExists);
        if (parent.Kind == ZNodeKind.Ephemeral)
            throw new RequestException(ErrorCode.NoChildrenForEphemerals);
        CheckQuota(path, request.Data?.Length ?? 0, 1);

        var kind = type == RequestType.CreateContainer || (isPart && flags == ContainerFlags) ? ZNodeKind.Container
            : flags is TtlFlags or TtlSequential ? ZNodeKind.Ttl
            : flags is 1 or EphemeralSequential ? ZNodeKind.Ephemeral
            : ZNodeKind.Persistent;
        // Locks are ephemeral nodes. The recipes of clients try again after this error.
        if (kind == ZNodeKind.Ephemeral && RefusedInGrace is { } refused)
        {
            refused.Add(now.Session);
            throw new RequestException(ErrorCode.ConnectionLoss);
        }
        var node = new ZNode(path, kind, kind == ZNodeKind.Ttl ? request.Ttl : kind == ZNodeKind.Ephemeral ? now.Session : 0, now.Zxid, now.Time)
        {
            Data = request.Data,
            Acl = acl,
            Mzxid = now.Zxid,
            Mtime = now.Time,
            Pzxid = now.Zxid,
            ModifiedMs = now.LogMs,
        };
        tree.Put(parent with { Creates = unchecked(parent.Creates + 1), Pzxid = now.Zxid });
        tree.Put(node);
        Quotas.Count(tree, path, node.Data?.Length ?? 0, 1);
        events.Add(new TreeEvent(TreeEventType.Created, path, acl));
        events.Add(new TreeEvent(TreeEventType.ChildrenChanged, parent.Path, parent.Acl));

        result.Write(path);
        if (type == RequestType.Create && kind is not (ZNodeKind.Container or ZNodeKind.Ttl))
            return RequestType.Create;
        if (type != RequestType.Create || isPart)
            tree.StatOf(node).Write(result);
        return RequestType.Create2;
    }

    private void Delete(PathAndVersion request)
    {
        if (!PathRules.HasParent(request.Path) || Fixed.Contains(request.Path!))
            throw new RequestException(ErrorCode.BadArguments);
        var parent = FindOrRefuse(PathRules.ParentOf(request.Path!));
        AccessRules.Check(parent.Acl, Permissions.Delete, now.Credentials);
        var node = FindOrRefuse(request.Path!);
        CheckVersion(request.Version, node.Version);
        if (tree.ChildCountOf(node.Path) > 0)
            throw new RequestException(ErrorCode.NotEmpty);
        Delete(node);
    }

    private void Delete(ZNode node)
    {
        tree.Remove(node);
        var parent = tree.Find(PathRules.ParentOf(node.Path))!;
        tree.Put(parent with { Pzxid = now.Zxid });
        Quotas.Count(tree, node.Path, -(node.Data?.Length ?? 0), -1);
        events.Add(new TreeEvent(TreeEventType.Deleted, node.Path, node.Acl));
        events.Add(new TreeEvent(TreeEventType.ChildrenChanged, parent.Path, parent.Acl));
    }

    private ZNode SetData(SetDataRequest request)
    {
        var node = FindValid(request.Path);
        AccessRules.Check(node.Acl, Permissions.Write, now.Credentials);
        CheckQuota(node.Path, (request.Data?.Length ?? 0) - (node.Data?.Length ?? 0), 0);
        CheckVersion(request.Version, node.Version);
        return Change(node, request.Data);
    }

    private ZNode Change(ZNode node, byte[]? data)
    {
        var changed = node with
        {
            Data = data,
            Version = unchecked(node.Version + 1),
            Mzxid = now.Zxid,
            Mtime = now.Time,
            ModifiedMs = now.LogMs,
        };
        tree.Put(changed);
        Quotas.Count(tree, node.Path, (data?.Length ?? 0) - (node.Data?.Length ?? 0), 0);
        events.Add(new TreeEvent(TreeEventType.DataChanged, node.Path, node.Acl));
        return changed;
    }

    private ZNode SetAcl(SetAclRequest request)
    {
        if (!PathRules.IsValid(request.Path))
            throw new RequestException(ErrorCode.BadArguments);
        var acl = AccessRules.Complete(request.Acl, now.Credentials, now.Options);
        var node = FindOrRefuse(request.Path!);
        AccessRules.Check(node.Acl, Permissions.Admin, now.Credentials);
        CheckVersion(request.Version, node.Aversion);
        var changed = node with { Acl = acl, Aversion = unchecked(node.Aversion + 1) };
        tree.Put(changed);
        return changed;
    }

    private ZNode Check(PathAndVersion request)
    {
        var node = FindValid(request.Path);
        AccessRules.Check(node.Acl, Permissions.Read, now.Credentials);
        CheckVersion(request.Version, node.Version);
        return node;
    }

    // Members join and leave with the commands of the Paxos cluster. A reconfig only changes which observers are listed.
    private ZNode Reconfigure(ReconfigRequest request)
    {
        if (!now.Options.HasFlag(RequestOptions.AllowReconfig))
            throw new RequestException(ErrorCode.ReconfigDisabled);
        if (Ensemble.Members!.Length < 2)
            throw new RequestException(ErrorCode.Unimplemented);
        if (request.ConfigId != -1 && request.ConfigId != Ensemble.Version)
            throw new RequestException(ErrorCode.BadVersion);
        var observers = ServerLine.Change(Ensemble, request);
        AccessRules.Check(tree.Find(PathRules.Config)!.Acl, Permissions.Write, now.Credentials);
        return SetEnsemble(new EnsembleState(now.Zxid, Ensemble.Members, observers));
    }

    // A server that stands alone has an empty configuration.
    private ZNode SetEnsemble(EnsembleState next)
    {
        Ensemble = next;
        var text = next.Members!.Length < 2 ? "" : $"{string.Join('\n', next.Members.Concat(next.Observers!))}\nversion={next.Version:x}";
        return Change(tree.Find(PathRules.Config)!, Encoding.UTF8.GetBytes(text));
    }

    private ZNode FindValid(string? path) => PathRules.IsValid(path) ? FindOrRefuse(path!) : throw new RequestException(ErrorCode.BadArguments);

    private ZNode FindOrRefuse(string path) => tree.Find(path) ?? throw new RequestException(ErrorCode.NoNode);

    private void CheckQuota(string path, int bytes, int count)
    {
        if (now.Options.HasFlag(RequestOptions.EnforceQuota))
            Quotas.Check(tree, path, bytes, count);
    }

    private static void CheckVersion(int expected, int version)
    {
        if (expected != -1 && expected != version)
            throw new RequestException(ErrorCode.BadVersion);
    }
}
