using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>What the processes of one simulated cluster share: the connections, the journal, and the forming of Akka.Cluster.</summary>
internal sealed class RealRemoting(VirtualRun run, VirtualNetwork network) : IAppRemoting
{
    private readonly ClusterFormation formation = new();

    public Wires Wires { get; } = new(run.Loop, run.Events, network);

    public SimulatedCluster Cluster { get; set; } = null!;

    public AppTraffic Traffic => field ??= new(Cluster.Spec, Wires, run.Events);

    public ClusterChanges Changes => field ??= new(Cluster);

    /// <summary>The actor systems that have started. Each start removes those that have terminated.</summary>
    public List<ActorSystem> Systems { get; } = [];

    /// <summary>By the path of their plugin.</summary>
    public Dictionary<string, SharedDatabase> Databases { get; } = [];

    /// <summary>The durable keys of DistributedData, by the machine and the path of their store.</summary>
    public Dictionary<(string Machine, string Store), SortedDictionary<string, Stored>> DurableKeys { get; } = [];

    public TimeSpan Takeover => formation.Takeover;

    /// <summary>Returns the process of an actor system, for the classes that Akka.NET creates by their names.</summary>
    public static (VirtualSystem Owner, RealRemoting Shared) Of(ActorSystem system)
    {
        var owner = ((VirtualScheduler)system.Scheduler).Owner;
        return (owner, (RealRemoting)owner.Network.Remoting!);
    }

    public Config OverridesFor(Config settings) => ClusterOverrides.For(settings);

    public void OnStarted(VirtualSystem system)
    {
        Systems.RemoveAll(each => each.WhenTerminated.IsCompleted);
        Systems.Add(system.System);
        system.System.SystemActorOf(Props.Create(() => new EventListener()).WithDeploy(Deploy.Local), "paxos-test-kit");
        formation.OnStarted(system);
    }

    public Action BreakConnection(string process) => Traffic.BreakConnection(process);

    public void OnLeft(VirtualSystem system, bool isNoticed) => Wires.OnLeft(system, isNoticed);

    public bool WasRemoved(ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason
        is CoordinatedShutdown.ClusterDowningReason or CoordinatedShutdown.ClusterLeavingReason;

    public string Describe(ActorSystem system) => ClusterFormation.Describe(system);

    public IReadOnlyList<string> Strays() => formation.Strays();

    public IReadOnlyList<string> Removed() => formation.Removed();

    public void OnMemberEvent(Cluster viewer, ClusterEvent.IMemberEvent change)
    {
        formation.OnMemberEvent(viewer, change);
        Changes.OnMemberEvent(change);
    }

    public bool AreUp(IEnumerable<ActorSystem> systems) => ClusterFormation.AreUp(systems);
}
