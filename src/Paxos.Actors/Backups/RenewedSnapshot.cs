using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Backups;

/// <summary>A snapshot of an old cluster as a new one needs it, see <see cref="ReplicaSnapshot.CopyForNewCluster"/>.</summary>
internal sealed class RenewedSnapshot(Stream snapshot, Ballot? at) : ISnapshotView
{
    public void Write(Stream copy) => ReplicaSnapshot.CopyForNewCluster(snapshot, copy, at);
}
