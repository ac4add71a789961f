using Paxos.Scenarios.Playback;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests;

public sealed class VisibilityTests
{
    [Theory]
    [InlineData(typeof(LogSimulation))]
    [InlineData(typeof(Scenario))]
    public void The_assembly_has_no_public_type(Type inside) => Assert.Empty(inside.Assembly.GetExportedTypes());
}
