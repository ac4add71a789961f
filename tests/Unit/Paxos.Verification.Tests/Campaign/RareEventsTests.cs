using Paxos.TestKit.Campaign;

namespace Paxos.Verification.Tests.Campaign;

[TakesLong]
[Trait("Tier", "ci")]
public sealed class RareEventsTests
{
    [Fact]
    public async Task A_campaign_of_whole_nodes_breaks_no_invariant_and_everything_rare_has_happened()
    {
        var result = await NodeCampaign.RunAsync(firstSeed: 1, runs: 80, cores: 1, seed => CampaignRun.RunAsync(seed));

        Assert.True(result.Failed is null, $"Seed {result.Failed?.Run.Seed}: {result.Failed?.Run.Failure}\n{result.Failed?.Run.Report}");
        Assert.Empty(result.Never);
    }
}
