using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Akka.Dispatch;
using Paxos.Remoting.Dispatch;

namespace Paxos.ZooKeeper.Server;

internal sealed class SocketLink(ClientStream client, FrameReader reader) : IClientLink
{
    private readonly ConcurrentQueue<Func<Task>> shortWork = [];
    private readonly Lock running = new();

    public IPEndPoint Address { get; } = client.Address;

    public string? Subject => client.Subject;

    public bool UsesTls => client.Stream is SslStream;

    public Task<bool> ReadAllAsync(List<ClientRequest> requests) => reader.ReadAllAsync(requests);

    public Task SendAsync(ReadOnlyMemory<byte> frames) => client.Stream.WriteAsync(frames).AsTask();

    public void Start(Func<Task> work) => Task.Run(work);

    public void StartShort(Func<Task> work)
    {
        shortWork.Enqueue(work);
        // Encryption must not delay the log.
        if (UsesTls)
            _ = Task.Run(RunNext);
        else
            SameThreadQueue.Add(new ActionRunnable(RunNext));
    }

    public void Close() => client.Close();

    // The work keeps its order on any thread. Otherwise the end of a connection could overtake its last replies.
    private void RunNext()
    {
        lock (running)
        {
            if (shortWork.TryDequeue(out var work))
                _ = work();
        }
    }
}
