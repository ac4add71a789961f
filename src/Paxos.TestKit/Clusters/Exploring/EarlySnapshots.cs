using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Lets some nodes write snapshots of the app's state machines during an exploration. A spec has too few commands for a snapshot to become
/// due, so no restart would call <c>Restore</c>.
/// </summary>
internal sealed class EarlySnapshots(SimulatedCluster cluster)
{
    // The other nodes replay their whole log, which finds other bugs.
    private const double ChanceOfNode = 2 / 3.0;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, bool> isChosen = [];
    private readonly Dictionary<IStateMachine, bool> isImplemented = [];
    private TimeSpan nextAt;

    public void OnTick()
    {
        if (VirtualTime.Elapsed < nextAt)
            return;
        nextAt = VirtualTime.Elapsed + Interval;
        foreach (var (node, machine) in cluster.Up.SelectMany(node => cluster[node].Machines, (node, machine) => (node, machine)))
        {
            var (group, spare) = (machine.Group, machine.Spare!);
            if (!isImplemented.TryGetValue(spare, out var hasSnapshots))
                isImplemented[spare] = hasSnapshots = HasSnapshots(spare);
            if (!hasSnapshots)
                cluster.Spec.Warnings.Add($"Machine '{group.Group}' lacks Freeze or Restore, or one fails. Its snapshots are untested.");
            else if (IsChosen(node) && group.Client.IsCompletedSuccessfully)
                group.Client.Result.Tell(new TakeSnapshot(), ActorRefs.NoSender);
            if (group.Board.Reported.IsChangedByRestore)
                cluster.Spec.Warnings.Add($"The machine '{group.Group}' had another StateHash after Restore than before Freeze.");
        }
    }

    private bool IsChosen(string node) =>
        isChosen.TryGetValue(node, out var known) ? known : isChosen[node] = VirtualTime.Run.Loop.Random.Chance(ChanceOfNode);

    // False for the usual stubs, which throw or do nothing. A failure after Restore has read some bytes is a bug that a restart shows.
    private static bool HasSnapshots(IStateMachine machine)
    {
        using var snapshot = new WatchedStream();
        try
        {
            machine.Freeze().Write(snapshot);
            snapshot.Position = 0;
            machine.Restore(snapshot);
            return snapshot.WasRead;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // NotImplementedException marks the app's stub, even if that has begun to read.
            return snapshot.WasRead && snapshot.Length > 0 && e is not NotImplementedException;
        }
    }

    // In a derived class, all other ways to read end in these two methods.
    private sealed class WatchedStream : MemoryStream
    {
        public bool WasRead { get; private set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            WasRead = true;
            return base.Read(buffer, offset, count);
        }

        public override int ReadByte()
        {
            WasRead = true;
            return base.ReadByte();
        }

        // A machine may dispose its stream, for example with a BinaryWriter.
        public override void Close()
        {
        }
    }
}
