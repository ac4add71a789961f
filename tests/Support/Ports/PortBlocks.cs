using System.Net;
using System.Net.Sockets;

namespace Paxos.Ports;

/// <summary>
/// Hands out TCP ports from blocks that no other instance uses, in any process. A port is free until its node listens, and again while the
/// node restarts, so a probe alone would give it to a second test process.
/// </summary>
/// <param name="first">The first port of the first block.</param>
/// <param name="start">The block that is tried first.</param>
public sealed class PortBlocks(int first, int blocks, int start) : IDisposable
{
    /// <summary>The number of ports in a block. The first one is its lock, and is not handed out.</summary>
    public const int Size = 50;

    private readonly Lock gate = new();

    // A UDP socket on the first port of each block. The system releases it when the process ends, also after a crash.
    private readonly List<Socket> locks = [];
    private readonly Queue<int> unused = [];
    private int tried;

    /// <summary>Returns a port on which nothing listens. No port is returned twice.</summary>
    public int Next()
    {
        lock (gate)
        {
            while (true)
            {
                if (!unused.TryDequeue(out var port))
                    Reserve();
                else if (IsFree(port))
                    return port;
            }
        }
    }

    public void Dispose() => locks.ForEach(socket => socket.Dispose());

    private void Reserve()
    {
        while (tried < blocks)
        {
            var block = first + ((start + tried++) % blocks * Size);
            if (TryBind(block, SocketType.Dgram, ProtocolType.Udp) is not { } socket)
                continue;
            locks.Add(socket);
            foreach (var port in Enumerable.Range(block + 1, Size - 1))
                unused.Enqueue(port);
            return;
        }
        throw new InvalidOperationException(
            $"All ports from {first} to {first + (blocks * Size) - 1} are used, or reserved by other tests.");
    }

    // The probe does not listen. A child process that another thread is starting would hold a copy of it, and keep the port in use.
    private static bool IsFree(int port)
    {
        using var socket = TryBind(port, SocketType.Stream, ProtocolType.Tcp);
        return socket is not null;
    }

    private static Socket? TryBind(int port, SocketType type, ProtocolType protocol)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
