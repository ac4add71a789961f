namespace Paxos.TestKit.Clusters;

/// <summary>The faults that <see cref="SimulatedCluster.ExploreAsync(FaultKinds, TimeSpan)"/> may draw.</summary>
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

    /// <summary>
    /// All of the above. It also resets watches, fails single writes and lets locks expire, as these faults do in production. By default,
    /// it turns on <see cref="SimulatedCluster.AppFaults"/>.
    /// </summary>
    All = Crash | PowerLoss | Stop | Pause | Partition | MessageLoss | SlowDisk,

    /// <summary>A process refuses calls as overloaded. <see cref="All"/> does not include it.</summary>
    Overload = 128,

    /// <summary>The cluster refuses commands that would grow its state. <see cref="All"/> does not include it.</summary>
    FullQuota = 256,
}
