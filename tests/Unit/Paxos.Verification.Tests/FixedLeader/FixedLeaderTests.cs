using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Checking.Log;
using Paxos.TestKit.Protocols;
using Paxos.TestKit.Scenarios;
using Paxos.TestKit.Simulation;
using Xunit.Abstractions;

namespace Paxos.Verification.Tests.FixedLeader;

public sealed class FixedLeaderTests(ITestOutputHelper output)
{
    static FixedLeaderTests()
    {
        TestedProtocol.Add(new TestedFixedLeader("fixed", new FixedLeaderProtocol()));
        TestedProtocol.Add(new TestedFixedLeader("forgetful", new ForgetfulProtocol()));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void The_simulator_runs_another_protocol()
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var result = LogSimulation.Run(seed, new SimulationOptions { Protocol = "fixed", Faults = [], Learners = seed % 2 });

            Assert.Null(result.Broken);
            Assert.True(result.Slots > 100, $"seed {seed} chose only {result.Slots} slots");
        }
    }

    [Fact]
    public void A_scenario_plays_another_protocol()
    {
        const string file = """
            log a b c protocol=fixed
            run
            expect leader a
            submit b color=blue
            deliver Submit b->a
            deliver Store(2) a->c
            deliver Stored(2) c->a
            run
            expect chosen 3 color=blue
            expect answer b done, version 1
            expect holds c color=blue
            """;

        Scenario.Parse(file, "fixed.txt").Run();
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1)]
    public void The_exhaustive_check_visits_every_state_of_another_protocol(int slots, int snapshots)
    {
        var result = LogCheck.Run(new LogCheckOptions { Protocol = "fixed", Slots = slots, Snapshots = snapshots });

        output.WriteLine(result.ToString());
        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
        Assert.True(result.States > 1_000, $"There were only {result.States} states.");
    }

    [Fact]
    public void The_exhaustive_check_finds_a_mistake_in_another_protocol()
    {
        var result = LogCheck.Run(new LogCheckOptions { Protocol = "forgetful", Snapshots = 1 });

        output.WriteLine(result.ToString());
        Assert.Equal(Invariant.OneValueABallot, result.Violation?.Invariant);
    }

    /// <summary>
    /// Does not say which events hold entries. So the journal deletes entries that are still needed, as soon as it deletes older ones.
    /// </summary>
    private sealed class ForgetfulProtocol : FixedLeaderProtocol, ILogProtocol
    {
        ulong? ILogProtocol.SlotOf(Event @event) => null;
    }
}
