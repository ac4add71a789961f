using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>Serves the requests that this node can answer alone: reads, watches and pings.</summary>
internal sealed class ReadProcessor(Connection connection, LocalTree local)
{
    // A small multiRead can ask for a large node thousands of times.
    private const int MaxReplyBytes = 64 * 1024 * 1024;

    private readonly RecordWriter result = new();

    private ReplicatedTree Tree => local.Tree!;

    private ZNodeTree Nodes => Tree.Tree;

    public void Serve(ClientRequest request)
    {
        result.Clear();
        var error = ErrorCode.Ok;
        try
        {
            var reader = new RecordReader(request.Body);
            Serve(request.Type, ref reader);
        }
        catch (RequestException e)
        {
            error = e.Error;
        }
        catch (FormatException)
        {
            error = ErrorCode.MarshallingError;
        }
        connection.Reply(request, local.Zxid, error, result.Written.Span);
        // Clients ignore this reply, and would wait for events that never come. They report a lost connection, and try another server.
        if (error == ErrorCode.Throttled && request.Type is RequestType.SetWatches or RequestType.SetWatches2)
            connection.CloseAfterReplies();
        // Otherwise an idle connection would keep its largest reply.
        result.Clear();
    }

    private void Serve(RequestType type, ref RecordReader reader)
    {
        switch (type)
        {
            case RequestType.Ping:
                break;
            case RequestType.Sync:
                // The connection has waited until this node has everything.
                PathRequest.Read(ref reader).Write(result);
                break;
            case RequestType.Exists:
                Exists(PathAndWatch.Read(ref reader));
                break;
            case RequestType.GetData:
                GetData(PathAndWatch.Read(ref reader));
                break;
            case RequestType.GetChildren or RequestType.GetChildren2:
                GetChildren(PathAndWatch.Read(ref reader), withStat: type == RequestType.GetChildren2);
                break;
            case RequestType.GetAcl:
                GetAcl(PathRequest.Read(ref reader));
                break;
            case RequestType.GetAllChildrenNumber:
                // Without the node itself.
                new IntResponse(Nodes.TotalOf(Readable(PathRequest.Read(ref reader).Path).Path).Nodes - 1).Write(result);
                break;
            case RequestType.GetEphemerals:
                var prefix = PathRequest.Read(ref reader).Path ?? "";
                new Names([.. Nodes.EphemeralsOf(connection.Session).Where(path => path.StartsWith(prefix, StringComparison.Ordinal))]).Write(result);
                break;
            case RequestType.WhoAmI:
                new WhoAmIResponse([.. connection.Credentials.Select(credential => new ClientInfo(credential.Scheme, UserOf(credential)))]).Write(result);
                break;
            case RequestType.MultiRead:
                ReadAll(ref reader);
                break;
            case RequestType.SetWatches:
                var set = SetWatchesRequest.Read(ref reader);
                SetWatches(new SetWatches2Request(set.RelativeZxid, set.Data, set.Exist, set.Child, null, null));
                break;
            case RequestType.SetWatches2:
                SetWatches(SetWatches2Request.Read(ref reader));
                break;
            case RequestType.AddWatch:
                AddWatch(PathAndVersion.Read(ref reader));
                break;
            case RequestType.CheckWatches:
                if (WatchesOf(PathAndVersion.Read(ref reader)).Count == 0)
                    throw new RequestException(ErrorCode.NoWatcher);
                break;
            case RequestType.RemoveWatches:
                var found = WatchesOf(PathAndVersion.Read(ref reader));
                if (found.Count == 0)
                    throw new RequestException(ErrorCode.NoWatcher);
                found.ForEach(watch => local.Watches.Remove(connection, watch));
                break;
            default:
                throw new RequestException(ErrorCode.Unimplemented);
        }
    }

    private void Exists(PathAndWatch request)
    {
        if (request.Path?.Contains('\0') == true)
            throw new RequestException(ErrorCode.BadArguments);
        if (connection.ExistsNeedsRead && Nodes.Find(PathOf(request.Path)) is { } node)
            AccessRules.Check(node.Acl, Permissions.Read, connection.Credentials);
        if (request.Watch)
            Watch(WatchSubject.Node, PathOf(request.Path));
        Nodes.StatOf(Find(request.Path)).Write(result);
    }

    private void GetData(PathAndWatch request)
    {
        var node = Readable(request.Path);
        if (request.Watch)
            Watch(WatchSubject.Node, node.Path);
        new DataAndStat(node.Data, Nodes.StatOf(node)).Write(result);
    }

    private void GetChildren(PathAndWatch request, bool withStat)
    {
        var node = Readable(request.Path);
        if (request.Watch)
            Watch(WatchSubject.Children, node.Path);
        new Names([.. Nodes.ChildrenOf(node.Path)]).Write(result);
        if (withStat)
            Nodes.StatOf(node).Write(result);
    }

    private void GetAcl(PathRequest request)
    {
        var node = Find(request.Path);
        AccessRules.Check(node.Acl, Permissions.Read | Permissions.Admin, connection.Credentials);
        // Only those who may change the list see the password digests.
        var acl = AccessRules.Allows(node.Acl, Permissions.Admin, connection.Credentials)
            ? node.Acl
            : [.. node.Acl.Select(entry => entry.Scheme == AccessRules.Digest ? entry with { Id = entry.Id!.Split(':')[0] + ":x" } : entry)];
        new AclAndStat(acl, Nodes.StatOf(node)).Write(result);
    }

    private void ReadAll(ref RecordReader reader)
    {
        var parts = new List<(RequestType Type, string? Path)>();
        for (var header = MultiHeader.Read(ref reader); !header.IsDone; header = MultiHeader.Read(ref reader))
        {
            if ((RequestType)header.Type is not (RequestType.GetData or RequestType.GetChildren))
                throw new RequestException(ErrorCode.MarshallingError);
            parts.Add(((RequestType)header.Type, PathAndWatch.Read(ref reader).Path));
        }
        foreach (var (type, path) in parts)
        {
            try
            {
                Readable(path);
                new MultiHeader((int)type, false, 0).Write(result);
                if (type == RequestType.GetData)
                    GetData(new PathAndWatch(path, false));
                else
                    GetChildren(new PathAndWatch(path, false), withStat: false);
                if (result.Length > Math.Min(MaxReplyBytes, connection.MaxBufferedBytes))
                    throw new FormatException("The reply is too large.");
            }
            catch (RequestException e)
            {
                new MultiHeader(-1, false, (int)e.Error).Write(result);
                result.Write((int)e.Error);
            }
        }
        new MultiHeader(-1, true, -1).Write(result);
    }

    private void AddWatch(PathAndVersion request)
    {
        if (request.Version is not (0 or 1))
            throw new RequestException(ErrorCode.MarshallingError);
        Watch(request.Version == 0 ? WatchMode.Persistent : WatchMode.Recursive, PathOf(request.Path));
        new IntResponse(0).Write(result);
    }

    // The client had these watches on its last connection. It is told what it has missed.
    private void SetWatches(SetWatches2Request request)
    {
        foreach (var path in PathsOf(request.Data))
        {
            if (Nodes.Find(path) is not { } node)
                connection.Send(TreeEventType.Deleted, path);
            else if (node.Mzxid > request.RelativeZxid)
                connection.Send(TreeEventType.DataChanged, path);
            else
                Watch(WatchSubject.Node, path);
        }
        foreach (var path in PathsOf(request.Exist))
        {
            if (Nodes.Find(path) is not null)
                connection.Send(TreeEventType.Created, path);
            else
                Watch(WatchSubject.Node, path);
        }
        foreach (var path in PathsOf(request.Child))
        {
            if (Nodes.Find(path) is not { } node)
                connection.Send(TreeEventType.Deleted, path);
            else if (node.Pzxid > request.RelativeZxid)
                connection.Send(TreeEventType.ChildrenChanged, path);
            else
                Watch(WatchSubject.Children, path);
        }
        foreach (var path in PathsOf(request.Persistent))
            Watch(WatchMode.Persistent, path);
        foreach (var path in PathsOf(request.Recursive))
            Watch(WatchMode.Recursive, path);
    }

    private void Watch(WatchSubject subject, string path) => Add(new Watch(subject, WatchMode.OneShot, path));

    private void Watch(WatchMode mode, string path)
    {
        Add(new Watch(WatchSubject.Node, mode, path));
        Add(new Watch(WatchSubject.Children, mode, path));
    }

    private void Add(Watch watch)
    {
        if (!connection.MayWatch(local.Watches.CountOf(connection)))
            throw new RequestException(ErrorCode.Throttled);
        local.Watches.Add(connection, watch);
    }

    // Returns this connection's watches of the type in the request. The types 4 and 5 are from ZooKeeper 3.9 (ZOOKEEPER-4466).
    private List<Watch> WatchesOf(PathAndVersion request)
    {
        var all = Enum.GetValues<WatchSubject>()
            .SelectMany(subject => Enum.GetValues<WatchMode>().Select(mode => new Watch(subject, mode, PathOf(request.Path))))
            .Where(watch => local.Watches.Has(connection, watch))
            .ToList();
        return request.Version switch
        {
            1 => all.FindAll(watch => watch.Subject == WatchSubject.Children),
            2 => all.FindAll(watch => watch.Subject == WatchSubject.Node),
            3 => all,
            4 => all.FindAll(watch => watch.Mode == WatchMode.Persistent),
            5 => all.FindAll(watch => watch.Mode == WatchMode.Recursive),
            _ => throw new RequestException(ErrorCode.MarshallingError),
        };
    }

    private static string UserOf(Credential credential) => credential.Scheme == AccessRules.Digest ? credential.Id.Split(':')[0] : credential.Id;

    // For reads, the empty path is the root.
    private static string PathOf(string? path) => path is null or "" ? PathRules.Root : path;

    private static IEnumerable<string> PathsOf(string?[]? paths) => (paths ?? []).Select(PathOf);

    private ZNode Find(string? path) => Nodes.Find(PathOf(path)) ?? throw new RequestException(ErrorCode.NoNode);

    private ZNode Readable(string? path)
    {
        var node = Find(path);
        AccessRules.Check(node.Acl, Permissions.Read, connection.Credentials);
        return node;
    }
}
