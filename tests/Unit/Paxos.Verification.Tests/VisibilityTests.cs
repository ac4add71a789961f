using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests;

public sealed class VisibilityTests
{
    [Fact]
    public void The_assembly_has_no_public_type() => Assert.Empty(typeof(LogSimulation).Assembly.GetExportedTypes());
}
