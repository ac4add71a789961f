using Paxos.Actors.Roles;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Holds requests for an epoch that this node has not opened yet. Otherwise, a short move would cost each proposer its whole backoff.
/// Beyond the limit, the oldest ones are dropped.
/// </summary>
internal sealed class HeldRequests(long maxBytes)
{
    private readonly Queue<Delivery> held = new();
    private long bytes;

    public void Add(Delivery request)
    {
        held.Enqueue(request);
        bytes += BytesOf(request);
        while (bytes > maxBytes)
            bytes -= BytesOf(held.Dequeue());
    }

    public List<Delivery> TakeAll()
    {
        List<Delivery> all = [.. held];
        held.Clear();
        bytes = 0;
        return all;
    }

    private static int BytesOf(Delivery request) => new ChosenRow(request.Name, (request.Message as Accept)?.Value ?? default).Bytes;
}
