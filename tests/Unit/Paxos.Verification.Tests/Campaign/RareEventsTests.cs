using Paxos.Verification.Campaign;

namespace Paxos.Verification.Tests.Campaign;

[TakesLong]
public sealed class RareEventsTests
{
    [Fact]
    [Trait("Tier", "nightly")]
    public Task A_short_campaign_of_whole_nodes_breaks_no_invariant() => CheckInvariantsAsync(firstSeed: 81, runs: 20);

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_campaign_of_whole_nodes_breaks_no_invariant_and_everything_rare_has_happened() =>
        Assert.Empty((await CheckInvariantsAsync(firstSeed: 1, runs: 80)).Never);

    private static async Task<NodeCampaignResult> CheckInvariantsAsync(int firstSeed, int runs)
    {
        var result = await NodeCampaign.RunAsync(firstSeed, runs, cores: 1, seed => CampaignRun.RunAsync(seed));

        Assert.True(result.Failed is null, $"Seed {result.Failed?.Run.Seed}: {result.Failed?.Run.Failure}\n{result.Failed?.Run.Report}");
        return result;
    }
}
