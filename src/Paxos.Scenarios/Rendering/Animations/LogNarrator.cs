using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Explains what every log protocol has: clients, leaders, and entries that are applied.</summary>
internal abstract class LogNarrator : Narrator
{
    /// <summary>Explains the messages and steps of one protocol. Null: the step is about a client.</summary>
    protected abstract IEnumerable<Statement>? TellOwn(NodeId node, NodeId from, Message message, Turn turn);

    /// <summary>Explains what a node does when it stands for leader.</summary>
    protected abstract Statement TellStands(NodeId node, Turn turn);

    /// <summary>Returns the first slot and the entries that this message asks others to store. Null: it is another message.</summary>
    protected abstract (ulong First, IReadOnlyList<Entry> Entries)? ProposalIn(Message message);

    protected sealed override IEnumerable<Statement> Tell(Cause.Received received, Turn turn)
    {
        var (node, from, message) = (received.Place.Node, received.Packet.From, received.Packet.Message);
        return TellOwn(node, from, message, turn) ?? message switch
        {
            Submit => Proposed(turn) is { } proposed ? [Say(node, "proposes", "propose", $" {proposed} to all other nodes.")] : [],
            Refused m => [Say(node, "hears", "hear", $" that {from} does not take the request{(m.Leader == default ? "" : $", because {m.Leader} leads")}.")],
            ConfirmRead => [Say(node, "makes", "make", " sure that it still leads, before anybody reads.")],
            ReadConfirmed m => [Say(node, "may", "may", $" answer the read as soon as it has applied slot {m.Slot}.")],
            Fetch => [Say(node, "sends", "send", $" {from} what it lacks.")],
            Entries m => [Say(node, "gets", "get", $" what it lacked: {Slots(m.First, m.Items.Count)}.")],
            Trimmed m => [Say(node, "hears", "hear", $" that {from} only has a snapshot of the slots up to {m.Through}.")],
            FetchSnapshot => [Say(node, "sends", "send", $" a part of its snapshot to {from}.")],
            SnapshotChunk => [Say(node, "gets", "get", $" a part of the snapshot of {from}.")],
            _ => [],
        };
    }

    protected sealed override IEnumerable<Statement> Tell(Cause.Began began, Turn turn)
    {
        var node = began.Place.Node;
        if (began.What == "stands")
        {
            yield return TellStands(node, turn);
            yield break;
        }
        if (began.What == "asks again")
        {
            yield return Say($"The client of {node} has waited too long for its answer, and asks again.");
            yield break;
        }
        if (began.What.StartsWith("is to ", StringComparison.Ordinal))
            yield return Say($"An administrator asks {node}: it {began.What}.");
        else
            yield return Say(began.What.StartsWith("reads ", StringComparison.Ordinal) ? $"A client of {node} {began.What}." : $"A client asks {node} for {began.What}.");
        if (Proposed(turn) is { } proposed)
            yield return Say(node, "leads", "lead", $", so it writes this to its own log and sends {proposed} to the others.");
        else if (turn.Outcomes.OfType<Outcome.Sends>().FirstOrDefault(sends => sends.Message is Submit) is { } passed)
            yield return Say(node, "passes", "pass", $" the command on to {passed.To}.");
    }

    protected override IEnumerable<Statement> TellMore()
    {
        foreach (var turn in Now.Turns)
        {
            if (ChartLayout.PlaceOf(turn.Cause) is not { Node: var node })
                continue;
            if (turn.Outcomes.OfType<Outcome.Follows>().LastOrDefault() is { } follows)
            {
                yield return follows.Leader == node ? Say(node, "leads", "lead", " now, and takes the commands of clients.")
                    : follows.Leader == default ? Say(node, "has", "have", " no leader any more.")
                    : Say(node, "follows", "follow", $" {follows.Leader}.");
            }
            if (turn.Outcomes.OfType<Outcome.Restores>().LastOrDefault() is { } restored)
                yield return Say(node, "takes", "take", $" over the snapshot of slots 1 to {restored.Slot}.");
            if (turn.Outcomes.OfType<Outcome.Applies>().ToList() is { Count: > 0 } applied)
                yield return Say(node, "applies", "apply", $" {Entries(applied[0].Slot, [.. applied.Select(each => each.Entry)])}.");
            foreach (var answer in turn.Outcomes.OfType<Outcome.Answers>())
                yield return Say($"The client of {node} gets its answer to {Short(answer.Call)}: {Short(answer.Answer)}.");
        }
    }

    protected sealed override IEnumerable<Statement> Result()
    {
        var up = Now.Nodes.Where(node => node.IsUp).ToList();
        var leaders = up.Where(node => node.Standing == "leads").Select(node => node.Node).ToList();
        yield return Say(leaders.Count switch
        {
            0 => "no node leads.",
            1 => $"{leaders[0]} leads.",
            _ => $"{List(leaders)} each believe that they lead, because the news of the last election has not reached all of them.",
        });
        foreach (var node in up.OrderByDescending(node => node.Applied))
        {
            var applied = node.Applied == 0 ? "nothing" : Slots(1, (int)node.Applied);
            yield return Say(node.Node, "has", "have", $" applied {applied}.");
        }
    }

    /// <summary>Says what the node has just proposed. Null: nothing.</summary>
    protected string? Proposed(Turn turn)
    {
        var proposals = turn.Outcomes.OfType<Outcome.Sends>().Select(sends => ProposalIn(sends.Message)).OfType<(ulong First, IReadOnlyList<Entry> Entries)>()
            .DistinctBy(proposal => proposal.First).ToList();
        return proposals.Count == 0 ? null : Entries(proposals[0].First, [.. proposals.SelectMany(proposal => proposal.Entries)]);
    }

    protected static string Entries(ulong first, IReadOnlyList<Entry> entries) =>
        entries.Count == 1 ? $"slot {first} ({Short(LogWords.Say(entries[0]))})" : Slots(first, entries.Count);

    private static string Slots(ulong first, int count) => count == 1 ? $"slot {first}" : $"slots {first} to {first + (ulong)count - 1}";
}
