using System.Collections.Immutable;

namespace Paxos.Protocol.Membership;

/// <summary>Measures the distance to each peer by the heartbeats of the <see cref="FailureDetector"/>. Only speed depends on it.</summary>
internal sealed class RoundTrips
{
    // Longer than the longest wait for an answer.
    private const int RoundsKept = 32;

    private readonly (ulong Round, ulong SentMs)[] rounds = new (ulong, ulong)[RoundsKept];
    private readonly Dictionary<NodeId, RoundTrip> peers = [];

    /// <summary>The <see cref="RoundTrip.Ms"/> of the distant peers.</summary>
    public ImmutableDictionary<NodeId, ulong> Distant { get; private set; } = ImmutableDictionary<NodeId, ulong>.Empty;

    public void OnPing(Ping ping, ulong nowMs) => rounds[ping.Round % RoundsKept] = (ping.Round, nowMs);

    /// <summary>Returns true if <see cref="Distant"/> has changed.</summary>
    public bool OnPong(NodeId from, Pong pong, ulong nowMs)
    {
        var (round, sentMs) = rounds[pong.Round % RoundsKept];
        if (round != pong.Round)
            return false;
        if (!peers.TryGetValue(from, out var trip))
            peers.Add(from, trip = new RoundTrip());
        trip.Add(nowMs - sentMs);
        if (trip.Ms == Distant.GetValueOrDefault(from))
            return false;
        Distant = trip.Ms == 0 ? Distant.Remove(from) : Distant.SetItem(from, trip.Ms);
        return true;
    }
}

/// <summary>The round trip of one link. It is the fastest of the recent answers, because a busy peer must not count as distant.</summary>
internal sealed class RoundTrip
{
    /// <summary>Below this, a wait for the previous message costs less than the larger batches save.</summary>
    public const ulong DistantMs = 4;

    // A peer that has ever been near must be this far, because a machine without idle cores delays every answer a little.
    private const ulong MovedAwayMs = 20;

    private const int Samples = 16;

    // All 0 at first, so that the slow first answers of a new process do not count.
    private readonly ulong[] recent = new ulong[Samples];
    private int next;
    private bool wasNear;

    /// <summary>In milliseconds. 0: the peer is near. It ignores small changes, because all groups are told of each one.</summary>
    public ulong Ms { get; private set; }

    public void Add(ulong tookMs)
    {
        recent[next] = tookMs;
        next = (next + 1) % Samples;
        wasNear |= tookMs < DistantMs;
        var fastest = recent.Min();
        if (Ms == 0 || fastest > Ms + (Ms / 4) || fastest < Ms - (Ms / 4))
            Ms = fastest < (wasNear ? MovedAwayMs : DistantMs) ? 0 : fastest;
    }
}
