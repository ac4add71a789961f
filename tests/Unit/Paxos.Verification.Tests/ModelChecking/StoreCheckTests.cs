using Paxos.Verification.ModelChecking;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.ModelChecking;

/// <summary>Checks the store of decisions. The numbers are approved, as in <see cref="ExhaustiveCheckTests"/>.</summary>
public sealed class StoreCheckTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Tier", "ci")]
    public void No_hand_over_forgets_a_vote() => Check(new() { Crashes = 1, Sweeps = 1, Checkpoints = 1 }, 220_271, 17);

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void A_voter_that_stays_gets_every_decision() => Check(new() { Nodes = 2, Learns = 2, Crashes = 1, Delays = 1 }, 488_063, 54);

    [Fact]
    [Trait("Tier", "ci")]
    public void A_new_voter_gets_every_decision() => Check(new() { Nodes = 3 }, 52_474, 62);

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void Rows_reach_a_new_voter_through_another_one() => Check(new() { Nodes = 3, Relays = 1, Learns = 2 }, 480_213, 69);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_late_page_completes_a_restarted_copy() =>
        Check(new() { Nodes = 3, Relays = 1, Crashes = 1, Delays = 1 }, 77_667, 55);

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void No_cursor_passes_a_missing_row() =>
        Check(new() { Nodes = 3, Changes = 0, Learns = 2, Heartbeats = 5 }, 408_853, 27);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_hole_looks_like_an_undecided_name() => Check(new() { Crashes = 1, Sweeps = 1, Rots = 1 }, 28_418, 15);

    [Fact]
    [Trait("Tier", "ci")]
    public void A_voter_that_stays_gets_every_decision_despite_holes() => Check(new() { Nodes = 2, Learns = 3, Rots = 2 }, 172_763, 39);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_cursor_passes_a_hole() =>
        Check(new() { Nodes = 3, Changes = 0, Learns = 3, Heartbeats = 2, Rots = 1 }, 220_687, 19);

    [Theory]
    [InlineData(0, 0, 1, 85_901, 21)]
    [InlineData(1, 0, 0, 27_449, 22)]
    [InlineData(0, 1, 0, 141_417, 25)]
    [Trait("Tier", "nightly")]
    public void No_page_of_names_moves_a_cursor_past_a_missing_row(int rots, int retires, int delays, int states, int depth) =>
        Check(
            new() { Nodes = 2, Changes = 0, Names = 1, Learns = 3, Heartbeats = 2, Rots = rots, Retires = retires, Delays = delays },
            states,
            depth);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_retired_name_looks_undecided() => Check(new() { Crashes = 1, Sweeps = 1, Retires = 1 }, 116_257, 17);

    [Fact]
    [Trait("Tier", "ci")]
    public void A_voter_that_stays_gets_each_row_or_its_range() =>
        Check(new() { Nodes = 2, Learns = 1, Retires = 1, Crashes = 1 }, 24_834, 45);

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void A_new_voter_gets_each_row_or_its_range() => Check(new() { Nodes = 3, Relays = 1, Learns = 1, Retires = 1 }, 449_269, 67);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_cursor_passes_a_missing_range() =>
        Check(new() { Nodes = 3, Changes = 0, Learns = 2, Heartbeats = 2, Retires = 1 }, 180_918, 21);

    [Fact]
    [Trait("Tier", "ci")]
    public void Ranges_in_parts_reach_the_next_voters() => Check(new() { Nodes = 2, Learns = 1, Retires = 2 }, 79_598, 45);

    [Fact]
    [Trait("Tier", "ci")]
    public void No_cursor_passes_a_missing_part_of_the_ranges() =>
        Check(new() { Nodes = 3, Changes = 0, Learns = 1, Heartbeats = 2, Retires = 2 }, 235_422, 21);

    [Fact]
    [Trait("Tier", "ci")]
    public void A_late_page_does_not_rely_on_lost_ranges() =>
        Check(new() { Nodes = 2, Changes = 0, Heartbeats = 1, Retires = 2, Delays = 2, Crashes = 1 }, 18_531, 15);

    [Theory]
    [InlineData(4, 0, 193_598, 17)]
    [Trait("Tier", "ci")]
    public void No_promise_in_a_block_is_forgotten(int block, int exactNames, int states, int depth) =>
        Check(new() { Crashes = 1, Sweeps = 1, Checkpoints = 1, Block = block, ExactNames = exactNames }, states, depth);

    [Fact]
    [Trait("Tier", "nightly")]
    public void No_promise_is_forgotten_when_the_blocks_begin() => No_promise_in_a_block_is_forgotten(2, 1, 390_360, 18);

    [Theory]
    [InlineData(2, 462, 27)]
    [InlineData(3, 11_580, 53)]
    [Trait("Tier", "ci")]
    public void No_block_of_promises_hides_a_decision_from_the_next_voters(int nodes, int states, int depth) =>
        Check(new() { Nodes = nodes, Relays = nodes - 2, Crashes = 1, Block = 4 }, states, depth);

    private void Check(StoreCheckOptions options, int states, int depth)
    {
        var result = StoreCheck.Run(options);
        output.WriteLine(result.ToString());
        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
        Assert.True(result.Goals > 0);
        Assert.Equal((states, depth), (result.States, result.Depth));
    }
}
