using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Dispatch;
using Paxos.Remoting;

namespace Paxos.ZooKeeper.Server;

/// <summary>A stream whose reader continues on the thread of an <see cref="EventLoop"/>. It owns its socket.</summary>
internal sealed class EventLoopStream : NetworkStream
{
    // A client that fills the buffer more often in a row is served by the thread pool, so that the loop can look for other clients.
    private const int MaxFullReads = 4;

    // Holds an item if the socket may have something to read.
    private readonly Channel<bool> readable = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { AllowSynchronousContinuations = true });
    private readonly ActionRunnable wakeReader;
    private readonly long key;
    private volatile bool hasEnded;
    private long fullReads;

    /// <inheritdoc cref="EventLoop.Add" path="/exception"/>
    public EventLoopStream(Socket socket)
        : base(socket, ownsSocket: true)
    {
        wakeReader = new ActionRunnable(() => readable.Writer.TryWrite(true));
        socket.Blocking = false;
        key = EventLoop.Add(socket, OnReadable);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            // epoll reports the end only once, so later reads must not wait for an event.
            if (hasEnded)
                SameThreadQueue.Add(wakeReader);
            await readable.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            var count = Socket.Receive(buffer.Span, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                continue;
            if (error != SocketError.Success)
                throw new SocketException((int)error);
            // epoll reports only new bytes. If the buffer is full, the socket may still have old ones.
            fullReads = count == buffer.Length ? fullReads + 1 : 0;
            if (fullReads > MaxFullReads)
                SameThreadQueue.Start(wakeReader);
            else if (fullReads > 0)
                SameThreadQueue.Add(wakeReader);
            return count;
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (!disposing)
            return;
        EventLoop.Remove(key);
        OnReadable(isEnd: true);
    }

    private void OnReadable(bool isEnd)
    {
        if (isEnd)
            hasEnded = true;
        SameThreadQueue.Add(wakeReader);
    }
}
