using Akka.Actor;
using Akka.Configuration;

namespace Paxos.TestKit.Runtime;

/// <summary>What the package Paxos.TestKit.Cluster adds to a simulation. No other package depends on it, so it is found by name.</summary>
internal interface IClusterSupport
{
    /// <summary>Null: the program does not have the package.</summary>
    static IClusterSupport? Instance { get; } =
        Type.GetType("Paxos.TestKit.AkkaCluster.ClusterSupport, Paxos.TestKit.Cluster") is { } type
            ? (IClusterSupport?)Activator.CreateInstance(type)
            : null;

    /// <summary>Lets rewritten code on the calling thread use this loop, for the rest of the thread's life.</summary>
    void Enter(VirtualLoop loop);

    /// <exception cref="NotSupportedException">Akka.Remote cannot run in this program. The message says why.</exception>
    IRealRemoting NewRemoting(VirtualRun run, VirtualNetwork network);
}

/// <summary>Runs the real Akka.Remote and Akka.Cluster in the processes of one simulated cluster.</summary>
internal interface IRealRemoting
{
    /// <summary>How long Akka.Cluster needs to move a singleton away from a lost node. Zero: no process uses Akka.Cluster.</summary>
    TimeSpan Takeover { get; }

    /// <summary>Returns the settings that override those of a process.</summary>
    Config OverridesFor(Config settings);

    void OnStarted(VirtualSystem system);

    /// <inheritdoc cref="VirtualNetwork.Leave"/>
    void OnLeft(VirtualSystem system, bool isNoticed);

    /// <summary>Returns true if the system has ended because it is no longer a member of Akka.Cluster.</summary>
    bool WasRemoved(ActorSystem system);

    /// <summary>Returns how the system sees Akka.Cluster, for the report of a failure.</summary>
    string Describe(ActorSystem system);

    /// <summary>Returns the processes that still run, although Akka.Cluster has removed them.</summary>
    IReadOnlyList<string> Removed();

    /// <summary>Returns the removed processes, and those whose view of the membership differs from the most common one.</summary>
    IReadOnlyList<string> Strays();

    /// <summary>Returns true if those of the systems that use Akka.Cluster see each other as up and reachable.</summary>
    bool AreUp(IEnumerable<ActorSystem> systems);
}
