using Akka.Dispatch;
using Paxos.Actors.Limits;
using Paxos.Actors.Wire;
using Paxos.Remoting.Dispatch;
using Paxos.Remoting.Wire;

namespace Paxos.Actors.Transport;

/// <summary>
/// Sends the small messages that a thread's actors have for one node in one frame, when that thread has run all of them. So many groups
/// share the cost of Akka.Remote, and the answer to a client leaves before the messages that nobody waits for.
/// </summary>
/// <remarks>Invariant: the messages leave in the order of <see cref="Send"/>. Any thread may use this class.</remarks>
internal sealed class Bundler(Action<NodeEnvelope> send) : IRunnable
{
    /// <summary>A bundle is sent when it reaches this size. Larger messages go alone.</summary>
    public const int FlushBytes = Attachments.MinBytes;

    private readonly Lock gate = new();
    private NodeEnvelope? first;
    private List<NodeEnvelope>? more;
    private int waitingBytes;

    public SendQueue Queue { get; } = new();

    public void Send(NodeEnvelope envelope, int bytes)
    {
        // A heartbeat goes alone, so that a node that cannot read the other messages still hears it, and can report the conflict.
        var mayWait = bytes < FlushBytes && envelope.Message is not Heartbeat;
        lock (gate)
        {
            if (!mayWait || first?.To != envelope.To)
                Flush();
            if (first is null)
                first = envelope;
            else
                (more ??= []).Add(envelope);
            waitingBytes += bytes;
            if (!mayWait || waitingBytes >= FlushBytes || SameThreadQueue.Current?.TryAddLate(this) != true)
                Flush();
        }
    }

    public void Run()
    {
        lock (gate)
            Flush();
    }

    void IThreadPoolWorkItem.Execute() => Run();

    private void Flush()
    {
        if (first is null)
            return;
        var bundle = first with { More = more, Position = Queue.Add(waitingBytes) };
        (first, more, waitingBytes) = (null, null, 0);
        send(bundle);
    }
}
