using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.Simulation;

public sealed class RaftSimulationTests
{
    [Fact]
    [Trait("Tier", "ci")]
    public void The_leader_is_asked_about_a_change_of_the_members_that_is_in_force_but_not_done()
    {
        var result = Torture.Run(seed: 1, steps: 300_000, draw: Raft);

        Assert.Null(result.Broken);
        Assert.NotEqual(0, result.Sometimes[LogMarks.DoneLater]);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void The_invariants_hold_and_every_rare_event_happens()
    {
        var result = Torture.Run(seed: 1, steps: 5_000_000, draw: Raft);

        Assert.Null(result.Broken);
        Assert.Empty(result.Never);
    }

    private static SimulationOptions Raft(int seed) => SimulationOptions.DrawAny(seed) with { Protocol = "raft" };
}
