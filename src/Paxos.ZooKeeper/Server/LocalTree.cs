using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// The copy of the tree on this node, and the connections that it serves. Whoever holds the gate may use all of it. The log applies
/// its commands under the same lock, so replies and events leave in the order of the changes.
/// </summary>
internal sealed class LocalTree : TreeObserver
{
    // Of each session that has a connection to this server.
    private readonly Dictionary<long, Connection> connections = [];

    public Watches Watches { get; } = new();

    public IReadOnlyDictionary<long, Connection> Connections => connections;

    /// <summary>
    /// When the client of a session was last heard, by the clock of the server, if the log does not know it yet. The connection
    /// may have ended since then.
    /// </summary>
    public Dictionary<long, long> Contacts { get; } = [];

    public long Zxid => Tree?.Zxid ?? 0;

    public void Add(Connection connection)
    {
        if (connections.TryGetValue(connection.Session, out var before))
            before.Close();
        connections[connection.Session] = connection;
    }

    public void Remove(Connection connection)
    {
        Watches.RemoveAll(connection);
        if (connections.TryGetValue(connection.Session, out var current) && current == connection)
            connections.Remove(connection.Session);
    }

    public override Connection? Find(RequestBatch batch) =>
        connections.TryGetValue(batch.Session, out var connection) && connection.Attachment == batch.Attachment && connection.Awaits(batch.Number) ? connection : null;

    public override void OnChanged(List<TreeEvent> events)
    {
        foreach (var change in events)
            Watches.Publish(change);
        events.Clear();
    }

    public override void OnMoved(long session, int attachment)
    {
        if (connections.TryGetValue(session, out var connection) && connection.Attachment < attachment)
            connection.Close();
    }

    public override void Close(long session)
    {
        if (connections.TryGetValue(session, out var connection))
            connection.Close();
    }

    public override void CloseAll()
    {
        foreach (var connection in connections.Values.ToList())
            connection.Close();
    }
}
