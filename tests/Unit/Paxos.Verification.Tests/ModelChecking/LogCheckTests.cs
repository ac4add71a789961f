using Paxos.Verification.ModelChecking;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.ModelChecking;

/// <summary>
/// Every interleaving within these bounds keeps every invariant. The numbers are approved, as in
/// <see cref="ExhaustiveCheckTests"/>.
/// </summary>
[TakesLong]
public sealed class LogCheckTests(ITestOutputHelper output)
{
    public static IEnumerable<object[]> Approved => new TheoryData<LogCheckOptions, int, int>
    {
        { new LogCheckOptions { Crashes = 0 }, 92_428, 21 },
        { new LogCheckOptions { Slots = 1, Commands = 0 }, 36_740, 20 },
        { new LogCheckOptions { Proposers = 1, Ballots = 2 }, 76_805, 24 },
        { new LogCheckOptions { Proposers = 1, Slots = 1, Commands = 0, Snapshots = 1 }, 11_742, 15 },
        { new LogCheckOptions { Proposers = 1, Snapshots = 1, Crashes = 0 }, 70_295, 17 },
        { new LogCheckOptions { Proposers = 1, Slots = 3, Commands = 0, Crashes = 0, Reconfigurations = 1 }, 15_839, 22 },
    };

    [Theory]
    [MemberData(nameof(Approved), DisableDiscoveryEnumeration = true)]
    [Trait("Tier", "ci")]
    internal void Every_invariant_holds_in_every_state_of_the_log(LogCheckOptions options, int states, int depth)
    {
        var result = LogCheck.Run(options);
        output.WriteLine(result.ToString());
        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
        Assert.Equal((states, depth), (result.States, result.Depth));
    }

    [Fact]
    [Trait("Tier", "nightly")]
    [Trait("Size", "large")]
    public void Every_invariant_holds_with_two_proposers_and_a_crash() =>
        Every_invariant_holds_in_every_state_of_the_log(new() { Commands = 0 }, 604_590, 25);

    [Theory]
    [InlineData(2, 1, 78_090, 25)]
    [InlineData(1, 2, 64_456, 24)]
    [Trait("Tier", "ci")]
    public void Every_invariant_holds_in_every_state_of_a_log_with_Raft(int candidates, int elections, int states, int depth) =>
        Every_invariant_holds_in_every_state_of_the_log(
            LogCheckOptions.For("raft") with { Proposers = candidates, Ballots = elections }, states, depth);

    [Theory]
    [InlineData("paxos", 2_370_349, 27)]
    [InlineData("raft", 2_000_110, 27)]
    [Trait("Tier", "nightly")]
    public void No_command_is_chosen_before_the_log_rules(string protocol, int states, int depth) =>
        Every_invariant_holds_in_every_state_of_the_log(
            new LogCheckOptions { Protocol = protocol, Slots = 3, Crashes = 0, HasFirstRules = true }, states, depth);

    [Theory]
    [InlineData(1, 1, 9_405, 16)]
    [InlineData(2, 0, 126_500, 23)]
    [Trait("Tier", "nightly")]
    public void Every_invariant_holds_while_the_leader_holds_Chosen_back(int proposers, int commands, int states, int depth) =>
        Every_invariant_holds_in_every_state_of_the_log(
            new LogCheckOptions { Proposers = proposers, Commands = commands, Crashes = commands, HasIdleFollowers = true }, states, depth);

    [Theory]
    [InlineData("paxos", 2, 0, 0, 99_336, 23)]
    [InlineData("raft", 2, 1, 0, 257_770, 27)]
    [Trait("Tier", "ci")]
    public void A_read_for_which_a_follower_vouches_is_linearizable(
        string protocol, int slots, int crashes, int changes, int states, int depth) =>
        Every_invariant_holds_in_every_state_of_the_log(
            LogCheckOptions.For(protocol) with { Reads = 1, Slots = slots, Crashes = crashes, Reconfigurations = changes },
            states,
            depth);

    [Theory]
    [InlineData("paxos", 0, 99_336, 23)]
    [InlineData("raft", 1, 232_130, 27)]
    [Trait("Tier", "ci")]
    public void A_read_with_two_messages_is_linearizable(string protocol, int crashes, int states, int depth) =>
        Every_invariant_holds_in_every_state_of_the_log(
            LogCheckOptions.For(protocol) with { Reads = 2, Slots = 2, Crashes = crashes }, states, depth);

    [Theory]
    [InlineData(2, 1, 0, 2_375_597, 27)]
    [InlineData(4, 0, 1, 3_461_762, 35)]
    [Trait("Tier", "nightly")]
    public void That_read_is_linearizable_after_a_crash_or_a_change_of_voters(int slots, int crashes, int changes, int states, int depth) =>
        A_read_for_which_a_follower_vouches_is_linearizable("paxos", slots, crashes, changes, states, depth);

    [Fact]
    public void A_check_of_the_log_that_hits_its_cap_shows_nothing()
    {
        var result = LogCheck.Run(new LogCheckOptions { MaxStates = 1_000 });
        Assert.False(result.IsComplete);
        Assert.Contains("proves nothing", result.ToString(), StringComparison.Ordinal);
    }
}
