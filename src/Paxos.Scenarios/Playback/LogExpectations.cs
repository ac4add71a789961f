using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

internal sealed class LogExpectations(LogScene scene)
{
    /// <summary>Returns null if the expectation is met, and otherwise what is true instead.</summary>
    public string? Refute(LogCommand.Expectation expected) => expected switch
    {
        LogCommand.ExpectChosen c => Refute(c),
        LogCommand.ExpectLeader c => Refute(
            scene.Nodes.Where(node => node.IsUp && node.Leads), c.Node is { } node ? [node] : [], "leads"),
        LogCommand.ExpectWaiting c => Refute(scene.Nodes.Where(node => node.IsUp && node.WaitsToStand), c.Nodes, "waits to stand"),
        LogCommand.ExpectApplied c => Refute(c.Nodes, node => scene[node].Applied == c.Slot, node => $"has applied {scene[node].Applied}"),
        LogCommand.ExpectTerm c => Refute(c.Nodes, node => StateOf(node).Term == c.Term, node => $"is in term {StateOf(node).Term}"),
        LogCommand.ExpectLog c =>
            Refute(c.Nodes, node => StateOf(node).Log.SequenceEqual(c.Terms), node => $"has {Say(StateOf(node).Log)}"),
        LogCommand.ExpectVotes c => Refute(scene.Nodes.Where(node => VotesFor(c.Candidate, node.Id)), c.Nodes, $"votes for {c.Candidate}"),
        LogCommand.ExpectUnanswered c => scene[c.Node].HasUnanswered
            ? null
            : scene[c.Node].LastAnswer is { } last ? $"the last answer was: {last}" : $"the client of {c.Node} has not called",
        LogCommand.ExpectTrimmed c => scene[c.Node].Trimmed is var trimmed && trimmed == c.Slot ? null : $"{c.Node} has trimmed {trimmed}",
        LogCommand.ExpectHolds c => Refute(c),
        LogCommand.ExpectAnswer c => scene[c.Node].LastAnswer is var answer && answer == c.Answer
            ? null
            : answer is null ? $"the client of {c.Node} has not answered any call" : $"the last answer was: {answer}",
        LogCommand.ExpectVoters c => scene[c.Node].Configuration.Voters.Select(voter => voter.Id).SequenceEqual(c.Voters.Order())
            ? null
            : $"{c.Node} has {scene[c.Node].Configuration}",
    };

    private static string? Refute(IReadOnlyList<NodeId> nodes, Predicate<NodeId> isSo, Func<NodeId, string> instead)
    {
        var others = nodes.Where(node => !isSo(node)).Select(node => $"{node} {instead(node)}").ToList();
        return others.Count == 0 ? null : string.Join(", ", others);
    }

    private bool VotesFor(NodeId candidate, NodeId node) =>
        StateOf(node) is var state && state.Vote == candidate && state.Term == StateOf(candidate).Term;

    private TermState StateOf(NodeId node) => scene.Invariants.Terms!.StateOf(new Member(node, default));

    public static string Say(IReadOnlyList<ulong> log) => log.Count == 0 ? "an empty log" : $"the log {string.Join(' ', log)}";

    private string? Refute(LogCommand.ExpectChosen expected)
    {
        if (scene.Invariants.ChosenAt(expected.Slot) is not var (ballot, entry))
            return expected.Entry is null ? null : $"nothing is chosen in slot {expected.Slot}";
        return expected.Entry is { } text && Texts(entry).Contains(text)
            ? null
            : $"{entry} is chosen in slot {expected.Slot}, at {ballot}";
    }

    private string? Refute(LogCommand.ExpectHolds expected)
    {
        var row = scene[expected.Node].Find(expected.Key);
        if (row?.Value.ToString() == expected.Value)
            return null;
        return row is { } there ? $"{expected.Node} holds {expected.Key}={there.Value}" : $"{expected.Node} has no {expected.Key}";
    }

    private static string? Refute(IEnumerable<NodeHost> nodes, IReadOnlyList<NodeId> expected, string does)
    {
        var found = nodes.Select(node => node.Id).Order().ToList();
        if (found.SequenceEqual(expected.Order()))
            return null;
        return found.Count == 0 ? $"nobody {does}" : $"{string.Join(", ", found)} {does}";
    }

    // A scenario may name the whole entry or one of its commands.
    private static IEnumerable<string> Texts(Entry entry)
    {
        yield return entry.ToString();
        if (entry.Kind != EntryKind.Batch)
            yield break;
        foreach (var command in Batch.Decode(entry.Value).Commands)
        {
            if (LogWords.PayloadOf(command) is { } payload)
                yield return payload.ToString();
        }
    }
}
