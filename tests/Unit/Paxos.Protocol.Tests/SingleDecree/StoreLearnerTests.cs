using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Protocol.Tests.SingleDecree;

/// <summary>The learner of node d, beside the voters a, b and c.</summary>
public sealed class StoreLearnerTests
{
    private static readonly Member A = Three.Member(Three.A), B = Three.Member(Three.B), Self = Three.Member(Three.Learner);
    private static readonly ChosenRow X = new("x", Three.Blue), Y = new("y", Three.Green);
    private static readonly StoreState TwoRows = StoreState.Empty.Add(2);

    private readonly MemoryChosenStore store = new();
    private readonly StoreLearner learner;

    public StoreLearnerTests() => learner = new StoreLearner(Self, store, pageBytes: 1, _ => true);

    [Fact]
    public void A_start_marks_the_rows_that_it_finds()
    {
        store.Append([X, Y], TwoRows);
        learner.Recover(new StoreMarked(1));
        Assert.Equal(["persist StoreMarked(2)", $"tell {new RowsMarked(2, default)}"], Three.Effects(learner.Start));
    }

    [Fact]
    public void A_start_reports_lost_rows()
    {
        learner.Recover(new StoreMarked(1));
        Assert.Equal([$"tell {new RowsLost(0, 1)}"], Three.Effects(learner.Start));
    }

    [Fact]
    public void A_second_value_for_a_name_stops_the_learner()
    {
        Learn(X, X);
        Assert.Throws<InvariantException>(() => Learn(X with { Value = Y.Value }));
        Assert.Throws<InvariantException>(() => Learn(Y, Y with { Value = X.Value }));
        Assert.Equal(X, Assert.Single(store.Contents.Rows));
    }

    [Fact]
    public void Only_rows_at_the_cursor_are_taken()
    {
        Hear(A, 2);
        Assert.Empty(Take(A, 1, TwoRows, Y));
        Assert.Contains("at once FetchRows(after 1) to a", Take(A, 0, TwoRows, X));
        Assert.Empty(Take(A, 0, TwoRows, X));
    }

    [Fact]
    public void Another_incarnation_is_read_from_the_beginning()
    {
        Take(A, 0, TwoRows, X, Y);
        Assert.Empty(Hear(A, 2));
        Assert.Equal(["at once FetchRows(after 0) to a"], Hear(A with { Incarnation = new Incarnation(1) }, 2));
    }

    [Fact]
    public void The_end_of_one_store_moves_the_cursors_of_its_sources()
    {
        var theirs = TwoRows.Advance(new Cursor(B, 2));
        Take(A, 0, theirs, X);
        Assert.Equal(0UL, store.State.CursorOf(B));
        Take(A, 1, theirs, Y);
        Assert.Equal(2UL, store.State.CursorOf(B));
    }

    [Fact]
    public void A_copy_of_known_rows_is_not_read_to_its_end()
    {
        Take(A, 0, TwoRows, X, Y);
        Take(B, 0, StoreState.Empty.AddCopies(2, new Cursor(A, 2)), X);
        Assert.Equal(2UL, store.State.CursorOf(B));
    }

    [Fact]
    public void A_store_with_a_row_of_its_own_is_no_copy()
    {
        Take(A, 0, TwoRows, X);
        Learn(new ChosenRow("own", Three.Blue));
        Take(A, 1, TwoRows, Y);
        Assert.Equal((3UL, 1UL), (store.State.Head, store.State.CopiedThrough));
        var reader = new CanonicalReader(Three.Bytes(store.State.Write));
        Assert.Equal(store.State, StoreState.Read(ref reader));
    }

    [Fact]
    public void A_new_member_only_copies_until_it_has_caught_up()
    {
        Hear(A, 2);
        Hear(B, 2);
        Take(A, 0, TwoRows, X, Y);
        Assert.Equal((true, false), (learner.Lags(Three.WithLearner), learner.WantsValues(Three.WithLearner)));
        Take(B, 0, TwoRows, Y, X);
        Hear(B, 3);
        Assert.Equal((false, true), (learner.Lags(Three.WithLearner), learner.WantsValues(Three.WithLearner)));
    }

    [Fact]
    public void A_page_ends_before_a_hole_until_a_chosen_value_fills_it()
    {
        var wide = new StoreLearner(Self, store, pageBytes: 1000, _ => true);
        Learn(X, Y);
        store.Contents = store.Contents.Rot(Y.Name);
        Assert.Equal([X], PageAfter(0));
        Assert.Null(PageAfter(1));
        Learn(Y, Y);
        Assert.Equal([X, Y], PageAfter(0));

        List<ChosenRow>? PageAfter(ulong position)
        {
            var effects = new Effects();
            wide.On(A.Id, new FetchRows(position), effects);
            return effects.OfType<Effect.Send>().Select(send => ((Rows)send.Message).Items.ToList()).SingleOrDefault();
        }
    }

    [Fact]
    public void A_source_that_waits_at_a_hole_does_not_slow_down_the_copy_from_another()
    {
        var theirs = StoreState.Empty.Add(5);
        Take(A, 0, theirs, X, Y);
        Hear(A, 5);
        Hear(A, 5);
        Hear(B, 5);
        Assert.Contains("at once FetchRows(after 1) to b", Take(B, 0, theirs, Y));
    }

    [Theory]
    [InlineData("stored", 2, null)]
    [InlineData("unstored", 2, null)]
    [InlineData("retired", 2, null)]
    [InlineData("absent", 1, "FetchRows(after 1, names)")]
    [InlineData("a hole", 1, "FetchRows(after 1, names)")]
    [InlineData("different", 1, "FetchRows(after 1, names)")]
    public void Names_move_the_cursor_only_past_rows_that_the_store_has(string second, ulong cursor, string? request)
    {
        var comparing = new StoreLearner(Self, store, pageBytes: 1, _ => true)
        {
            ComparesNames = true,
            Unstored = name => second is "unstored" && name == Y.Name ? Y.Value : default(Value?),
        };
        Learn(X);
        if (second is "stored" or "a hole" or "different")
            Learn(second is "different" ? Y with { Value = X.Value } : Y);
        if (second is "a hole")
            store.Contents = store.Contents.Rot(Y.Name);
        if (second is "retired")
            learner.Retire(RetiredRanges.Of(new RetiredRange(Y.Name, Below: null)), new Effects());
        Assert.Equal("FetchRows(after 0, names)", Request(effects => comparing.Hear(A, 2, effects)));

        Assert.Equal(request, TakeNames(0, X, Y));

        Assert.Equal(cursor, store.State.CursorOf(A));
        Assert.True(request is not null || store.Contents.Has(Y.Name));
        if (request is null)
            return;
        Assert.Equal("FetchRows(after 1)", TakeNames(1, Y));
        Assert.Equal("FetchRows(after 1)", Request(effects => comparing.Hear(A, 2, effects)));

        string? TakeNames(ulong after, params ChosenRow[] rows) => Request(effects =>
            comparing.On(A.Id, new Rows(A, after, default, TwoRows) { Names = new([.. rows.Select(RowName.Of)]) }, effects));

        static string? Request(Action<Effects> act)
        {
            var effects = new Effects();
            act(effects);
            return effects.OfType<Effect.Send>().SingleOrDefault()?.Message.ToString();
        }
    }

    private void Learn(params ChosenRow[] rows) => learner.Learn(rows, new Effects());

    private string[] Hear(Member voter, ulong head) => Three.Effects(effects => learner.Hear(voter, head, effects));

    private string[] Take(Member source, ulong after, StoreState state, params ChosenRow[] rows) =>
        Three.Effects(effects => learner.On(source.Id, new Rows(source, after, new([.. rows]), state), effects));
}
