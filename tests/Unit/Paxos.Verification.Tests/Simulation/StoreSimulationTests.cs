using Paxos.TestKit.Protocols;
using Paxos.TestKit.Simulation;

namespace Paxos.Verification.Tests.Simulation;

public sealed class StoreSimulationTests
{
    [Fact]
    [Trait("Tier", "ci")]
    public void The_invariants_hold_and_every_rare_event_of_the_store_happens()
    {
        var result = Torture.Run(seed: 1, steps: 750_000, draw: SimulationOptions.DrawWithStore);

        Assert.Null(result.Broken);
        Assert.Empty(result.Never.Intersect(StoreMarks.All));
    }

    [Fact]
    public void A_storm_file_keeps_the_time_of_the_switch()
    {
        var file = new StormFile(LogInvariant.Progress, "", 1, SimulationOptions.DrawWithStore(1));

        Assert.Equal(file.Options.StoreFrom!.Value, StormFile.Parse(file.Write()).Options.StoreFrom);
    }
}
