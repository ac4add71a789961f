using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Paxos.Remoting;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// A thread that waits for many sockets with Linux's epoll, and serves their requests itself. .NET would wake a thread of its pool for each
/// packet, which costs more than a request does.
/// </summary>
internal sealed class EventLoop
{
    private const int MaxEvents = 256;
    private const int ProcessorsPerLoop = 4;

    // From sys/epoll.h and errno.h: EPOLL_CLOEXEC, EPOLL_CTL_ADD, EPOLLIN, EPOLLRDHUP, EPOLLET and EINTR.
    private const int CloseOnExec = 0x80000;
    private const int AddSocket = 1;
    private const int Readable = 1;
    private const int PeerHasClosed = 0x2000;
    private const int EdgeTriggered = 1 << 31;
    private const int Interrupted = 4;

    // struct epoll_event has 32 bits of flags and a key of 64 bits. Only x64 has no padding between them.
    private static readonly int KeyOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = KeyOffset + sizeof(long);

    // The loops last as long as the process, like those of .NET.
    private static readonly EventLoop?[] Loops = new EventLoop?[Math.Max(1, Environment.ProcessorCount / ProcessorsPerLoop)];
    private static readonly ConcurrentDictionary<long, Action<bool>> Readers = [];
    private static long LastKey;

    private readonly int epoll = Check(EpollCreate(CloseOnExec));

    private EventLoop() => StartThread();

    public static bool IsSupported => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Watches the socket until it is closed. Returns the key for <see cref="Remove"/>.</summary>
    /// <param name="onReadable">Called when bytes arrive (false) or the connection ends (true). It must not block.</param>
    /// <exception cref="IOException">The system has no resources for another socket.</exception>
    public static long Add(Socket socket, Action<bool> onReadable)
    {
        lock (Loops)
        {
            var key = ++LastKey;
            var loop = Loops[key % Loops.Length] ??= new EventLoop();
            var registration = new byte[EventBytes];
            MemoryMarshal.Write(registration, Readable | PeerHasClosed | EdgeTriggered);
            MemoryMarshal.Write(registration.AsSpan(KeyOffset), key);
            // The first event can come before EpollControl returns.
            Readers[key] = onReadable;
            try
            {
                Check(EpollControl(loop.epoll, AddSocket, socket.SafeHandle, registration));
                return key;
            }
            catch
            {
                Remove(key);
                throw;
            }
        }
    }

    public static void Remove(long key) => Readers.TryRemove(key, out _);

    private void StartThread() => new Thread(Run) { IsBackground = true, Name = "paxos-zookeeper" }.UnsafeStart();

    private void Run()
    {
        // If a turn blocks this thread, another thread continues the loop. Clients must not wait while the journal syncs.
        var queue = new SameThreadQueue(onBroken: StartThread, mayBlock: false);
        var events = new byte[MaxEvents * EventBytes];
        var count = 0;
        var notifyAll = NotifyAll;
        do
        {
            count = EpollWait(epoll, events, MaxEvents, Timeout.Infinite);
            if (Marshal.GetLastPInvokeError() != Interrupted)
                Check(count);
        }
        while (queue.Run(notifyAll));

        void NotifyAll()
        {
            for (var at = 0; at < count * EventBytes; at += EventBytes)
            {
                // Any other flag means a hang-up or an error.
                if (Readers.TryGetValue(BitConverter.ToInt64(events, at + KeyOffset), out var onReadable))
                    onReadable(BitConverter.ToInt32(events, at) != Readable);
            }
        }
    }

    private static int Check(int result) =>
        result >= 0 ? result : throw new IOException($"epoll failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [DllImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static extern int EpollCreate(int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static extern int EpollControl(int epoll, int operation, SafeHandle socket, byte[] registration);

    [DllImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static extern int EpollWait(int epoll, [Out] byte[] events, int maxEvents, int timeoutMs);
}
