using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Knows which processes can get a random fault now, and makes the faults happen.</summary>
internal sealed class FaultTargets(SimulatedCluster cluster, SeededRandom random)
{
    private const int MaxAtOnce = 2;

    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(500);

    /// <summary>The processes that have a fault.</summary>
    public HashSet<string> Busy { get; } = [];

    // The spec may keep the client or the services of an app, so an app does not restart. In Akka.Cluster, it must expect that anyway.
    private FaultKinds ForApps => FaultKinds.Pause | FaultKinds.Partition | (IsAkkaCluster ? FaultKinds.Crash | FaultKinds.Stop : 0);

    private bool IsAkkaCluster => cluster.Remoting?.Takeover > TimeSpan.Zero;

    public bool CanGet(string name, FaultKinds kind) =>
        Busy.Count < MaxAtOnce && !Busy.Contains(name)
        && cluster.Machines.GetValueOrDefault(name) is { Running.Process.IsPaused: false } machine
        && (machine.Disk is not null || ForApps.HasFlag(kind));

    public bool IsApp(string name) => cluster.Machines.GetValueOrDefault(name) is { Disk: null };

    public List<string> NodesFor(FaultKinds kind) =>
        [.. (IsAkkaCluster ? cluster.Machines.Keys : cluster.Up).Where(node => CanGet(node, kind))];

    /// <summary>Begins the fault, and returns the action that ends it.</summary>
    public async Task<Action> BeginAsync(RandomFault fault)
    {
        // The spec itself may end or start a process at any time.
        var (name, machine) = (fault.Target, cluster.Machines[fault.Target]);
        if (machine.Running is null)
            return () => { };
        switch (fault.Kind)
        {
            case FaultKinds.Pause:
                var paused = machine.Running;
                cluster.Pause(name);
                return () => Do(machine.Running == paused, () => cluster.Resume(name));
            case FaultKinds.Partition:
                return cluster.Network.CutOff(name, inbound: fault.Cut != Cut.Outbound, outbound: fault.Cut != Cut.Inbound);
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
                return () => Do(machine.Running is null && machine.Ended.IsCompleted, () => cluster.StartAgain(name));
        }
    }

    private static Action Note(string name, string text) => () => VirtualTime.Run.Events.Note(name, text);

    private static void Do(bool isNeeded, Action action)
    {
        if (isNeeded)
            action();
    }
}
