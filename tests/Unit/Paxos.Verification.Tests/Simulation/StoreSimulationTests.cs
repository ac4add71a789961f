using Paxos.Protocol.Log;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.Simulation;

public sealed class StoreSimulationTests
{
    private static readonly SimulationOptions[] Drawn = [.. Enumerable.Range(1, 1_000).Select(SimulationOptions.DrawAny)];

    [Fact]
    [Trait("Tier", "ci")]
    public void The_invariants_hold_and_every_rare_event_of_the_store_and_the_import_happens()
    {
        var result = Torture.Run(seed: 1, steps: 750_000, draw: SimulationOptions.DrawWithOldData);

        Assert.Null(result.Broken);
        Assert.Empty(result.Never.Intersect([.. StoreMarks.All, .. OldDataMarks.All]));
    }

    // The others must switch to the store before their runs end.
    [Fact]
    public void Nine_of_ten_clusters_with_decisions_are_founded_with_the_store_and_the_newest_rules()
    {
        var founded = Drawn.Where(options => options.Deciders > 0).Select(options => options.Genesis).ToList();

        Assert.InRange(founded.Count(genesis => genesis.HasStore), founded.Count * 0.9, founded.Count);
        Assert.InRange(Drawn.Count(options => options.Genesis.FirstRules == LogRules.Newest), 900, 920);
    }

    [Fact]
    public void A_campaign_draws_old_entries_of_all_earlier_rules() => Assert.Equal(
        Enumerable.Range(0, (int)LogRules.Oldest),
        Drawn.Select(options => options.OldData).OfType<OldDataOptions>().Select(old => (int)old.Rules).Distinct().Order());

    [Fact]
    public void A_campaign_draws_retirements_rot_and_transactions()
    {
        Assert.InRange(Drawn.Count(options => options is { Retires: true, Deciders: > 0 }), 100, 500);
        Assert.InRange(Drawn.Count(options => options is { Rots: true, Deciders: > 0 }), 100, 500);
        Assert.InRange(Drawn.Count(options => options.KeySetCallers > 0), 80, 500);
    }
}
