using Paxos.Verification.ModelChecking;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.ModelChecking;

/// <summary>
/// Every interleaving within these bounds keeps every invariant. The numbers of states and the depths are approved. If you change them,
/// explain it in the review.
/// </summary>
public sealed class ExhaustiveCheckTests(ITestOutputHelper output)
{
    public static IEnumerable<object[]> Approved => new TheoryData<CheckOptions, int, int>
    {
        { new CheckOptions { Acceptors = 1, Proposers = 1, Crashes = 2 }, 102, 12 },
        { new CheckOptions { Proposers = 1, Readers = 1 }, 146_854, 37 },
        { new CheckOptions { Learners = 1, Rounds = 1 }, 19_542, 25 },
    };

    [Theory]
    [MemberData(nameof(Approved), DisableDiscoveryEnumeration = true)]
    [Trait("Tier", "ci")]
    internal void Every_invariant_holds_in_every_state(CheckOptions options, int states, int depth)
    {
        var result = ExhaustiveCheck.Run(options);
        output.WriteLine(result.ToString());
        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
        Assert.Equal((states, depth), (result.States, result.Depth));
    }

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void Every_invariant_holds_with_the_default_bounds() => Every_invariant_holds_in_every_state(new(), 1_869_403, 43);

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void Every_invariant_holds_with_two_proposers_and_a_reader() =>
        Every_invariant_holds_in_every_state(new() { Readers = 1, Rounds = 1 }, 556_673, 33);

    [Fact]
    public void A_check_that_hits_its_cap_shows_nothing()
    {
        var result = ExhaustiveCheck.Run(new CheckOptions { MaxStates = 1_000 });
        Assert.False(result.IsComplete);
        Assert.Contains("proves nothing", result.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 4, 0, 2, "proposers")]
    [InlineData(6, 2, 0, 2, "acceptors")]
    [InlineData(3, 2, 2, 2, "readers")]
    [InlineData(3, 2, 0, 0, "rounds")]
    public void A_bound_out_of_range_is_refused_by_name(int acceptors, int proposers, int readers, int rounds, string what)
    {
        var options = new CheckOptions { Acceptors = acceptors, Proposers = proposers, Readers = readers, Rounds = rounds };
        var e = Assert.Throws<ArgumentException>(() => ExhaustiveCheck.Run(options));
        Assert.Contains(what, e.Message, StringComparison.Ordinal);
    }
}
