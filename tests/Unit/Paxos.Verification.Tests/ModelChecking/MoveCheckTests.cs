using Paxos.Verification.ModelChecking;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.ModelChecking;

/// <summary>The same for decisions while their voters change. The numbers are approved, as in <see cref="ExhaustiveCheckTests"/>.</summary>
public sealed class MoveCheckTests(ITestOutputHelper output)
{
    public static IEnumerable<object[]> Approved => new TheoryData<MoveCheckOptions, int, int>
    {
        { new MoveCheckOptions { Voters = 2 }, 8_282, 29 },
        { new MoveCheckOptions { Voters = 2, Crashes = 1 }, 43_278, 31 },
    };

    [Theory]
    [MemberData(nameof(Approved), DisableDiscoveryEnumeration = true)]
    [Trait("Tier", "ci")]
    internal void No_interleaving_of_a_change_of_voters_decides_twice(MoveCheckOptions options, int states, int depth)
    {
        var result = MoveCheck.Run(options);
        output.WriteLine(result.ToString());
        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
        Assert.True(result.LastOpened > 0);
        Assert.Equal((states, depth), (result.States, result.Depth));
    }

    [Fact]
    public void A_check_of_changing_voters_that_hits_its_cap_shows_nothing()
    {
        var result = MoveCheck.Run(new MoveCheckOptions { MaxStates = 1_000 });
        Assert.False(result.IsComplete);
        Assert.Contains("proves nothing", result.ToString(), StringComparison.Ordinal);
    }
}
