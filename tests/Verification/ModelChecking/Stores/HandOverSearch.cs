using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Checks that one node looks like a single acceptor that forgets nothing, while a name moves from its acceptor to its learner. Three
/// ballots of two epochs, a copy and the chosen value arrive in any order. The acceptor may crash after any of its writes, and the row
/// may lose its value. The name may be retired, and its row deleted.
/// </summary>
internal sealed class HandOverSearch(StoreCheckOptions options, IProgress<CheckProgress>? progress)
    : DescribedSearch<(object Input, int? Kept)>(width: 1, options.MaxStates, progress)
{
    private const string Name = "x";
    private static readonly Member Self = new(new NodeId("a"), default);
    private static readonly Configuration Alone = new(1, [Self], []) { HasStore = true };
    private static readonly Value Blue = Value.FromUtf8("blue");
    private static readonly Ballot[] Ballots = [new(1, Self.Id), new(Epoch.Floor(2) + 1, Self.Id), new(Epoch.Floor(2) + 2, Self.Id)];
    private static readonly Proposal Copied = new(Ballots[1], Blue);

    private static readonly object[] Inputs =
    [
        .. Ballots.Select(ballot => new ForName(Name, new Prepare(ballot))),
        .. Ballots.Select(ballot => new ForName(Name, new Accept(ballot, Blue))),
        new ForName(Name, new Query(Ballots[^1])),
        new ForName(Name, new Chosen(Blue)),
        new HandedOver(new ChosenRow(Name, Blue)),
        new Rot(Name),
        new StoreRange(1, new RetiredRange(Name, Below: null)),
        new Erase(Name),
        new CopiesArrived(2, Self, 0, new([new InstanceCopy(Name, Copied, null)])),
        .. Enum.GetValues<StoreAction>().Except([StoreAction.MoveOrRetry, StoreAction.RestartEpochs]).Cast<object>(),
    ];

    private readonly Interner<State> states = new();
    private int goals;

    public StoreCheckResult Run()
    {
        var node = Turn(new StoreNode(Self, options.Blocks()), StoreAction.RestartWithoutRows).Node;
        Visit([states.Id(new State(node, options.Crashes, options.Sweeps, options.Checkpoints, options.Rots, options.Retires))]);
        return new StoreCheckResult(options, States.Count, Depth, goals, Elapsed, IsComplete, Violation());
    }

    protected override void Expand(ReadOnlySpan<int> state)
    {
        var before = states[state[0]];
        if (before.Node.HasStopped)
            return;
        if (!IsDescribing && before.Accepted != Ballot.None && before.Node.Instances == states[0].Node.Instances)
            goals++;
        foreach (var input in before.Marked is { } marked ? Inputs.Append(marked) : Inputs)
        {
            if (Spend(before, input) is not { } spent)
                continue;
            var turn = Turn(before.Node, input);
            var answers = turn.Sent.ConvertAll(letter => letter.Input);
            var after = answers.Aggregate(spent with { Node = turn.Node }, Remember);
            var broken = answers.Select(answer => Check(before, answer)).FirstOrDefault(each => each is not null);
            Reach([states.Id(after)], broken, (input, null));
            for (var count = before.Node.Journal.Count + 1; spent.Crashes > 0 && count <= turn.Node.Journal.Count; count++)
            {
                var torn = before.Node with { Journal = new([.. turn.Node.Journal.Take(count)]) };
                var restarted = after with { Node = Turn(torn, StoreAction.RestartAcceptor).Node, Crashes = spent.Crashes - 1 };
                Reach([states.Id(restarted)], null, (input, count - before.Node.Journal.Count));
            }
        }
    }

    protected override BrokenInvariant? Judge(ReadOnlySpan<int> state) => states[state[0]].Node.Store is { State.Count: > 1 } store
        ? new(Invariant.Prefix, $"a has two rows for one name: {store.Rows}")
        : null;

    protected override string Describe((object Input, int? Kept) move) =>
        new StoreLetter(Self.Id, Self.Id, move.Input) + (move.Kept is { } kept ? $", and crashes after {kept} writes" : "");

    private static StoreTurn Turn(StoreNode node, object input) => new(node, new StoreLetter(Self.Id, Self.Id, input), Alone, Alone);

    // Returns null if the bounds do not allow the input. A node has sealed the first epoch before it takes a copy.
    private static State? Spend(State state, object input) => input switch
    {
        ForName { Message: Accept m } when state.HasCopy && Epoch.Of(m.Ballot) == 1 => null,
        CopiesArrived => state.HasCopy ? null : state with { HasCopy = true },
        Rot => state.Rots == 0 || state.Node.Marked == 0 ? null : state with { Rots = state.Rots - 1 },
        StoreRange => state.Retires == 0 ? null : state with { Retires = state.Retires - 1 },
        StoreAction.Sweep => state.Sweeps == 0 ? null : state with { Sweeps = state.Sweeps - 1 },
        StoreAction.Checkpoint => state.Checkpoints == 0 ? null : state with { Checkpoints = state.Checkpoints - 1 },
        >= StoreAction.RestartAcceptor => state.Crashes == 0 ? null : state with { Crashes = state.Crashes - 1 },
        _ => state,
    };

    private static State Remember(State state, object answer) => answer switch
    {
        Promise m when m.Ballot > state.Promised => state with { Promised = m.Ballot },
        Accepted m => state with { Promised = m.Ballot, Accepted = m.Ballot },
        // After a vote in the new epoch, the copy is late, and must be ignored.
        InstancesTaken when Epoch.Of(state.Promised) == 1 => state with { Accepted = Copied.Ballot },
        RowsMarked m => state with { Marked = m },
        RangeMarked => state with { IsRetired = true },
        _ => state,
    };

    private static BrokenInvariant? Check(State state, object answer) => answer switch
    {
        Promise or Report when state.IsRetired => new(Invariant.Promise, $"a sent {answer}, after it had reported the range as stored"),
        Accepted m when m.Ballot < state.Promised => new(Invariant.Promise, $"a sent {m}, after it had promised {state.Promised}"),
        Promise m => CheckReported(state, m.Accepted?.Ballot ?? Ballot.None),
        Report m => CheckReported(state, m.Accepted?.Ballot ?? Ballot.None),
        _ => null,
    };

    private static BrokenInvariant? CheckReported(State state, Ballot reported) =>
        reported < state.Accepted ? new(Invariant.ChosenStaysChosen, $"a reported {reported}, after it had accepted {state.Accepted}")
        : reported > state.Accepted ? new(Invariant.Promise, $"a took a copy of {reported}, after it had promised {state.Promised}")
        : null;

    /// <summary>The node, what is left of the bounds, and what the node has told others.</summary>
    private sealed record State(StoreNode Node, int Crashes, int Sweeps, int Checkpoints, int Rots, int Retires)
    {
        public bool IsRetired { get; init; }

        public bool HasCopy { get; init; }

        public Ballot Promised { get; init; }

        public Ballot Accepted { get; init; }

        /// <summary>The acceptor may get this report at any later time, or never.</summary>
        public RowsMarked? Marked { get; init; }
    }
}
