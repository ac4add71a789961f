using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The nodes of a <see cref="CopySearch"/>, and its invariants. It numbers states and letters, and runs each turn once.</summary>
/// <remarks>
/// Of the voters a, b and c, a and c have chosen blue for two names, and c is down for good. b has accepted red at a lower ballot. Then a
/// is removed, so blue survives only if it is copied. With three nodes, the empty node d becomes a voter. Each page has one name.
/// </remarks>
internal sealed class CopyModel
{
    private static readonly Member A = Named("a"), B = Named("b"), C = Named("c"), D = Named("d");
    private static readonly Proposal Outdated = new(new Ballot(1, B.Id), Value.FromUtf8("red"));
    private static readonly Proposal Decided = new(new Ballot(2, A.Id), Value.FromUtf8("blue"));
    private static readonly Configuration First = new(1, [A, B, C], []) { HasStore = true };

    private readonly Configuration next;
    private readonly bool relays;
    private readonly bool comparesNames;
    private readonly PromiseBlocks? blocks;
    private readonly Interner<StoreNode> nodes = new();
    private readonly Interner<StoreLetter> letters = new();
    private readonly Dictionary<(int Node, int Letter), (int After, int[] Sent)> turns = [];
    private readonly Dictionary<(int Node, int Source), BrokenInvariant?> verdicts = [];

    public CopyModel(StoreCheckOptions options)
    {
        (relays, comparesNames, blocks) = (options.Relays > 0, options.Names > 0, options.Blocks());
        Members = options.Nodes == 2 ? [A, B] : [A, B, D];
        next = new Configuration(2, [C, .. Members.Skip(1)], []) { HasStore = true };
    }

    public static ChosenRow[] Decisions { get; } = [new("x", Decided.Value), new("y", Decided.Value)];

    public static RetiredRange Range { get; } = new("x", Below: null);

    /// <summary>A search with two retirements has this range too. Each page has room for only one range.</summary>
    public static RetiredRange SecondRange { get; } = new("y", Below: null);

    public List<Member> Members { get; }

    public StoreNode NodeOf(int node) => nodes[node];

    public StoreLetter LetterOf(int letter) => letters[letter];

    public int PlaceOf(NodeId node) => Members.IndexOf(new Member(node, default));

    public int Letter(int from, int to, object input) => letters.Id(new StoreLetter(Members[from].Id, Members[to].Id, input));

    public int Begin(int place)
    {
        var empty = new StoreNode(Members[place], blocks) { ComparesNames = comparesNames };
        var node = Do(nodes.Id(empty), Letter(place, place, StoreAction.RestartWithoutRows)).After;
        var (ballot, value) = Members[place] == A ? Decided : Outdated;
        foreach (var row in Members[place] == D ? [] : Decisions)
            node = Do(node, Letter(place, place, new ForName(row.Name, new Accept(ballot, value)))).After;
        return node;
    }

    public (int After, int[] Sent) Do(int node, int letter)
    {
        if (turns.TryGetValue((node, letter), out var known))
            return known;
        var turn = new StoreTurn(nodes[node], letters[letter], First, next);
        // The order of events of different names does not matter.
        var journal = turn.Node.Journal.OrderBy(@event => (@event as InstanceChanged)?.Name, StringComparer.Ordinal);
        var sent = turn.Sent.Where(MayArrive).Select(letters.Id).Distinct();
        return turns[(node, letter)] = (nodes.Id(turn.Node with { Journal = new([.. journal]) }), [.. sent]);
    }

    /// <summary>Checks the node's cursor for the source, or its votes if both are the same.</summary>
    public BrokenInvariant? Judge(int node, int source)
    {
        if (verdicts.TryGetValue((node, source), out var verdict))
            return verdict;
        var own = nodes[node];
        return verdicts[(node, source)] = node == source
            ? JudgeRows(own) ?? JudgeVotes(own)
            : JudgeCursor(own, nodes[source]) ?? JudgeRange(own, nodes[source]);
    }

    private bool MayArrive(StoreLetter letter) => letter.Input is not (Promise or Nack)
        && letter.To != C.Id && (!relays || letter.Input is not (Copy or FetchRows) || PlaceOf(letter.To) == PlaceOf(letter.From) - 1);

    // Statement (B) of the proof in Epochs. MoveCheck shows with proposers that it suffices.
    private BrokenInvariant? JudgeVotes(StoreNode node)
    {
        var (id, ballot) = (node.Self.Id, new Ballot(Epoch.Floor(next.VoterEpoch) + (blocks?.Rounds ?? 1), node.Self.Id));
        foreach (var row in node.VotingEpoch == next.VoterEpoch ? Decisions : [])
        {
            var prepare = new StoreLetter(id, id, new ForName(row.Name, new Prepare(ballot)));
            var answer = new StoreTurn(node, prepare, First, next).Sent.FirstOrDefault()?.Input ?? "nothing";
            if (node.Store.Holes.Contains(row.Name) && answer is "nothing")
                continue;
            if (answer is Retired { Range: var range } && (range == Range || range == SecondRange) && range.Covers(row.Name))
                continue;
            if (!answer.Equals(new Chosen(row.Value)) && !answer.Equals(new Promise(ballot, Decided)))
                return new(Invariant.ChosenStaysChosen, $"{id} would send {answer} for {row.Name}, but {Decided} was chosen");
        }
        return null;
    }

    // With c, which is down, each old voter that has reported the range completes a quorum.
    private BrokenInvariant? JudgeRange(StoreNode node, StoreNode source) =>
        source.StoredRangeIn == First.VoterEpoch && node.VotingEpoch == next.VoterEpoch && !node.Store.State.Retired.Includes(Range)
            ? new(Invariant.ChosenStaysChosen, $"{node.Self.Id} votes without the range that {source.Self.Id} has reported as stored")
            : null;

    private static BrokenInvariant? JudgeRows(StoreNode node) => node.Store.Rows.Intersect(Decisions).Count() == (int)node.Store.State.Count
        ? null
        : new(Invariant.Prefix, $"{node.Self.Id} has the rows {node.Store.Rows}, but each name was decided once, as {Decided.Value}");

    private static BrokenInvariant? JudgeCursor(StoreNode node, StoreNode source) =>
        node.Store.State.CursorOf(source.Self) is var cursor && node.Store.Covers(source.Store, cursor)
            ? null
            : new(Invariant.Prefix, $"{node.Self.Id} has {node.Store.Rows} at cursor {cursor} in {source.Store.Rows} of {source.Self.Id}");

    private static Member Named(string name) => new(new NodeId(name), default);
}
