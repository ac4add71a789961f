using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Explains one decision.</summary>
internal sealed class DecreeNarrator(Configuration configuration) : Narrator
{
    // For each ballot: the acceptors that have answered in this phase, and the proposals that they have reported.
    private readonly Dictionary<(Ballot Ballot, Type Kind), HashSet<NodeId>> answers = [];
    private readonly Dictionary<Ballot, Dictionary<NodeId, Proposal>> reports = [];
    private bool wasChosen;

    protected override IEnumerable<Statement> Tell(Cause.Began began, Turn turn)
    {
        var node = began.Place.Node;
        if (Sent<Prepare>(turn) is { } prepare)
        {
            yield return Say(node, "wants", "want", $" {WishOf(node)} to be chosen. First it asks every node for a promise: "
                + $"to accept nothing from ballots below {prepare.Ballot}.");
        }
        else if (Sent<Query>(turn) is not null)
        {
            yield return Say(node, "wants", "want", " to know what is chosen, and asks every node what it has accepted.");
        }
        else if (Sent<Learn>(turn) is not null)
        {
            yield return Say(node, "asks", "ask", " the others which value is chosen.");
        }
        else
        {
            yield return Say(node, "hears", "hear", $" of a change: {began.What}.");
        }
    }

    protected override IEnumerable<Statement> TellRetry(Cause.Retried retried, Turn turn) => Sent<Prepare>(turn) is { } prepare
        && turn.Outcomes.OfType<Outcome.Persists>().Any()
        ? [Say(retried.Place.Node, "tries", "try", $" again, with the higher ballot {prepare.Ballot}.")]
        : base.TellRetry(retried, turn);

    protected override IEnumerable<Statement> Tell(Cause.Received received, Turn turn)
    {
        var (node, from) = (received.Place.Node, received.Packet.From);
        return received.Packet.Message switch
        {
            Prepare m => TellPrepare(node, m, turn),
            Accept m => TellAccept(node, m, turn),
            Promise m => TellPromise(node, from, m, turn),
            Accepted m => TellAccepted(node, from, m, turn),
            Nack m => turn.Outcomes.Count == 0 ? [] :
            [
                Say(node, "hears", "hear", $" that somebody uses the higher ballot {m.Promised}. It waits for a random time, and then tries again with an even higher ballot."),
            ],
            Query => [Say(node, "answers", "answer", Sent<Report>(turn) is { Accepted: { } accepted }
                ? $" that it has accepted {Short(accepted.Value)} at ballot {accepted.Ballot}."
                : Sent<Chosen>(turn) is { } chosen ? $" that {Short(chosen.Value)} is chosen." : " that it has accepted nothing.")],
            Report m => TellReport(node, from, m, turn),
            Learn => Sent<Chosen>(turn) is { } chosen ? [Say(node, "answers", "answer", $" that {Short(chosen.Value)} is chosen.")] : [],
            Chosen m => TellChosen(node, m, turn),
            _ => received.Changed ? [Say(node, "takes", "take", $" over what {from} has accepted or learned.")] : [],
        };
    }

    private static IEnumerable<Statement> TellPrepare(NodeId node, Prepare prepare, Turn turn)
    {
        if (Sent<Nack>(turn) is { } nack)
            yield return Refuses(node, prepare.Ballot, nack);
        else if (Sent<Chosen>(turn) is { } chosen)
            yield return Say(node, "answers", "answer", $" at once that {Short(chosen.Value)} is chosen.");
        else if (Sent<Promise>(turn) is { Accepted: { } accepted })
            yield return Say(node, "promises", "promise", $" ballot {prepare.Ballot}, and reports: I have already accepted {Short(accepted.Value)}, at ballot {accepted.Ballot}.");
        else if (Sent<Promise>(turn) is not null)
            yield return Say(node, "promises", "promise", $" ballot {prepare.Ballot}. From now on, lower ballots are refused.");
        else if (turn.Outcomes.Count > 0)
            yield return Say(node, "must", "must", " write the promise to disk before the answer leaves.");
    }

    private static IEnumerable<Statement> TellAccept(NodeId node, Accept accept, Turn turn)
    {
        if (Sent<Nack>(turn) is { } nack)
            yield return Refuses(node, accept.Ballot, nack);
        else if (Sent<Chosen>(turn) is { } chosen)
            yield return Say(node, "answers", "answer", $" that {Short(chosen.Value)} is chosen.");
        else if (turn.Outcomes.OfType<Outcome.Persists>().Any(write => !write.Durable))
            yield return Say(node, "must", "must", $" write {Short(accept.Value)} to disk before the answer leaves.");
        else if (turn.Outcomes.OfType<Outcome.Persists>().Any())
            yield return Say(node, "accepts", "accept", $" {Short(accept.Value)} at ballot {accept.Ballot}. It is on disk before the answer leaves.");
        else if (Sent<Accepted>(turn) is not null)
            yield return Say(node, "gives", "give", " the same answer as before.");
    }

    private static Statement Refuses(NodeId node, Ballot ballot, Nack nack) =>
        Say(node, "refuses", "refuse", $" ballot {ballot}, because of an earlier promise to the higher ballot {nack.Promised}.");

    private IEnumerable<Statement> TellPromise(NodeId node, NodeId from, Promise promise, Turn turn)
    {
        var quorum = Count(promise.Ballot, typeof(Promise), from);
        if (promise.Accepted is { } accepted)
            ReportsFor(promise.Ballot)[from] = accepted;
        if (Sent<Accept>(turn) is not { } accept)
        {
            // Later promises of the same moment may complete the quorum.
            if (turn.Outcomes.Count == 0 && IsLast(turn) && quorum.Count < configuration.Rule.Phase1)
                yield return Say(node, "has", "have", $" {Of(quorum.Count, configuration.Rule.Phase1, "promise")}.");
            yield break;
        }
        Majority = [.. quorum];
        var wish = WishOf(node);
        var reported = ReportsFor(promise.Ballot);
        if (reported.Count == 0)
        {
            yield return Say(node, "has", "have", $" promises from a majority ({List(quorum)}), and none of them has accepted anything. "
                + $"So no value can be chosen yet, and {node} may propose its own: {Short(accept.Value)}.");
            yield break;
        }
        var highest = reported.MaxBy(each => each.Value.Ballot);
        // Only a proposer with a mistake does this.
        if (highest.Value.Value != accept.Value)
        {
            yield return Say($"{highest.Key} has already accepted {Short(highest.Value.Value)}, but {node} ignores this, and proposes its own value, {Short(accept.Value)}.");
            yield break;
        }
        var why = $"has promises from a majority ({List(quorum)}). But {highest.Key} has already accepted {Short(accept.Value)}, so {Short(accept.Value)} may be chosen already.";
        yield return Say($"{node} {why} Therefore {node} must propose {Short(accept.Value)}"
            + (wish is null || wish == Short(accept.Value) ? "." : $", and gives up its own value, {wish}."));
    }

    private IEnumerable<Statement> TellAccepted(NodeId node, NodeId from, Accepted accepted, Turn turn)
    {
        var quorum = Count(accepted.Ballot, typeof(Accepted), from);
        if (turn.Outcomes.OfType<Outcome.TellsChosen>().FirstOrDefault() is { } told)
        {
            Majority = [.. quorum];
            yield return Say(node, "knows", "know", $" now that a majority ({List(quorum)}) has accepted {Short(told.Value)}. So {Short(told.Value)} is chosen for ever, and everybody is told.");
        }
        else if (turn.Outcomes.Count == 0 && IsLast(turn) && quorum.Count < configuration.Rule.Phase2)
            yield return Say(node, "has", "have", $" {Of(quorum.Count, configuration.Rule.Phase2, "answer")}.");
    }

    private IEnumerable<Statement> TellReport(NodeId node, NodeId from, Report report, Turn turn)
    {
        var quorum = Count(report.Ballot, typeof(Report), from);
        if (turn.Outcomes.OfType<Outcome.TellsUndecided>().Any())
            yield return Say(node, "has", "have", $" answers from a majority ({List(quorum)}), and none of them has accepted anything. So nothing is chosen yet.");
        else if (turn.Outcomes.OfType<Outcome.TellsChosen>().FirstOrDefault() is { } told)
            yield return Say(node, "has", "have", $" the same answer from a majority ({List(quorum)}): {Short(told.Value)} is chosen.");
        else if (Sent<Prepare>(turn) is not null)
            yield return Say(node, "can", "can", "not tell whether a value is chosen, because only some have accepted one. So it finishes the proposal itself, like a proposer.");
    }

    private IEnumerable<Statement> TellChosen(NodeId node, Chosen chosen, Turn turn)
    {
        if (turn.Outcomes.OfType<Outcome.TellsChosen>().Any() && WishOf(node) is { } wish && wish != Short(chosen.Value))
            yield return Say(node, "wanted", "wanted", $" {wish}, but {Short(chosen.Value)} is chosen. The caller is told: {Short(chosen.Value)}.");
        else if (turn.Outcomes.Count > 0)
            yield return Say(node, "learns", "learn", $" that {Short(chosen.Value)} is chosen.");
    }

    protected override IEnumerable<Statement> TellMore()
    {
        if (wasChosen || Now.Decision is not { } decision)
            yield break;
        wasChosen = true;
        yield return Say($"Now a majority has accepted {Short(decision.Value)} at ballot {decision.Ballot}. This is the moment in which {Short(decision.Value)} is chosen, although no node has learned it yet.");
    }

    // True if the node takes no other message in this moment after this one.
    private bool IsLast(Turn turn) => ReferenceEquals(
        turn, Now.Turns.Last(each => each.Cause is Cause.Received received && received.Place.Node == ((Cause.Received)turn.Cause).Place.Node));

    private HashSet<NodeId> Count(Ballot ballot, Type kind, NodeId from)
    {
        if (!answers.TryGetValue((ballot, kind), out var quorum))
            answers.Add((ballot, kind), quorum = []);
        quorum.Add(from);
        return quorum;
    }

    private Dictionary<NodeId, Proposal> ReportsFor(Ballot ballot)
    {
        if (!reports.TryGetValue(ballot, out var all))
            reports.Add(ballot, all = []);
        return all;
    }

    private static string Of(int has, int needed, string what) => $"{has} {what}{(has == 1 ? "" : "s")}, and needs {needed} for a majority";

    private string? WishOf(NodeId node) =>
        Now.Nodes.First(state => state.Node == node).Memory.FirstOrDefault(fact => fact.Name == "wants")?.Value is { } wish ? Short(wish) : null;
}
