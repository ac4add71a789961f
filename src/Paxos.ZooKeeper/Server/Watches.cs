using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

internal readonly record struct Watch(WatchSubject Subject, WatchMode Mode, string Path);

/// <summary>The watches of all connections to this server.</summary>
internal sealed class Watches
{
    // The approximate size of a watch without its path.
    private const int EntryBytes = 256;

    private readonly Dictionary<Watch, HashSet<Connection>> byPath = [];
    private readonly Dictionary<Connection, HashSet<Watch>> byConnection = [];
    private readonly HashSet<Connection> told = [];

    // The length of the longest path that has, or had, a recursive watch.
    private int longestRecursive;

    public int Count => byPath.Values.Sum(connections => connections.Count);

    /// <summary>The watched nodes, without watches for children only, like in the reports of Apache's server.</summary>
    public IEnumerable<(string Path, Connection Connection)> Nodes => byPath
        .Where(watched => watched.Key.Subject == WatchSubject.Node)
        .SelectMany(watched => watched.Value.Select(connection => (watched.Key.Path, connection)))
        .Distinct();

    public int CountOf(Connection connection) => byConnection.TryGetValue(connection, out var watches) ? watches.Count : 0;

    public void Add(Connection connection, Watch watch)
    {
        if (Has(connection, watch))
            return;
        connection.WatchBytes?.Add(SizeOf(watch));
        byPath.AddItem(watch, connection);
        byConnection.AddItem(connection, watch);
        if (watch.Mode == WatchMode.Recursive)
            longestRecursive = Math.Max(longestRecursive, watch.Path.Length);
    }

    public bool Has(Connection connection, Watch watch) => byPath.TryGetValue(watch, out var connections) && connections.Contains(connection);

    /// <summary>Returns false if there is no such watch.</summary>
    public bool Remove(Connection connection, Watch watch)
    {
        if (!Has(connection, watch))
            return false;
        byPath.RemoveItem(watch, connection);
        byConnection.RemoveItem(connection, watch);
        connection.WatchBytes?.Add(-SizeOf(watch));
        return true;
    }

    public void RemoveAll(Connection connection)
    {
        if (!byConnection.Remove(connection, out var watched))
            return;
        foreach (var watch in watched)
            byPath.RemoveItem(watch, connection);
    }

    /// <summary>Tells those who watch. Each connection gets an event only once, even if several of its watches match.</summary>
    public void Publish(in TreeEvent change)
    {
        if (byPath.Count == 0)
            return;
        told.Clear();
        if (change.Type != TreeEventType.ChildrenChanged)
            Tell(WatchSubject.Node, change);
        if (change.Type is TreeEventType.Deleted or TreeEventType.ChildrenChanged)
            Tell(WatchSubject.Children, change);
    }

    private static int SizeOf(Watch watch) => EntryBytes + (watch.Path.Length * sizeof(char));

    private void Tell(WatchSubject subject, in TreeEvent change)
    {
        Tell(new Watch(subject, WatchMode.OneShot, change.Path), change);
        Tell(new Watch(subject, WatchMode.Persistent, change.Path), change);
        if (change.Type == TreeEventType.ChildrenChanged)
            return;
        // A path can have 100,000 parts. To look at each of them would take seconds.
        for (var at = PathRules.Shorten(change.Path, longestRecursive); ; at = PathRules.ParentOf(at))
        {
            Tell(new Watch(subject, WatchMode.Recursive, at), change);
            if (at == PathRules.Root)
                break;
        }
    }

    private void Tell(Watch watch, in TreeEvent change)
    {
        if (!byPath.TryGetValue(watch, out var connections))
            return;
        var isOneShot = watch.Mode == WatchMode.OneShot;
        foreach (var connection in isOneShot ? [.. connections] : connections)
        {
            if (isOneShot)
                Remove(connection, watch);
            // A watch is used up even if the client may not read the node.
            if (AccessRules.Allows(change.Acl, Permissions.Read, connection.Credentials) && told.Add(connection))
                connection.Send(change.Type, change.Path);
        }
    }
}
