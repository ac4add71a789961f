using Akka.Actor;
using Paxos.Remoting;

namespace Paxos.Actors.Clients;

/// <summary>Measures whether the members of a client's own cluster have had the time to answer.</summary>
/// <remarks>
/// Silence proves nothing while the client's own network may be down. So time counts only while members of other clusters keep answering.
/// </remarks>
internal sealed class OwnClusterWait(ClientSettings settings)
{
    // Akka.Remote's default timeout of a connection attempt, and the longest pause of a link.
    private static readonly TimeSpan LongestReconnect = TimeSpan.FromSeconds(15);

    // In the order of each member's first answer.
    private readonly OrderedDictionary<Address, MemberPong> strangers = [];
    private MemberPong? lastOwn;

    // Since this time, other clusters have answered without a break.
    private TimeSpan connectedAt;

    /// <summary>The last pongs of the members of other clusters that still answer.</summary>
    public IReadOnlyCollection<MemberPong> Strangers => strangers.Values;

    public void OnOwn(MemberPong pong)
    {
        lastOwn = pong;
        strangers.Clear();
    }

    public void OnStranger(MemberPong pong)
    {
        foreach (var silent in strangers.Values.Where(other => pong.HeardAt - other.HeardAt > settings.SilentAfter).ToList())
            strangers.Remove(silent.Address);
        if (strangers.Count == 0)
            connectedAt = pong.HeardAt;
        strangers[pong.Address] = pong;
    }

    /// <param name="contacts">All addresses at which the client looks for members.</param>
    public bool IsOver(IEnumerable<Address> contacts, TimeSpan now)
    {
        if (lastOwn is null || now - lastOwn.HeardAt <= settings.SilentAfter)
            return false;
        // If other clusters have taken all addresses, no member is left to wait for.
        if (!contacts.Append(lastOwn.Place).Except(Strangers.SelectMany(pong => (Address[])[pong.Address, pong.Place])).Any())
            return true;
        // TCP doubles its pauses during an outage, so a connection may need as long again as the outage has lasted.
        var outage = connectedAt - lastOwn.HeardAt;
        var reconnect = TimeSpan.FromTicks(Math.Clamp(outage.Ticks, PeerLink.ConnectTimeout.Ticks, LongestReconnect.Ticks));
        return now - connectedAt > reconnect + settings.RetryGate + settings.SilentAfter;
    }
}
