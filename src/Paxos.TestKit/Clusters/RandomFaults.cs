using System.Globalization;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>The faults that <see cref="SimulatedCluster.ExploreAsync"/> may draw.</summary>
[Flags]
public enum FaultKinds
{
    None = 0,

    /// <summary>A process is killed, and starts again later.</summary>
    Crash = 1,

    /// <summary>The same, and its disk loses what was not synced.</summary>
    PowerLoss = 2,

    /// <summary>A process stops in order, as in a deployment, and starts again later.</summary>
    Stop = 4,

    /// <summary>A process stands still, as in a long garbage collection.</summary>
    Pause = 8,

    /// <summary>A node is cut off, in one direction or in both.</summary>
    Partition = 16,

    /// <summary>A third of the messages of Paxos from and to a node are lost.</summary>
    MessageLoss = 32,

    /// <summary>Each write to a disk takes up to half a second.</summary>
    SlowDisk = 64,

    All = Crash | PowerLoss | Stop | Pause | Partition | MessageLoss | SlowDisk,
}

/// <summary>Draws faults by the seed, and keeps their list for the report of a failure.</summary>
internal sealed class RandomFaults(SimulatedCluster cluster, FaultKinds allowed) : IRunPart
{
    // A long fault outlasts the default timeout of a lock, so that another node takes over meanwhile.
    private static readonly (TimeSpan Min, TimeSpan Max) Long = (TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(22));
    private static readonly (TimeSpan Min, TimeSpan Max) Short = (TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(3));

    private readonly SeededRandom random = VirtualTime.Run.Loop.Random.Fork();
    private readonly FaultKinds[] kinds = [.. Enum.GetValues<FaultKinds>().Where(kind => int.IsPow2((int)kind) && allowed.HasFlag(kind))];
    private readonly List<string> healthy = [.. cluster.Up];
    private readonly List<string> happened = [];

    public async Task<IReadOnlyList<string>> RunAsync(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(duration, TimeSpan.Zero);
        if (kinds.Length == 0 || healthy.Count == 0)
            throw new ArgumentException(kinds.Length == 0 ? "Name at least one kind of fault." : "No node is up.");
        VirtualTime.Run.Add(this);
        var end = VirtualTime.Elapsed + duration;
        // The second series is sparse, so that a majority is healthy most of the time.
        await Task.WhenAll(
            RunSeriesAsync(end, maxGap: Min(Short.Max, duration / 2), chanceOfLong: 0.5),
            RunSeriesAsync(end, maxGap: 2 * Long.Max, chanceOfLong: 0));
        cluster.Network.Heal();
        await cluster.ReadyAsync();
        return happened;
    }

    public string Describe() => $"\nThe random faults:\n  {string.Join("\n  ", happened)}";

    public Task EndAsync() => Task.CompletedTask;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private async Task RunSeriesAsync(TimeSpan end, TimeSpan maxGap, double chanceOfLong)
    {
        while (VirtualTime.Elapsed < end)
        {
            await VirtualTime.DelayAsync(Draw((TimeSpan.Zero, maxGap)));
            if (VirtualTime.Elapsed >= end || healthy.Count == 0)
                continue;
            var (kind, node, length) = (random.Pick(kinds), random.Pick(healthy), Draw(random.Chance(chanceOfLong) ? Long : Short));
            happened.Add(string.Create(
                CultureInfo.InvariantCulture, $"{VirtualTime.Elapsed.TotalSeconds:F3} s: {kind} of {node} for {length.TotalSeconds:F3} s"));
            healthy.Remove(node);
            var heal = await BeginAsync(kind, node);
            await VirtualTime.DelayAsync(length);
            heal();
            healthy.Add(node);
        }

        // A delay is rounded down to milliseconds, and the time must advance.
        TimeSpan Draw((TimeSpan Min, TimeSpan Max) range) =>
            Min(random.Between(range.Min, range.Max), end - VirtualTime.Elapsed) + TimeSpan.FromMilliseconds(1);
    }

    // Returns the action that ends the fault.
    private async Task<Action> BeginAsync(FaultKinds kind, string node)
    {
        switch (kind)
        {
            case FaultKinds.Pause:
                cluster.Pause(node);
                return () => cluster.Resume(node);
            case FaultKinds.Partition:
                CutOff(node);
                return () => cluster.Network.Heal(node);
            case FaultKinds.MessageLoss:
                return cluster.Network.Lose(it => ($"{it.From.Id}" == node) != ($"{it.To.Id}" == node) && random.Chance(1 / 3.0)).Stop;
            case FaultKinds.SlowDisk:
                cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(500));
                return cluster.DiskOf(node).Heal;
            default:
                await (kind == FaultKinds.Crash ? cluster.CrashAsync(node)
                    : kind == FaultKinds.Stop ? cluster.StopAsync(node)
                    : cluster.LosePowerAsync(node));
                return () => cluster.Start(node);
        }
    }

    private void CutOff(string node)
    {
        if (random.Chance(0.5))
        {
            cluster.Network.Isolate(node);
            return;
        }
        var isDeaf = random.Chance(0.5);
        foreach (var other in cluster.Names.Where(other => other != node))
            cluster.Network.CutOneWay(isDeaf ? other : node, isDeaf ? node : other);
    }
}
