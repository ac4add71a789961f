using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.State;

/// <summary>Wakes the learner, because <see cref="StoreWitness.Shortfall"/> is set.</summary>
internal sealed record StoreIsOlder : INoSerializationVerificationNeeded;

/// <summary>
/// Compares what the peers know of this node's store with what this process began with. The current end of the store proves nothing,
/// because an older copy gets new rows too. Any thread may use it.
/// </summary>
/// <remarks>
/// Invariant: a peer learns only durable positions. So an intact store began with every position that an earlier process has announced,
/// and no cursor is beyond both that beginning and the pages that this process has sent.
/// </remarks>
internal sealed class StoreWitness
{
    private readonly Lock gate = new();

    // Only a peer's first report counts, because it has all that the peer knows about this node's earlier processes. A later report
    // adds nothing to that, and might come from a copy of the cluster.
    private readonly HashSet<NodeId> haveAnnounced = [];
    private readonly HashSet<NodeId> haveCursors = [];
    private ulong? began;
    private ulong sent;

    // The highest position that a peer has from the time before this process.
    private (Member Peer, ulong Position) known;

    /// <summary>The evidence that the store is an older copy, or null. It never becomes null again.</summary>
    public Shortfall? Shortfall
    {
        get
        {
            lock (gate)
                return began is { } head && known.Position > head ? new Shortfall(known.Peer, known.Position, head) : null;
        }
    }

    /// <summary>Called whenever the learner has opened the store. Only the first call counts.</summary>
    public void OnOpened(ulong head)
    {
        lock (gate)
            began ??= head;
    }

    /// <summary>Called before a page of a store with this head is sent. Its receiver may pass the cursor on to other peers.</summary>
    public void OnSending(ulong head)
    {
        lock (gate)
            sent = Math.Max(sent, head);
    }

    /// <param name="position">See <see cref="Protocol.SingleDecree.Announcement.Before"/>.</param>
    public void HearAnnouncement(Member peer, ulong position)
    {
        lock (gate)
        {
            if (haveAnnounced.Add(peer.Id))
                Note(peer, position);
        }
    }

    /// <summary>A cursor is the only evidence on the disks of release 0.2.0, and of a peer that has lost its announcements.</summary>
    public void HearCursor(Member peer, ulong cursor)
    {
        lock (gate)
        {
            if (haveCursors.Add(peer.Id) && cursor > sent)
                Note(peer, cursor);
        }
    }

    private void Note(Member peer, ulong position)
    {
        if (position > known.Position)
            known = (peer, position);
    }
}
