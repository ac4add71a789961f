namespace Paxos.TestKit.Clusters;

/// <summary>The random faults for an app's own persistence and messages. See <see cref="SimulatedCluster.AppFaults"/>.</summary>
[Flags]
public enum AppFaults
{
    None = 0,

    /// <summary>Each request of a process to the shared store takes up to two seconds.</summary>
    SlowStore = 1,

    /// <summary>The requests of a process to the shared store fail. A write in progress may be stored all the same.</summary>
    StoreOutage = 2,

    /// <summary>A connection of Akka.Remote loses all messages from some point on, and is then reset.</summary>
    BrokenConnection = 4,

    All = SlowStore | StoreOutage | BrokenConnection,
}
