using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Checks the replication of the stores and the copy at a change of the voters. A cursor never passes a row that its store lacks, and a
/// voter of the new epoch reports each chosen value, or its range. It has each range that an old voter has reported as stored.
/// </summary>
/// <remarks>
/// The search follows one chain of letters at a time: of the letters of a turn, at most one arrives next. Any letter may be lost, also
/// between the roles of a node, and retries have no limit. A bounded number of letters is delayed, and arrives between any later chains.
/// </remarks>
internal sealed class CopySearch(StoreCheckOptions options, IProgress<CheckProgress>? progress)
    : DescribedSearch<int>(Nodes + options.Nodes, options.MaxStates, progress)
{
    // The numbers of a state: two letters, what is left of the bounds, and the nodes.
    private const int Due = 0, Delayed = 1, Delays = 2, Crashes = 3, Learns = 4, Heartbeats = 5, Rots = 6, Retires = 7, Nodes = 8;
    private const int None = -1;

    private static readonly StoreAction[] Restarts =
        [StoreAction.RestartAcceptor, StoreAction.RestartLearner, StoreAction.RestartEpochs, StoreAction.RestartWithoutUnmarkedRows];

    private readonly CopyModel model = new(options);
    private readonly Dictionary<int, (int Letter, int Bound)[]> beginnings = [];
    private int goals;

    public StoreCheckResult Run()
    {
        var nodes = Enumerable.Range(0, options.Nodes).Select(model.Begin);
        int[] bounds = [options.Delays, options.Crashes, options.Learns, options.Heartbeats, options.Rots, options.Retires];
        Visit([None, None, .. bounds, .. nodes]);
        return new StoreCheckResult(options, States.Count, Depth, goals, Elapsed, IsComplete, Violation());
    }

    protected override void Expand(ReadOnlySpan<int> state)
    {
        var last = model.NodeOf(state[^1]);
        if (!IsDescribing && (options.Changes > 0 ? last.VotingEpoch == 2 : last.Store.State.CopiedThrough == 2))
            goals++;
        if (state[Due] != None)
        {
            Deliver(state, state[Due], Due);
            return;
        }
        if (state[Delayed] != None)
            Deliver(state, state[Delayed], Delayed);
        for (var place = 0; place < options.Nodes; place++)
        {
            var node = state[Nodes + place];
            if (!beginnings.TryGetValue(node, out var letters))
                beginnings[node] = letters = [.. Beginnings(place, model.NodeOf(node))];
            foreach (var (letter, bound) in letters)
            {
                if (state[bound] != 0)
                    Deliver(state, letter, bound);
            }
        }
    }

    protected override BrokenInvariant? Judge(ReadOnlySpan<int> state)
    {
        foreach (var node in state[Nodes..])
        {
            foreach (var source in state[Nodes..])
            {
                if (model.Judge(node, source) is { } broken)
                    return broken;
            }
        }
        return null;
    }

    protected override string Describe(int move) => model.LetterOf(move).ToString();

    // The letters with which this node can begin a chain, each with the bound that it uses up.
    private IEnumerable<(int Letter, int Bound)> Beginnings(int place, StoreNode node)
    {
        if (options.Changes > 0)
            yield return (model.Letter(place, place, StoreAction.MoveOrRetry), Due);
        // A promise for a third name, in the last block of the old epoch or in the first one of the new epoch.
        if (options.Block > 0 && node.VotingEpoch > 0)
        {
            var round = node.VotingEpoch == 1 ? Epoch.Floor(2) - 2 : Epoch.Floor(2) + 1;
            yield return (model.Letter(place, place, new ForName("z", new Prepare(new Ballot(round, node.Self.Id)))), Due);
        }
        foreach (var restart in options.Relays == 0 || place == options.Nodes - 1 ? Restarts : [])
            yield return (model.Letter(place, place, restart), Crashes);
        foreach (var row in CopyModel.Decisions)
        {
            if (node.Store.PositionOf(row.Name) == 0 || node.Store.Holes.Contains(row.Name))
                yield return (model.Letter(place, place, new HandedOver(row)), Learns);
            else
                yield return (model.Letter(place, place, new Rot(row.Name)), Rots);
        }
        yield return (model.Letter(place, place, new StoreRange(1, CopyModel.Range)), Retires);
        if (options.Retires > 1)
            yield return (model.Letter(place, place, new StoreRange(2, CopyModel.SecondRange)), Retires);
        foreach (var range in node.MarkedRanges.Items)
            yield return (model.Letter(place, place, new Erase(range.Prefix)), Due);
        foreach (var other in Enumerable.Range(0, options.Nodes).Where(other => other != place && node.Marked > 0))
            yield return (model.Letter(place, other, new Cursor(node.Self, node.Marked)), Heartbeats);
    }

    private void Deliver(ReadOnlySpan<int> state, int letter, int origin)
    {
        Span<int> next = stackalloc int[state.Length];
        state.CopyTo(next);
        next[origin] = origin is Due or Delayed ? None : next[origin] - 1;
        var place = Nodes + model.PlaceOf(model.LetterOf(letter).To);
        (next[place], var sent) = model.Do(state[place], letter);
        // Such a turn would only use up a bound.
        if (next[place] == state[place] && sent.Length == 0)
            return;
        Continue(next, sent, letter);
        // A letter may take the place of a delayed mark, which then stays unwritten until a crash.
        if ((next[Delayed] != None && !IsMark(next[Delayed])) || next[Delays] == 0)
            return;
        next[Delays]--;
        foreach (var delayed in sent)
        {
            next[Delayed] = delayed;
            Continue(next, sent, letter);
        }
    }

    private bool IsMark(int letter) => model.LetterOf(letter).Input is StoreAction.WriteMark;

    // A delayed letter may arrive at once too, which duplicates it. Only a crash loses a mark.
    private void Continue(Span<int> next, int[] sent, int letter)
    {
        foreach (var mark in sent)
        {
            if (mark == next[Delayed] || !IsMark(mark))
                continue;
            next[Due] = mark;
            Reach(next, null, letter);
            return;
        }
        foreach (var due in sent)
        {
            next[Due] = due;
            Reach(next, null, letter);
        }
        next[Due] = None;
        Reach(next, null, letter);
    }
}
