using Paxos.Scenarios.Invariants;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>
/// The exhaustive check finds each seeded bug in the core, so a check without findings means something. <see cref="SimulatedBugTests"/> has
/// the bugs for the simulator.
/// </summary>
[TakesLong]
[Trait("Tier", "mutation")]
public sealed class SeededBugTests(ITestOutputHelper output)
{
    private static readonly string[] Kinds = ["log", "epoch", "store"];

    public static TheoryData<string> Bugs => [.. Names(null)];

    public static TheoryData<string> LogBugs => [.. Names("log")];

    public static TheoryData<string> EpochBugs => [.. Names("epoch")];

    public static TheoryData<string> StoreBugs => [.. Names("store")];

    private static IEnumerable<SeededBug> All =>
        SeededBug.All.Where(bug => bug is { Spec: null, Scenario: null, IsForCampaign: false } or { Options.Count: > 0 });

    private static IEnumerable<string> Names(string? kind) => All
        .Where(bug => bug.Simulator is null)
        .Select(bug => bug.Name)
        .Where(name => Array.Find(Kinds, one => name.Contains($"-{one}-", StringComparison.Ordinal)) == kind)
        .Order();

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_mistake_is_found_by_name_and_its_scenario_shows_it_again(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var result = core.Check(bug.Options);
        output.WriteLine($"{bug.Mistake}\n{result}");
        Assert.NotNull(result.Violation);
        Assert.Equal(bug.Breaks, result.Violation.Invariant.ToString());

        var run = core.Play(result.Violation.Scenario);
        output.WriteLine(run.Course);
        Assert.Equal(bug.Breaks, run.Broken?.Invariant.ToString());
    }

    [Theory]
    [MemberData(nameof(LogBugs))]
    public void A_mistake_in_the_log_is_found_by_name(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var result = core.CheckLog(bug.Options);
        output.WriteLine($"{bug.Mistake}\n{result}");
        Assert.NotNull(result.Violation);
        Assert.Equal(bug.Breaks, result.Violation.Invariant.ToString());
    }

    [Theory]
    [MemberData(nameof(EpochBugs))]
    public void A_mistake_in_a_change_of_voters_is_found_by_name(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var result = core.CheckMove(bug.Options);
        output.WriteLine($"{bug.Mistake}\n{result}");
        Assert.NotNull(result.Violation);
        Assert.Equal(bug.Breaks, result.Violation.Invariant.ToString());
    }

    [Theory]
    [MemberData(nameof(StoreBugs))]
    public void A_mistake_in_the_store_of_decisions_is_found_by_name(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var result = core.CheckStore(bug.Options);
        output.WriteLine($"{bug.Mistake}\n{result}");
        Assert.NotNull(result.Violation);
        Assert.Equal(bug.Breaks, result.Violation.Invariant.ToString());
    }

    [Fact]
    public void Every_invariant_is_broken_by_a_mistake()
    {
        var broken = All.Where(bug => bug.Simulator is null).Select(bug => bug.Breaks);
        Assert.Equal(Enum.GetNames<Invariant>().Order(), broken.Distinct().Order());
    }

    [Theory]
    [InlineData("proposers=2 rounds=1 crashes=1")]
    [InlineData("proposers=1 readers=1 rounds=1 crashes=1")]
    public void The_core_as_it_is_passes_in_the_same_harness(string options)
    {
        using var core = new Core(bug: null);
        var result = core.Check(SeededBug.ParseOptions(options));
        Assert.True(result.IsComplete, (string)result.ToString());
    }
}
