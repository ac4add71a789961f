using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>The port that an actor system announces. A spec decides when each connection reaches the system, and when it ends.</summary>
internal sealed class Front : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Line> lines = [];
    private readonly TaskCompletionSource<int> opened = new();

    public Front()
    {
        listener.Start();
        _ = AcceptAllAsync();
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    /// <summary>All connections so far, in the order of their arrival.</summary>
    public IReadOnlyList<Line> Lines => [.. lines];

    /// <summary>Passes all waiting and later connections to a port.</summary>
    public void Open(int port) => opened.SetResult(port);

    public void Dispose()
    {
        listener.Dispose();
        foreach (var line in lines)
            line.Cut();
    }

    private async Task AcceptAllAsync()
    {
        while (true)
            lines.Enqueue(new Line(await listener.AcceptTcpClientAsync(), opened.Task));
    }

    /// <summary>One connection, which waits until it is passed to a port.</summary>
    internal sealed class Line
    {
        private readonly TcpClient caller;
        private readonly TaskCompletionSource<int> passed = new();
        private readonly Task relaying;
        private long bytes;

        public Line(TcpClient caller, Task<int> opened)
        {
            this.caller = caller;
            relaying = RelayAsync(Task.WhenAny(passed.Task, opened).Unwrap());
        }

        /// <summary>The bytes that have passed, in both directions.</summary>
        public long Bytes => Interlocked.Read(ref bytes);

        public bool HasEnded => relaying.IsCompleted;

        public void Pass(int port) => passed.SetResult(port);

        public void Cut() => caller.Dispose();

        private async Task RelayAsync(Task<int> port)
        {
            using var from = caller;
            using var to = new TcpClient { NoDelay = true };
            from.NoDelay = true;
            await to.ConnectAsync(IPAddress.Loopback, await port);
            await Task.WhenAny(CopyAsync(from, to), CopyAsync(to, from));
        }

        private async Task CopyAsync(TcpClient from, TcpClient to)
        {
            var buffer = new byte[16 * 1024];
            while (await from.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                await to.GetStream().WriteAsync(buffer.AsMemory(0, count));
                Interlocked.Add(ref bytes, count);
            }
        }
    }
}
