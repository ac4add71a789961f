using System.Globalization;
using Paxos.Verification.Simulation;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.Simulation;

/// <summary>
/// Runs clusters that store leases, with random faults, while owners rely on their leases. <c>PAXOS_LEASE_SEEDS=first..last</c> selects
/// other seeds.
/// </summary>
[Trait("Tier", "ci")]
public sealed class LeaseSimulationTests(ITestOutputHelper output)
{
    private static readonly string? Chosen = Environment.GetEnvironmentVariable("PAXOS_LEASE_SEEDS");

    private static readonly (int First, int Last) Seeds = Chosen?.Split("..") is [var first, var last]
        ? (int.Parse(first, CultureInfo.InvariantCulture), int.Parse(last, CultureInfo.InvariantCulture))
        : (1, 30);

    [Fact]
    public void No_two_owners_rely_on_one_lease_and_everything_rare_has_happened()
    {
        var sometimes = LeaseMarks.All.ToDictionary(what => what, _ => 0);
        var broken = new List<SimulationResult>();
        for (var seed = Seeds.First; seed <= Seeds.Last; seed++)
        {
            var result = LogSimulation.Run(seed, SimulationOptions.DrawWithLeases(seed));
            if (result.Broken is not null)
                broken.Add(result);
            foreach (var what in LeaseMarks.All)
                sometimes[what] += result.Sometimes.GetValueOrDefault(what);
        }
        foreach (var (what, count) in sometimes)
            output.WriteLine($"{count,8} {what}");
        Assert.Empty(broken);
        Assert.DoesNotContain(sometimes, mark => mark.Value == 0);
    }
}
