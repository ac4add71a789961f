using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Knows which processes can get a random fault now, and makes the faults happen.</summary>
internal sealed class FaultTargets(SimulatedCluster cluster, SeededRandom random)
{
    private const int MaxAtOnce = 2;

    // The spec may keep the client or the services of an app, so an app never restarts.
    private const FaultKinds ForApps = FaultKinds.Pause | FaultKinds.Partition;

    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(500);

    /// <summary>The processes that have a fault.</summary>
    public HashSet<string> Busy { get; } = [];

    public bool CanGet(string name, FaultKinds kind) =>
        Busy.Count < MaxAtOnce && !Busy.Contains(name)
        && cluster.Machines.GetValueOrDefault(name) is { Running.Process.IsPaused: false } machine
        && (machine.Disk is not null || ForApps.HasFlag(kind));

    public bool IsApp(string name) => cluster.Machines.GetValueOrDefault(name) is { Disk: null };

    public List<string> NodesFor(FaultKinds kind) => [.. cluster.Up.Where(node => CanGet(node, kind))];

    /// <summary>Begins the fault, and returns the action that ends it.</summary>
    public async Task<Action> BeginAsync(RandomFault fault)
    {
        var name = fault.Target;
        switch (fault.Kind)
        {
            case FaultKinds.Pause:
                cluster.Pause(name);
                return () => cluster.Resume(name);
            case FaultKinds.Partition:
                CutOff(name, fault.Cut);
                return () => cluster.Network.Heal(name);
            case FaultKinds.MessageLoss:
                var loss = cluster.Network.Lose(it => ($"{it.From.Id}" == name) != ($"{it.To.Id}" == name) && random.Chance(1 / 3.0));
                return loss.Stop + Note(name, "loses no more messages");
            case FaultKinds.SlowDisk:
                cluster.DiskOf(name).Slow(SlowWrite);
                return cluster.DiskOf(name).Heal + Note(name, "has a fast disk again");
            default:
                await (fault.Kind == FaultKinds.Crash ? cluster.CrashAsync(name)
                    : fault.Kind == FaultKinds.Stop ? cluster.StopAsync(name)
                    : cluster.LosePowerAsync(name));
                return () => cluster.Start(name);
        }
    }

    private static Action Note(string name, string text) => () => VirtualTime.Run.Events.Note(name, text);

    private void CutOff(string name, Cut cut)
    {
        if (cut == Cut.Both)
            cluster.Network.Isolate(name);
        else
            cluster.Network.CutOneWay(name, cluster.Machines.Keys.Where(other => other != name), isInbound: cut == Cut.Inbound);
    }
}
