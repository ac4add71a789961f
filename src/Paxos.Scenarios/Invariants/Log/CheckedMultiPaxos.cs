using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// Checks that no acceptor breaks its promise, and knows which messages of Multi-Paxos the exhaustive check may leave out.
/// </summary>
internal sealed class CheckedMultiPaxos : CheckedProtocol
{
    /// <param name="Highest">The highest ballot that the acceptor has promised, in a message that has left or in its journal.</param>
    private sealed record Promises(Ballot Highest) : CheckedHistory;

    public override void Sent(ICheckedNode node, Message message)
    {
        switch (message)
        {
            case Prepare { From: 0 } m when node.Stands:
                node.Issued(m.Ballot);
                break;
            case Promise m:
                Bind(node, m.Ballot);
                break;
            case Accept m:
                node.Proposed(m.Slot, m.Ballot, m.Entry);
                break;
            case Accepted m:
                CheckPromise(node, m.Ballot);
                break;
        }
    }

    public override void Durable(ICheckedNode node, Event @event)
    {
        switch (@event)
        {
            case Promised e:
                Bind(node, e.Ballot);
                break;
            case EntryAccepted e:
                CheckPromise(node, e.Ballot);
                // An acceptor that accepts at a ballot has also promised it.
                Bind(node, e.Ballot);
                node.Accepted(e.Slot, e.Ballot, e.Entry);
                break;
        }
    }

    public override bool IsRefusal(Message message, Message? cause) => message is Nack;

    // The leader only needs to know how much of the log the voters of the next configuration have.
    public override bool IsNeedless(Message message, bool willVote) => message switch
    {
        Chosen m => m.Through == 0 || (m.WantsLearned && !willVote),
        Learned m => m.Through == 0,
        _ => false,
    };

    public override bool MayBeLate(Message message) => message is Prepare { From: > 0 } or Promise or Accept or Accepted;

    // If an acceptor ignores a message now, it always will, unless a crash takes it back to its journal. A proposer never returns to an
    // older ballot. Without pages, a promise that is not counted now is never counted: if phase 1 begins again at the same ballot, it
    // begins at a later slot, and ignores promises for the earlier one.
    public override bool IsDead(ICheckedLetter letter) => letter.Message switch
    {
        Prepare or Accept or Chosen => letter.IsIgnored && letter.IsIgnoredAfterCrash,
        Promise m => m.Ballot != letter.Ballot || (letter is { HasPages: false, IsSelfSlow: false } && letter.IsIgnored),
        Accepted m => m.Ballot != letter.Ballot || (!letter.IsSelfSlow && letter.IsIgnored),
        Confirm => letter.IsIgnored && letter.IsIgnoredAfterCrash,
        Confirmed m => m.Ballot != letter.Ballot,
        // Once the change is proposed, the leader does not need to know any more how much of the log the others have.
        Learned => letter.HasProposedChange || letter.IsIgnored,
        _ => false,
    };

    private static void Bind(ICheckedNode node, Ballot ballot)
    {
        if (ballot > Promised(node))
            node.History = new Promises(ballot);
    }

    private static void CheckPromise(ICheckedNode node, Ballot ballot)
    {
        if (ballot < Promised(node))
            node.Break(Invariant.Promise, $"{node.Id} accepted at {ballot}, after it had promised {Promised(node)}");
    }

    private static Ballot Promised(ICheckedNode node) => node.History is Promises promises ? promises.Highest : Ballot.None;
}
