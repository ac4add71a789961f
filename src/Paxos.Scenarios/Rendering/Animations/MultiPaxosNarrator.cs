using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Explains a log with Multi-Paxos.</summary>
internal sealed class MultiPaxosNarrator : LogNarrator
{
    // For each ballot: the slots that acceptors have reported, with the last acceptor that reported each.
    private readonly Dictionary<Ballot, SortedDictionary<ulong, NodeId>> reports = [];

    protected override (ulong First, IReadOnlyList<Entry> Entries)? ProposalIn(Message message) =>
        message is Accept m ? (m.Slot, [m.Entry]) : null;

    protected override Statement TellStands(NodeId node, Turn turn) => Say(node, "has", "have", " no leader, and wants to lead. "
        + (Sent<Prepare>(turn) is { } prepare ? $"It asks the others for a promise for ballot {prepare.Ballot}, for all slots of the log at once." : ""));

    protected override IEnumerable<Statement>? TellOwn(NodeId node, NodeId from, Message message, Turn turn) => message switch
    {
        Prepare m => TellPrepare(node, m, turn),
        Promise m => TellPromise(node, from, m, turn),
        Accept m => TellAccept(node, m, turn),
        Accepted m => turn.Outcomes.Count > 0
            ? [Say(node, "knows", "know", $" now that a majority has slot {m.Slot} on disk. So this entry is chosen.")]
            : [],
        Nack m => turn.Outcomes.Count > 0 ? [Say(node, "hears", "hear", $" that somebody uses the higher ballot {m.Promised}, and stops.")] : [],
        Chosen m => turn.Outcomes.OfType<Outcome.Applies>().Any() ? [Say(node, "learns", "learn", $" that all slots up to {m.Through} are chosen.")] : [],
        Confirm m => Sent<Nack>(turn) is { } nack
            ? [Refuses(node, m.Ballot, nack)]
            : [Say(node, "confirms", "confirm", $" that ballot {m.Ballot} is still the highest one.")],
        Confirmed => turn.Outcomes.Count > 0 ? [Say(node, "is", "are", " sure to lead still, so reads may be answered.")] : [],
        TakeOver => [Say(node, "is", "are", $" asked by {from} to take over.")],
        Learned => [],
        _ => null,
    };

    private static Statement Refuses(NodeId node, Ballot ballot, Nack nack) =>
        Say(node, "refuses", "refuse", $" ballot {ballot}, because of an earlier promise to the higher ballot {nack.Promised}.");

    private static IEnumerable<Statement> TellPrepare(NodeId node, Prepare prepare, Turn turn)
    {
        if (Sent<Nack>(turn) is { } nack)
            yield return Refuses(node, prepare.Ballot, nack);
        else if (Sent<Promise>(turn) is { Accepted: { Count: > 0 } accepted })
            yield return Say(node, "promises", "promise", $" ballot {prepare.Ballot}, and reports what is accepted here: {Entries(accepted[0].Slot, [.. accepted.Select(each => each.Entry)])}.");
        else if (Sent<Promise>(turn) is not null)
            yield return Say(node, "promises", "promise", $" ballot {prepare.Ballot}. From now on, lower ballots are refused in every slot.");
        else if (turn.Outcomes.Count > 0)
            yield return Say(node, "must", "must", " write the promise to disk before the answer leaves.");
    }

    private IEnumerable<Statement> TellPromise(NodeId node, NodeId from, Promise promise, Turn turn)
    {
        if (!reports.TryGetValue(promise.Ballot, out var reported))
            reports.Add(promise.Ballot, reported = []);
        foreach (var accepted in promise.Accepted)
            reported[accepted.Slot] = from;
        var accepts = turn.Outcomes.OfType<Outcome.Sends>().Select(sends => sends.Message).OfType<Accept>().DistinctBy(accept => accept.Slot).ToList();
        if (accepts.Count == 0)
            yield break;
        yield return Say(node, "has", "have", " promises from a majority.");
        foreach (var accept in accepts)
        {
            if (reported.TryGetValue(accept.Slot, out var who))
                yield return Say($"{who} has already accepted {Entries(accept.Slot, [accept.Entry])}, so it may be chosen. {node} must propose it again.");
            else if (accept.Entry == Entry.NoOp)
                yield return Say($"{node} proposes an empty entry (no-op) for slot {accept.Slot}. When that is chosen, {node} knows everything before it.");
        }
    }

    private static IEnumerable<Statement> TellAccept(NodeId node, Accept accept, Turn turn)
    {
        if (Sent<Nack>(turn) is { } nack)
            yield return Refuses(node, accept.Ballot, nack);
        else if (turn.Outcomes.OfType<Outcome.Persists>().Any(write => !write.Durable))
            yield return Say(node, "must", "must", $" write slot {accept.Slot} to disk before the answer leaves.");
        else if (turn.Outcomes.OfType<Outcome.Persists>().Any())
            yield return Say(node, "accepts", "accept", $" {Entries(accept.Slot, [accept.Entry])} at ballot {accept.Ballot}. It is on disk before the answer leaves.");
    }
}
