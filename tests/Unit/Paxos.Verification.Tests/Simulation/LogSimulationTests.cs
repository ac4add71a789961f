using System.Globalization;
using Paxos.Verification.Simulation;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.Simulation;

/// <summary>Runs one simulated cluster with random faults for each seed. <c>PAXOS_SEEDS=first..last</c> selects other seeds.</summary>
[TakesLong]
[Trait("Tier", "ci")]
public sealed class LogSimulationTests(ITestOutputHelper output)
{
    private static readonly (int First, int Last) Seeds = Environment.GetEnvironmentVariable("PAXOS_SEEDS")?.Split("..") is [var first, var last]
        ? (int.Parse(first, CultureInfo.InvariantCulture), int.Parse(last, CultureInfo.InvariantCulture))
        : (1, 400);

    [Fact]
    public void The_invariants_hold_in_any_weather_and_everything_rare_has_happened()
    {
        var sometimes = LogSimulation.RareThings.Except(LeaseMarks.All).ToDictionary(what => what, _ => 0);
        var broken = new List<SimulationResult>();
        for (var seed = Seeds.First; seed <= Seeds.Last; seed++)
        {
            var result = LogSimulation.Run(seed);
            if (result.Broken is not null)
                broken.Add(result);
            foreach (var (what, count) in result.Sometimes)
                sometimes[what] = sometimes.GetValueOrDefault(what) + count;
        }
        foreach (var (what, count) in sometimes)
            output.WriteLine($"{count,8} {what}");
        Assert.Empty(broken);
        Assert.DoesNotContain(sometimes, mark => mark.Value == 0);
    }

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void A_cluster_with_old_data_raises_its_rules_before_any_new_command(string protocol) => Assert.All(
        Enumerable.Range(Seeds.First, (Seeds.Last - Seeds.First) / 20 + 1),
        seed =>
        {
            var result = LogSimulation.Run(seed, SimulationOptions.DrawWithOldData(seed) with { Protocol = protocol });
            Assert.True(result.Broken is null, result.ToString());
            Assert.True(result.Sometimes[LogMarks.RulesUsed] > 0);
        });
}
