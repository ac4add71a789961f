using Paxos.Actors.Roles;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Holds back the reports of a sealed epoch until the acceptors that ran at the seal have stopped. Until then, they may still send a vote
/// that a report would miss.
/// </summary>
internal sealed class SealBarrier
{
    private readonly HashSet<CachedRole> running = [];
    private readonly List<PageWanted> heldPages = [];

    /// <summary>The epoch in which this node votes, or 0 after the seal.</summary>
    public uint VotingEpoch { get; set; }

    /// <summary>True if the import is to finish, which it may do only while the barrier is open.</summary>
    public bool IsFinishWanted { get; set; }

    public bool IsOpen => running.Count == 0;

    public void AwaitStopOf(CachedRole acceptor) => running.Add(acceptor);

    /// <summary>Returns true if the barrier has waited for this role.</summary>
    public bool OnStopped(CachedRole role) => running.Remove(role);

    public void Hold(PageWanted page) => heldPages.Add(page);

    public PageWanted[] TakeHeldPages()
    {
        var pages = heldPages.ToArray();
        heldPages.Clear();
        return pages;
    }

    /// <summary>Checks a message against the current epoch, which may have changed while the message waited.</summary>
    public object Admit(object message) =>
        message is Delivery delivery ? delivery with { Message = VoteGate.Admit(delivery.Message, VotingEpoch) } : message;
}
