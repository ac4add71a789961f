using System.Collections.Concurrent;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>The lowest value of a size among the voters that this process has heard. Any thread may use it.</summary>
internal sealed class LowestOfVoters(long ownBytes)
{
    private readonly ConcurrentDictionary<Member, long> peers = new();
    private readonly long own = ownBytes;
    private long bytes = ownBytes;

    public long Bytes => Volatile.Read(ref bytes);

    public void Hear(Member peer, long peerBytes) => peers[peer] = peerBytes;

    public void Follow(Configuration configuration, Member self)
    {
        var sizes = configuration.Voters.Select(voter => voter == self ? own : peers.GetValueOrDefault(voter)).Where(size => size > 0);
        Volatile.Write(ref bytes, sizes.DefaultIfEmpty(own).Min());
    }
}
