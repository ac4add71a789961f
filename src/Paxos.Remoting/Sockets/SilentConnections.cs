using System.Net.Sockets;

namespace Paxos.Remoting.Sockets;

/// <summary>The incoming connections that have sent nothing yet. They need no thread. Only one thread may use this class.</summary>
internal sealed class SilentConnections(Socket server, TimeSpan patience) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly List<(Socket Socket, long Deadline)> waiting = [];

    /// <summary>
    /// Waits for up to a second. Returns the connections that have sent something, have ended, or have been silent for too long. They do not
    /// belong to this object any more.
    /// </summary>
    /// <param name="hasNew">True if <see cref="Accept"/> does not block.</param>
    public List<Socket> Next(out bool hasNew)
    {
        List<Socket> ready = [server, .. waiting.Select(each => each.Socket)];
        Socket.Select(ready, checkWrite: null, checkError: null, MaxWait);
        hasNew = ready.Remove(server);
        var now = Environment.TickCount64;
        ready.AddRange([.. waiting.Where(each => now >= each.Deadline && !ready.Contains(each.Socket)).Select(each => each.Socket)]);
        if (ready.Count > 0)
            waiting.RemoveAll(each => ready.Contains(each.Socket));
        return ready;
    }

    /// <param name="admits">Returns false if the connection must be closed.</param>
    public void Accept(Func<Socket, bool> admits)
    {
        var socket = server.Accept();
        if (admits(socket))
            waiting.Add((socket, Environment.TickCount64 + (long)patience.TotalMilliseconds));
        else
            socket.Dispose();
    }

    public void Dispose() => waiting.ForEach(each => each.Socket.Dispose());
}
