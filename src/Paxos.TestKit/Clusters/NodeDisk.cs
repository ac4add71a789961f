using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>The disk of a node in a <see cref="SimulatedCluster"/>. Its faults last until <see cref="Heal"/>, also across restarts.</summary>
public sealed class NodeDisk
{
    private readonly VirtualDisk disk;

    internal NodeDisk(VirtualDisk disk) => this.disk = disk;

    /// <summary>The number of writes and syncs that have failed, so that a spec can assert that its fault has happened.</summary>
    public int Failures => disk.Failures;

    /// <summary>Lets each commit of the journal, and each snapshot, take between a quarter of this time and all of it. Normally it is 0.4 ms.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative.</exception>
    public void Slow(TimeSpan latency)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(latency, TimeSpan.Zero);
        disk.Latency = TimerLimits.Finite(latency);
    }

    /// <summary>Lets each snapshot take this much longer, as a large state does. The journal keeps its speed.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative.</exception>
    public void DelaySnapshots(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        disk.SnapshotDelay = TimerLimits.Finite(by);
    }

    /// <summary>Lets the next syncs fail with an I/O error. A later power loss drops what they should have made durable.</summary>
    /// <param name="file">Only the syncs of files whose names contain this text fail, such as "journal" or ".snapshot".</param>
    /// <exception cref="ArgumentOutOfRangeException">The number is not positive.</exception>
    public void FailSyncs(int times = int.MaxValue, string file = "")
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        disk.FailsSync = path => times > 0 && Path.GetFileName(path).Contains(file, StringComparison.Ordinal) && times-- > 0;
    }

    /// <summary>Leaves no free space. The journal's files cannot grow, and no snapshot can be written.</summary>
    public void Fill() => disk.IsFull = true;

    /// <summary>Ends all faults of the disk.</summary>
    public void Heal() => disk.Heal();
}
