using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Explains a log with Raft.</summary>
internal sealed class RaftNarrator : LogNarrator
{
    protected override (ulong First, IReadOnlyList<Entry> Entries)? ProposalIn(Message message) =>
        message is AppendEntries { Entries: { Count: > 0 } entries } m ? (m.PreviousSlot + 1, [.. entries.Select(each => each.Entry)]) : null;

    protected override Statement TellStands(NodeId node, Turn turn) => Say(node, "has", "have", " heard from no leader for a while. " + (
        Sent<PreVote>(turn) is { } question ? $"It asks the others whether they would vote for it in term {question.Term}."
        : Sent<RequestVote>(turn) is { } request ? $"It votes for itself in term {request.Term}, and asks the others for their votes."
        : "It needs no other votes."));

    protected override IEnumerable<Statement>? TellOwn(NodeId node, NodeId from, Message message, Turn turn) => message switch
    {
        PreVote m => Sent<PreVoted>(turn) is not { } answer ? [] :
        [
            answer.IsGranted
                ? Say(node, "would", "would", $" vote for {from}. This changes nothing yet.")
                : Say(node, "would", "would", $" not vote for {from}, because {WhyNot(node, from, m.Term)}."),
        ],
        RequestVote m => Sent<Voted>(turn) is not { } answer ? [] :
        [
            answer.IsGranted
                ? Say(node, "votes", "vote", $" for {from} in term {m.Term}. The vote is on disk before the answer leaves.")
                : Say(node, "does", "do", $" not vote for {from}, because {WhyNot(node, from, m.Term)}."),
        ],
        PreVoted => Sent<RequestVote>(turn) is { } request
            ? [Say(node, "could", "could", $" win, so it begins term {request.Term}, votes for itself, and asks the others for their votes.")]
            : [],
        Voted => Proposed(turn) is { } first
            ? [Say(node, "has", "have", $" the votes of a majority, and leads. It begins its term with an empty entry: {first}.")]
            : [],
        AppendEntries m => TellAppend(node, from, m, turn),
        Appended { IsMatch: true } m => turn.Outcomes.OfType<Outcome.Applies>().Any()
            ? [Say(node, "knows", "know", $" now that a majority has the log up to slot {m.Slot} on disk. So these entries are committed.")]
            : [],
        Appended => [Say(node, "goes", "go", $" back in its log, to find the last entry that {from} has, too.")],
        Heartbeat m => [Say(node, "confirms", "confirm", $" that term {m.Term} is still the newest.")],
        HeartbeatAnswer => turn.Outcomes.Count > 0 ? [Say(node, "is", "are", " sure to lead still, so reads may be answered.")] : [],
        InstallSnapshot => [Say(node, "lacks", "lack", $" entries that {from} only has in a snapshot, and asks for the snapshot.")],
        TimeoutNow => [Say(node, "is", "are", $" asked by {from} to take over.")],
        LeaderWanted => [],
        _ => null,
    };

    private static IEnumerable<Statement> TellAppend(NodeId node, NodeId from, AppendEntries message, Turn turn)
    {
        var written = turn.Outcomes.OfType<Outcome.Persists>().Where(write => write.Event is EntryWritten).ToList();
        if (written.Exists(write => !write.Durable))
            yield return Say(node, "must", "must", " write the entry to disk before the answer leaves.");
        else if (written.Count > 0)
            yield return Say(node, "appends", "append", $" {Entries(message.PreviousSlot + 1, [.. message.Entries.Select(each => each.Entry)])} of term {message.Entries[0].Term}. It is on disk before the answer leaves.");
        else if (Sent<Appended>(turn) is { IsMatch: false } answer)
            yield return answer.Term > message.Term
                ? Say(node, "refuses", "refuse", $", because term {answer.Term} has begun, and {from} leads only term {message.Term}.")
                : Say(node, "refuses", "refuse", $", because the log here has no slot {message.PreviousSlot} of term {message.PreviousTerm}. The logs must match before a new entry.");
    }

    private string WhyNot(NodeId node, NodeId candidate, ulong term)
    {
        var state = Now.Nodes.First(each => each.Node == node);
        if (state.Journal.OfType<TermBegan>().LastOrDefault() is { } began && began.Term >= term)
        {
            if (began.Term > term)
                return $"term {began.Term} has begun already";
            if (began.Vote != default && began.Vote != candidate)
                return $"a node has one vote in each term, and this one went to {began.Vote}";
        }
        return state.Standing is { } standing && (standing == "leads" || standing.StartsWith("follows ", StringComparison.Ordinal))
            ? "there is a leader that works"
            : "the log here is newer";
    }
}
