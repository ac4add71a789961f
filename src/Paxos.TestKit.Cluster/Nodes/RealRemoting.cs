using Akka.Actor;
using Akka.Configuration;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>What the processes of one simulated cluster share: the connections, the journal, and the forming of Akka.Cluster.</summary>
internal sealed class RealRemoting(VirtualRun run, VirtualNetwork network) : IRealRemoting
{
    private readonly ClusterFormation formation = new();

    public Wires Wires { get; } = new(run.Loop, network);

    public SharedDatabase Database { get; } = new();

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

    public void OnStarted(VirtualSystem system) => formation.OnStarted(system);

    public void OnLeft(VirtualSystem system, bool isNoticed) => Wires.OnLeft(system, isNoticed);

    public bool WasRemoved(ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason
        is CoordinatedShutdown.ClusterDowningReason or CoordinatedShutdown.ClusterLeavingReason;

    public string Describe(ActorSystem system) => ClusterFormation.Describe(system);

    public IReadOnlyList<string> Strays() => formation.Strays();

    public bool AreUp(IEnumerable<ActorSystem> systems) => ClusterFormation.AreUp(systems);
}
