using System.Net;
using System.Net.Security;
using Akka.Dispatch;
using Paxos.Remoting;

namespace Paxos.ZooKeeper.Server;

internal sealed class SocketLink(ClientStream client, FrameReader reader) : IClientLink
{
    public IPEndPoint Address { get; } = client.Address;

    public string? Subject => client.Subject;

    public bool UsesTls => client.Stream is SslStream;

    public Task<bool> ReadAllAsync(List<ClientRequest> requests) => reader.ReadAllAsync(requests);

    public Task SendAsync(ReadOnlyMemory<byte> frames) => client.Stream.WriteAsync(frames).AsTask();

    public void Start(Func<Task> work) => Task.Run(work);

    public void StartShort(Func<Task> work)
    {
        // Encryption must not delay the log.
        if (UsesTls)
            Start(work);
        else
            SameThreadQueue.Add(new ActionRunnable(() => work()));
    }

    public void Close() => client.Close();
}
