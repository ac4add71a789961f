using Paxos.Actors.Platforms;

namespace Paxos.ZooKeeper.Server;

/// <summary>Counts the requests of one connection or of the whole server, for the monitoring commands.</summary>
internal sealed class RequestCounts
{
    private long replies;
    private long totalMs;

    public long Received { get; private set; }

    public long Sent { get; private set; }

    public long MinMs { get; private set; }

    public long MaxMs { get; private set; }

    public decimal AverageMs => Math.Round((decimal)totalMs / Math.Max(1, replies), 4) + 0.0m;

    /// <summary>The last request that was answered, and when.</summary>
    public (ClientRequest Request, long Zxid, long AtMs) Last { get; private set; }

    public void OnReceived() => Received++;

    public void OnReplied(in ClientRequest request, long zxid)
    {
        var now = Platform.Real.NowMs;
        var latency = now - request.ArrivedAtMs;
        MinMs = replies == 0 ? latency : Math.Min(MinMs, latency);
        MaxMs = Math.Max(MaxMs, latency);
        replies++;
        totalMs += latency;
        Sent++;
        // Without the body, which would stay in memory.
        Last = (request with { Body = [] }, zxid, now);
    }

    public void Reset() => (replies, totalMs, Received, Sent, MinMs, MaxMs) = (0, 0, 0, 0, 0, 0);
}
