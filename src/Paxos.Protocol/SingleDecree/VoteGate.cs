namespace Paxos.Protocol.SingleDecree;

internal enum VoteVerdict
{
    /// <summary>The acceptor gets the request.</summary>
    Vote,

    /// <summary>The node may vote in the request's epoch later. The host may keep the request, and ask again.</summary>
    Hold,

    /// <summary>The request's epoch is over. The node may still answer with a chosen value, because that is no vote.</summary>
    Refuse,
}

/// <summary>Decides whether a node votes on a request, holds it or refuses it. A gate lasts for one process, and begins closed.</summary>
/// <remarks>
/// An epoch is the time between two changes of the voters, and each ballot belongs to one. Invariant: a node votes only in an epoch that it
/// has durably opened and has not sealed (see <see cref="Epochs"/>), and only if its acceptor knows all of the node's earlier votes.
/// It never votes in an epoch without a store, because no import can find all promises that it has made there.
/// </remarks>
internal sealed class VoteGate
{
    private (uint Epoch, bool HasStore) open;
    private uint lastEpoch;

    /// <summary>True until the acceptor has the votes that the node has stored in the old format, with one journal for each name.</summary>
    public bool HasOldRecords { get; private set; } = true;

    /// <summary>True once the learner has found all rows that it has marked in the store.</summary>
    public bool IsStoreChecked { get; private set; }

    /// <summary>The acceptor has dropped its votes for the values in the store, so it must not run with an unchecked store.</summary>
    public bool MayStartAcceptor => IsStoreChecked;

    /// <summary>The epoch in which the acceptor votes, or 0.</summary>
    public uint VotingEpoch => open.HasStore && !HasOldRecords && IsStoreChecked ? open.Epoch : 0;

    /// <summary>Returns the epoch of a request for a vote, or null for any other message.</summary>
    public static uint? EpochOf(Message message) => message switch
    {
        Prepare m => Epoch.Of(m.Ballot),
        Accept m => Epoch.Of(m.Ballot),
        Query m => Epoch.Of(m.Ballot),
        _ => null,
    };

    /// <param name="epoch">The epoch of the request.</param>
    /// <param name="newestEpoch">The newest epoch that the node knows of.</param>
    public VoteVerdict Judge(uint epoch, uint newestEpoch)
    {
        if (epoch == VotingEpoch && epoch != 0)
            return VoteVerdict.Vote;
        return epoch >= Math.Max(open.Epoch, newestEpoch) ? VoteVerdict.Hold : VoteVerdict.Refuse;
    }

    /// <summary>Call it when the record that opens the epoch is durable.</summary>
    /// <param name="hasStore">False for an epoch of an earlier release, which the node only passes through.</param>
    public void Open(uint epoch, bool hasStore)
    {
        Holds(epoch >= lastEpoch, "The node votes in an epoch that it has left.");
        (open, lastEpoch) = ((epoch, hasStore), epoch);
    }

    /// <summary>Call it as soon as the node seals its epoch, or no longer knows whether it has. Do not wait for the write.</summary>
    public void Close() => open = default;

    /// <summary>Call it when the import of the old format has ended, or if the node never had that format.</summary>
    public void OnImported() => HasOldRecords = false;

    public void OnStoreChecked() => IsStoreChecked = true;

    /// <summary>Asserts that a page of votes that is copied now for the voters of this epoch misses no vote.</summary>
    public void AssertClosedBelow(uint epoch)
    {
        Holds(open.Epoch == 0 || open.Epoch >= epoch, "A page is read before the seal, and may miss a vote.");
        Holds(!HasOldRecords, "A page is read before the import has ended, and may miss a vote.");
    }

    private static void Holds(bool condition, string otherwise) => Assertion.Holds(condition, Assertion.ChosenStaysChosen, otherwise);
}
