using Paxos.Verification.Campaign;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.Campaign;

[TakesLong]
[Trait("Tier", "nightly")]
public sealed class HealingCampaignTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_four_invariants_hold_in_a_hundred_runs_with_self_healing()
    {
        var result = await NodeCampaign.RunAsync(
            firstSeed: 1, runs: 100, cores: 2, run => CampaignRun.RunAsync(run * CampaignRun.HealsEvery));

        Assert.True(result.Failed is null, $"Seed {result.Failed?.Run.Seed}: {result.Failed?.Run.Failure}\n{result.Failed?.Run.Report}");
        string[] mishaps = [Rare.ReplacedInHaste, Rare.AddressReused, Rare.KeptVolume, Rare.LateVolume, Rare.FounderBehindProxy];
        foreach (var mishap in mishaps)
        {
            Assert.DoesNotContain(mishap, result.Never);
            output.WriteLine($"{result.Counts[mishap]} of {result.Runs} runs: {mishap}");
        }
    }
}
