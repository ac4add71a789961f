using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>The configuration of a group, and the nodes that this node hears.</summary>
internal sealed class GroupView(NodeId self, Configuration configuration)
{
    public NodeId Self => self;

    /// <summary>The configuration of the next slot.</summary>
    public Configuration Configuration { get; private set; } = configuration;

    /// <summary>The slot of the configuration's entry, or 0 for the one that the node began with.</summary>
    public ulong ConfigurationSlot { get; private set; }

    public Connectivity Connectivity { get; set; } = Connectivity.Nobody;

    public bool HearsQuorum => HearsQuorumOf(Configuration);

    public bool HearsQuorumOf(Configuration other) => other.IsQuorumHeard(self, Connectivity.Hears);

    /// <summary>Returns the <see cref="RoundTrip.Ms"/> within which a quorum of the voters answers this node.</summary>
    public ulong QuorumRoundTripMs()
    {
        if (Connectivity.Distant.IsEmpty)
            return 0;
        var trips = Configuration.Voters.Where(voter => Hears(voter.Id)).Select(voter => Connectivity.RoundTripMs(voter.Id));
        return Quorum.Phase2RoundTripMs(Configuration, trips);
    }

    public bool Hears(NodeId node) => node == self || Connectivity.Hears(node);

    /// <summary>
    /// Returns true if this process of the node runs and hears a quorum, so that it may lead. The reports of the nodes that this node hears
    /// are enough, because any two nodes that hear a quorum hear a common node.
    /// </summary>
    public bool MayLead(NodeId node, ulong boot)
    {
        if (Connectivity.Heard.TryGetValue(node, out var own))
            return own.Boot == boot && Configuration.IsQuorumHeard(node, other => own.Hears.AsSpan().Contains(other));
        foreach (var (_, pong) in Connectivity.Heard)
        {
            foreach (var reported in pong.Reports.AsSpan())
            {
                if (reported.Node == node && reported.Boot == boot
                    && Configuration.IsQuorumHeard(node, other => reported.Hears.AsSpan().Contains(other)))
                {
                    return true;
                }
            }
        }
        return false;
    }

    /// <summary>Returns the process of the node, as far as this node has heard of it, or 0.</summary>
    public ulong BootOf(NodeId node)
    {
        if (Connectivity.Heard.TryGetValue(node, out var own))
            return own.Boot;
        foreach (var (_, pong) in Connectivity.Heard)
        {
            foreach (var reported in pong.Reports.AsSpan())
            {
                if (reported.Node == node)
                    return reported.Boot;
            }
        }
        return 0;
    }

    public void Adopt(Configuration next, ulong slot) => (Configuration, ConfigurationSlot) = (next, slot);

    public void Write(CanonicalWriter writer)
    {
        writer.Bytes(Configuration.Encode().Bytes.Span);
        writer.Number(ConfigurationSlot);
    }

    public void Read(ref CanonicalReader reader) => Adopt(Configuration.Decode(new Value(reader.Bytes().ToArray())), reader.Number());
}
