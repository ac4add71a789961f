using Xunit.Abstractions;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>A search from seed 1 finds each seeded bug for the simulator. Most changes would outdate a recorded seed.</summary>
[TakesLong]
[Trait("Tier", "mutation")]
public sealed class SimulatedBugTests(ITestOutputHelper output)
{
    // The rarest bug needs several hundred runs. A search that is 20 times as long as the mean fails with a probability of e^-20.
    private const int BudgetRuns = 15_000;

    public static TheoryData<string> Bugs => [.. SeededBug.All.Where(bug => bug.Simulator is not null).Select(bug => bug.Name).Order()];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_mistake_is_found_by_name_in_a_simulated_storm(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);

        // A bug may break another invariant first.
        var seed = Enumerable.Range(1, BudgetRuns).FirstOrDefault(seed => BrokenInvariant(core, seed) == bug.Breaks);

        Assert.True(seed > 0, $"{BudgetRuns} runs did not break {bug.Breaks}.");
        output.WriteLine($"{bug.Mistake}\nFound in {seed} of {BudgetRuns} runs.\n{core.Simulate(seed, bug.Simulator!)}");
        Assert.True(BrokenInvariant(Core.WithoutBug, seed) is null, $"Seed {seed} fails without the seeded bug too.");

        string? BrokenInvariant(Core simulated, int seed) => simulated.Simulate(seed, bug.Simulator!).Broken?.Invariant.ToString();
    }
}
