using Paxos.Scenarios.Invariants;
namespace Paxos.Verification.Simulation;

internal sealed class SimulatedDisk(SimulatedNode node, LogSimulation world)
{
    public const string Event = "an event";
    public const string Snapshot = "a snapshot";

    private long slowUntilUs;
    private long fullUntilUs;
    private bool failsOnce;

    public ulong Written { get; set; }

    /// <summary>The name of this failure in <see cref="Marks"/>.</summary>
    public static string Mark(string what) => $"{what} could not be written";

    public void SlowDown(long us) => slowUntilUs = world.Schedule.NowUs + us;

    /// <summary>All writes fail for this time. At least one write fails, even if it comes later.</summary>
    public void Fail(long us)
    {
        failsOnce = true;
        fullUntilUs = world.Schedule.NowUs + us;
    }

    public void Heal() => (slowUntilUs, fullUntilUs, failsOnce) = (0, 0, false);

    public long DrawWriteUs() =>
        world.Schedule.NowUs < slowUntilUs ? world.Random.Next(5_000, 100_000)
        : world.Network.IsBad && world.Random.NextDouble() < world.Options.SlowWrites ? world.Random.Next(1_000, 100_000)
        : world.Random.Next(50, 1_000);

    public bool Fails(string what)
    {
        if (!failsOnce && world.Schedule.NowUs >= fullUntilUs)
            return false;
        failsOnce = false;
        world.Trace($"fault: {node.Id} could not write {what}");
        world.Marks.Hit(Mark(what));
        return true;
    }
}
