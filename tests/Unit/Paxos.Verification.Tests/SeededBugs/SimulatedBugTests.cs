using Xunit.Abstractions;

namespace Paxos.Verification.Tests.SeededBugs;

[TakesLong]
[Trait("Tier", "nightly")]
public sealed class SimulatedBugTests(ITestOutputHelper output)
{
    public static TheoryData<string> Bugs => [.. SeededBug.All.Where(bug => bug.Spec is null && bug.Seeds is not null).Select(bug => bug.Name).Order()];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_mistake_is_found_by_name_in_a_simulated_storm(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var result = core.Simulate(bug.Seeds!.Value.First, bug.Seeds.Value.Last, bug.Storms);
        Assert.NotNull(result);
        output.WriteLine($"{bug.Mistake}\n{result}");
        Assert.Equal(bug.Breaks, result!.Broken.Invariant.ToString());
    }
}
