namespace Paxos.Remoting.Sockets;

/// <summary>
/// The incoming connections that have begun the TLS handshake or a first message, but have not finished it. Each has a thread, so there is a
/// limit. Beyond it, the oldest one is closed and not the new one. So a flood of them cannot lock anyone out who is quick.
/// </summary>
internal sealed class Newcomers(int max, Func<Connection, bool> isNode, PortCounts.Refusals refusals, Action<string> warn)
{
    private readonly List<Connection> waiting = [];
    private readonly LogThrottle warnings = new(LogThrottle.Minute, warn);

    public void Add(Connection connection)
    {
        Connection oldest;
        lock (waiting)
        {
            waiting.Add(connection);
            if (waiting.Count <= max)
                return;
            // The connections of other nodes stay if there are others.
            var at = Math.Max(0, waiting.FindIndex(other => !isNode(other)));
            oldest = waiting[at];
            waiting.RemoveAt(at);
            refusals.Add();
            warnings.Warn(
                $"More than {max} connections have begun a TLS handshake or a first message, and have not finished it. The oldest one is "
                + $"closed. It came from {oldest.RemoteAddress.Host} (paxos.limits.nodes.max-handshakes).",
                key: "max-handshakes");
        }
        oldest.Close();
    }

    /// <summary>The connection has proved to belong here, or has ended.</summary>
    public void Remove(Connection connection)
    {
        lock (waiting)
            waiting.Remove(connection);
    }
}
