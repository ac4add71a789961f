using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Verification.ModelChecking;

namespace Paxos.Verification.Tests.Scenarios;

/// <summary>
/// Follows one decision from the acceptor to the store, and on to another voter. Of the voters a, b and c, a and c have accepted blue.
/// Then c fails, so only a knows the value.
/// </summary>
public sealed class HandOverScenarioTests
{
    private static readonly Member A = Named("a"), B = Named("b"), C = Named("c");
    private static readonly Configuration First = new(1, [A, B, C], []) { HasStore = true };
    private static readonly Configuration WithoutA = new(2, [B, C], []) { HasStore = true };
    private static readonly Proposal Blue = new(new Ballot(1, C.Id), Value.FromUtf8("blue"));
    private static readonly ChosenRow Row = new("color", Blue.Value);
    private static readonly Ballot Later = new(Epoch.Floor(WithoutA.VoterEpoch) + 1, B.Id);

    private readonly Dictionary<NodeId, StoreNode> nodes = new() { [A.Id] = new(A), [B.Id] = new(B) };

    public HandOverScenarioTests()
    {
        Step(A, StoreAction.RestartWithoutRows);
        Step(B, StoreAction.RestartWithoutRows);
        Step(A, new ForName(Row.Name, new Accept(Blue.Ballot, Blue.Value)));
    }

    [Fact]
    public void The_vote_outlives_a_row_that_is_lost_before_its_mark()
    {
        Step(A, new HandedOver(Row));
        Assert.Equal(Row, Assert.Single(nodes[A.Id].Store.Rows));
        Compact(A);
        Step(A, StoreAction.RestartWithoutUnmarkedRows);
        Assert.Equal(new Promise(Later, Blue), AnswerOf(A));
    }

    [Fact]
    public void After_the_mark_the_store_alone_has_the_value()
    {
        Run(Step(A, new HandedOver(Row)));
        Compact(A);
        Assert.Empty(nodes[A.Id].Journal.OfType<InstanceChanged>());
        Step(A, StoreAction.RestartWithoutUnmarkedRows);
        Assert.Equal(new Chosen(Blue.Value), AnswerOf(A));

        Step(A, StoreAction.RestartWithoutRows);
        Assert.True(nodes[A.Id].HasStopped);
    }

    [Fact]
    public void A_value_that_moves_to_the_store_during_a_change_of_the_voters_is_copied_as_a_row()
    {
        var pages = Run(Step(B, StoreAction.MoveOrRetry), holds: letter => letter.To == A.Id && letter.Input is PageWanted);
        Run(Step(A, new HandedOver(Row)));
        var rows = Run([Assert.Single(pages)], holds: letter => letter.Input is Rows);
        Assert.Equal(0u, nodes[B.Id].VotingEpoch);

        Run([Assert.Single(rows)]);
        Assert.Equal(WithoutA.VoterEpoch, nodes[B.Id].VotingEpoch);
        Assert.Equal(new Chosen(Blue.Value), AnswerOf(B));
    }

    private static Member Named(string name) => new(new NodeId(name), default);

    private object AnswerOf(Member node) => Assert.Single(Step(node, new ForName(Row.Name, new Prepare(Later)))).Input;

    private void Compact(Member node)
    {
        Step(node, StoreAction.Sweep);
        Step(node, StoreAction.Checkpoint);
        while (nodes[node.Id].Deletable > 0)
            Step(node, StoreAction.DeleteEvent);
    }

    private List<StoreLetter> Step(Member node, object input) => Deliver(new StoreLetter(node.Id, node.Id, input));

    // Delivers the letters and all that follow from them. Returns those that were held.
    private List<StoreLetter> Run(List<StoreLetter> letters, Predicate<StoreLetter>? holds = null) =>
    [
        .. letters.Where(letter => letter.To != C.Id)
            .SelectMany(letter => holds?.Invoke(letter) == true ? [letter] : Run(Deliver(letter), holds)),
    ];

    private List<StoreLetter> Deliver(StoreLetter letter)
    {
        var turn = new StoreTurn(nodes[letter.To], letter, First, WithoutA);
        nodes[letter.To] = turn.Node;
        return turn.Sent;
    }
}
