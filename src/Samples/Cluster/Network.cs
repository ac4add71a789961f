using System.Net;
using System.Net.Sockets;

namespace Paxos.Samples.Cluster;

/// <summary>
/// The network between the nodes, which can be split. All their connections go through it. While it is split, bytes and new connections
/// between the two sides wait, as they do if a cable is unplugged.
/// </summary>
internal sealed class Network : IDisposable
{
    private readonly Ports ports;
    private readonly List<TcpListener> listeners = [];
    private volatile TaskCompletionSource healed = new();
    private volatile string side = "";

    /// <exception cref="SocketException">A port is in use.</exception>
    public Network(Ports ports)
    {
        this.ports = ports;
        try
        {
            foreach (var node in Ports.Nodes)
            {
                var listener = new TcpListener(IPAddress.Loopback, ports.Public(node));
                listeners.Add(listener);
                listener.Start();
                _ = AcceptAsync(listener, node);
            }
        }
        catch (SocketException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Separates these nodes from the others.</summary>
    public void Split(string nodes)
    {
        healed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        side = nodes;
    }

    public void Heal()
    {
        side = "";
        healed.TrySetResult();
    }

    public void Dispose() => listeners.ForEach(listener => listener.Dispose());

    private async Task AcceptAsync(TcpListener listener, char to)
    {
        while (true)
        {
            try
            {
                _ = ConnectAsync(await listener.AcceptTcpClientAsync(), to);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ConnectAsync(TcpClient caller, char to)
    {
        using var called = new TcpClient();
        using (caller)
        {
            try
            {
                var hello = new byte[1024];
                var count = await caller.GetStream().ReadAsync(hello);
                if (count == 0)
                    return;
                var from = ports.NodeAt(PortIn(hello));
                await CrossAsync(from, to);
                await called.ConnectAsync(IPAddress.Loopback, ports.Own(to));
                caller.NoDelay = called.NoDelay = true;
                await called.GetStream().WriteAsync(hello.AsMemory(0, count));
                await await Task.WhenAny(ForwardAsync(caller, called, from, to), ForwardAsync(called, caller, to, from));
            }
            catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or InvalidOperationException)
            {
                // One of the nodes has closed the connection, or has ended.
            }
        }
    }

    private async Task ForwardAsync(TcpClient source, TcpClient target, char from, char to)
    {
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var count = 0;
            try
            {
                count = await source.GetStream().ReadAsync(buffer);
            }
            catch (IOException)
            {
                // The connection has broken. The other side notices it when the network is whole.
            }
            await CrossAsync(from, to);
            if (count == 0)
                return;
            await target.GetStream().WriteAsync(buffer.AsMemory(0, count));
        }
    }

    // Waits while the two nodes are on different sides.
    private async Task CrossAsync(char from, char to)
    {
        while (healed.Task is var end && side is { Length: > 0 } nodes && nodes.Contains(from) != nodes.Contains(to))
            await end;
    }

    // The first message on a connection of Akka.Remote contains the address of the caller: the host, the byte 0x18, and the port.
    private static int PortIn(ReadOnlySpan<byte> hello)
    {
        var host = "127.0.0.1\u0018"u8;
        var at = hello.IndexOf(host) + host.Length;
        var port = 0;
        for (var shift = 0; ; shift += 7)
        {
            port |= (hello[at] & 0x7F) << shift;
            if (hello[at++] < 0x80)
                return port;
        }
    }
}
