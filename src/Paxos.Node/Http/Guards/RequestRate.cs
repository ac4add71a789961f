using System.Net;

namespace Paxos.Node.Http;

/// <summary>Counts the requests of each client in the current second.</summary>
/// <remarks>.NET's <c>PartitionedRateLimiter</c> would wake two threads ten times a second, even without a client.</remarks>
internal sealed class RequestRate(int maxPerSecond, TimeProvider time)
{
    private readonly Lock gate = new();
    private Dictionary<IPAddress, int> counts = [];
    private long secondBegan = time.GetTimestamp();

    /// <summary>Counts a request, unless the client has reached the limit.</summary>
    public bool TryAdd(IPAddress client)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(secondBegan) >= TimeSpan.FromSeconds(1))
                (counts, secondBegan) = ([], time.GetTimestamp());
            var count = counts.GetValueOrDefault(client);
            if (count >= maxPerSecond)
                return false;
            counts[client] = count + 1;
            return true;
        }
    }
}
