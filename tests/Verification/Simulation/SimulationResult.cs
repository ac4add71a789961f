using Paxos.Scenarios.Invariants;
namespace Paxos.Verification.Simulation;

/// <summary>The result of a simulation. The same seed and options give the same result.</summary>
/// <param name="Broken">The broken invariant that ended the run, or null.</param>
/// <param name="Sometimes">How often each rare event happened. An event that never happened was not tested.</param>
/// <param name="Slots">The length of the log.</param>
/// <param name="Steps">The number of messages, writes, timers and other steps.</param>
/// <param name="Faults">The faults that happened before the end.</param>
/// <param name="Trace">One line for each event, if <see cref="SimulationOptions.IsTraced"/> is set.</param>
internal sealed record SimulationResult(
    int Seed,
    BrokenLogInvariant? Broken,
    IReadOnlyDictionary<string, int> Sometimes,
    ulong Slots,
    long Steps,
    IReadOnlyList<PlannedFault> Faults,
    IReadOnlyList<string> Trace)
{
    public override string ToString() => Broken is null ? $"seed {Seed}: {Slots} slots" : $"seed {Seed}: {Broken}";
}
