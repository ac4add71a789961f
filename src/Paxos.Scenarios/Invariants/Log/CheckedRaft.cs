using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Raft;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// Reports Raft to the exhaustive check in the words of Multi-Paxos. A term is a ballot without a node. The leader of a term proposes its
/// whole log in this term. A server accepts the log up to an entry when it writes an entry of its current term. So an entry is chosen when
/// a majority has it, or a later one, in the term of that entry (P 5.4.2).
/// </summary>
internal sealed class CheckedRaft : CheckedProtocol
{
    /// <summary>The journal of a server.</summary>
    private sealed record Disk(ulong Term, NodeId Vote, EquatableArray<Written> Log) : CheckedHistory;

    private static readonly Disk Empty = new(0, default, []);

    public override bool NeedsPages => true;

    public override bool IgnoresLeaders => true;

    public override bool KnowsSnapshots => false;

    public override void Sent(ICheckedNode node, Message message)
    {
        switch (message)
        {
            case RequestVote m:
                CheckVote(node, m.Term, node.Id);
                if (node.Stands)
                    node.Issued(new Ballot(m.Term, node.Id));
                break;
            case Voted { IsGranted: true } m when DiskOf(node) is var disk && (disk.Term != m.Term || disk.Vote == default):
                node.Break(Invariant.Promise, $"{node.Id} sent {m}, and its disk has no vote in this term");
                break;
            case AppendEntries m:
                for (var i = 0; i < m.Entries.Count; i++)
                    node.Proposed(m.PreviousSlot + (ulong)i + 1, new Ballot(m.Term, default), m.Entries[i].Entry);
                break;
            case Appended { IsMatch: true } m when DiskOf(node) is var disk && (disk.Term < m.Term || disk.Log.Count < (int)m.Slot):
                node.Break(Invariant.AcknowledgedIsDurable, $"{node.Id} sent {m}, and its disk ends at {disk.Log.Count} in term {disk.Term}");
                break;
        }
    }

    public override void Durable(ICheckedNode node, Event @event)
    {
        var disk = DiskOf(node);
        switch (@event)
        {
            case TermBegan e:
                if (e.Term == disk.Term && disk.Vote != default && disk.Vote != e.Vote)
                    node.Break(Invariant.Promise, $"{node.Id} votes for {disk.Vote} and for {e.Vote} in term {e.Term}");
                node.History = disk with { Term = e.Term, Vote = e.Vote };
                break;
            case EntryWritten e:
                var log = disk.Log.Take((int)e.Slot - 1).Append(new Written(e.Term, e.Entry)).ToImmutableArray();
                node.History = disk with { Log = log };
                for (var i = 0; i < log.Length && e.Term == disk.Term; i++)
                    node.Accepted((ulong)i + 1, new Ballot(e.Term, default), log[i].Entry);
                break;
        }
    }

    // Nobody needs to learn a later term from an answer, because the candidate of that term asks every node for its vote.
    public override bool IsRefusal(Message message, Message? cause) => message switch
    {
        Voted m => !m.IsGranted,
        Appended m => cause is AppendEntries old && m.Term > old.Term,
        HeartbeatAnswer m => cause is Heartbeat old && m.Term > old.Term,
        _ => false,
    };

    // Terms and journals never go back, so these messages have no effect any more.
    public override bool IsDead(ICheckedLetter letter) => letter.Message switch
    {
        RequestVote m => m.Term < letter.Ballot?.Round && letter.IsIgnored && letter.IsIgnoredAfterCrash,
        AppendEntries m => m.Term < letter.Ballot?.Round && letter.IsIgnored && letter.IsIgnoredAfterCrash,
        Voted m => m.Term < letter.Ballot?.Round && letter.IsIgnored,
        Appended m => m.Term < letter.Ballot?.Round && letter.IsIgnored,
        _ => false,
    };

    private static void CheckVote(ICheckedNode node, ulong term, NodeId candidate)
    {
        if (DiskOf(node) is var disk && (disk.Term != term || disk.Vote != candidate))
            node.Break(Invariant.Promise, $"{node.Id} votes for {candidate} in term {term}; on disk: {disk.Vote} in {disk.Term}");
    }

    private static Disk DiskOf(ICheckedNode node) => node.History as Disk ?? Empty;
}
