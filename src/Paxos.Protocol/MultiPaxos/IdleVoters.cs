namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// The voters that have said <see cref="Accepted.CanWait"/>. The leader holds their <see cref="Chosen"/> back, because the next
/// <see cref="Accept"/> says the same. Safety does not depend on it, because any Chosen may be lost.
/// </summary>
internal sealed class IdleVoters
{
    private readonly List<Voter> voters = [];

    /// <summary>Notes that the voter can wait, unless it has sent this vote before its last call.</summary>
    public void OnIdle(NodeId node, ulong slot)
    {
        if (Find(node) is not { } voter)
            voters.Add(voter = new Voter(node));
        voter.CanWait |= slot >= voter.IdleFrom;
    }

    /// <summary>Somebody waits on this node. Returns true if a Chosen was held back, which the leader must send.</summary>
    /// <param name="next">The first slot that is not proposed yet.</param>
    public bool Wake(NodeId node, ulong next)
    {
        if (Find(node) is not { } voter)
            return false;
        var wasHeld = voter.IsHeld;
        (voter.CanWait, voter.IsHeld, voter.IdleFrom) = (false, false, next);
        return wasHeld;
    }

    /// <summary>Returns true if the voter's Chosen is held back.</summary>
    public bool TryHold(NodeId node) => Find(node) is { } voter && (voter.IsHeld = voter.CanWait);

    /// <summary>All voters have got a message with the last chosen slot.</summary>
    public void OnTold()
    {
        foreach (var voter in voters)
            voter.IsHeld = false;
    }

    /// <summary>Returns a voter whose Chosen is held back, or null. That voter must say again that it can wait.</summary>
    public NodeId? Release()
    {
        if (voters.Find(static voter => voter.IsHeld) is not { } held)
            return null;
        (held.CanWait, held.IsHeld) = (false, false);
        return held.Node;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)voters.Count);
        foreach (var voter in voters.OrderBy(voter => voter.Node))
        {
            writer.Node(voter.Node);
            writer.Flag(voter.CanWait);
            writer.Flag(voter.IsHeld);
            writer.Number(voter.IdleFrom);
        }
    }

    public void Read(ref CanonicalReader reader)
    {
        for (var count = reader.Number(); count > 0; count--)
        {
            var voter = new Voter(reader.Node());
            (voter.CanWait, voter.IsHeld, voter.IdleFrom) = (reader.Flag(), reader.Flag(), reader.Number());
            voters.Add(voter);
        }
    }

    private Voter? Find(NodeId node)
    {
        foreach (var voter in voters)
        {
            if (voter.Node == node)
                return voter;
        }
        return null;
    }

    private sealed class Voter(NodeId node)
    {
        public NodeId Node => node;

        public bool CanWait { get; set; }

        public bool IsHeld { get; set; }

        /// <summary>A vote for an earlier slot may be older than the node's last call.</summary>
        public ulong IdleFrom { get; set; }
    }
}
