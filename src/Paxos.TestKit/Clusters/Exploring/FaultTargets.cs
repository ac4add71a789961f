using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Knows which processes can get a random fault now, and makes the faults happen.</summary>
internal sealed class FaultTargets(SimulatedCluster cluster, SeededRandom random)
{
    private const int MaxAtOnce = 2;

    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowRequest = TimeSpan.FromSeconds(2);

    /// <summary>The processes that have a fault, except for <see cref="AppFaults"/>.</summary>
    public HashSet<string> Busy { get; } = [];

    // The spec may keep the client or the services of an app, so an app does not restart. In Akka.Cluster, it must expect that anyway.
    private bool IsForApps(RandomKind kind) =>
        kind is RandomKind.Pause or RandomKind.Partition || (IsAkkaCluster && kind is RandomKind.Crash or RandomKind.Stop);

    private bool IsAkkaCluster => cluster.Remoting?.Takeover > TimeSpan.Zero;

    // An app may rightly exit if its store fails while it starts, and that would fail the run.
    public bool CanGet(string name, RandomKind kind) =>
        cluster.Machines.GetValueOrDefault(name) is { Running.Process.IsPaused: false } machine
        && (kind.IsAppFault()
            ? cluster.Machines.Values.All(each => each.Running?.App?.HasStarted != false)
            : Busy.Count < MaxAtOnce && !Busy.Contains(name) && (machine.Disk is not null || IsForApps(kind)));

    public bool IsApp(string name) => cluster.Machines.GetValueOrDefault(name) is { Disk: null };

    public List<string> NodesFor(RandomKind kind) =>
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
            case RandomKind.Pause:
                var paused = machine.Running;
                cluster.Pause(name);
                return () => Do(machine.Running == paused, () => cluster.Resume(name));
            case RandomKind.Partition:
                return cluster.Network.CutOff(name, inbound: fault.Cut != Cut.Outbound, outbound: fault.Cut != Cut.Inbound);
            case RandomKind.MessageLoss:
                var loss = cluster.Network.Lose(it => ($"{it.From.Id}" == name) != ($"{it.To.Id}" == name) && random.Chance(1 / 3.0));
                return loss.Stop + Note(name, "loses no more messages");
            case RandomKind.SlowDisk:
                cluster.DiskOf(name).Slow(SlowWrite);
                return cluster.DiskOf(name).Heal + Note(name, "has a fast disk again");
            case RandomKind.SlowStore:
                return cluster.Store.BeginRandom(machine, SlowRequest) + Note(name, "has a fast store again");
            case RandomKind.StoreOutage:
                return cluster.Store.BeginRandom(machine, latency: null) + Note(name, "reaches the store again");
            case RandomKind.BrokenConnection:
                return ((IAppRemoting)cluster.Remoting!).BreakConnection(name);
            case RandomKind.LostRenewals:
                cluster.Facts.Terms.FindAll(term => term.Lease.Holder == machine.Running.Process && term.ExpirableAt <= VirtualTime.Elapsed)
                    .ForEach(term => term.Expire());
                return () => { };
            case var kind when kind.IsApiFault():
                return cluster.Facts.ApiFaults.Begin(kind, machine.Running.Process);
            default:
                await (fault.Kind == RandomKind.Crash ? cluster.CrashAsync(name)
                    : fault.Kind == RandomKind.Stop ? cluster.StopAsync(name)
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
