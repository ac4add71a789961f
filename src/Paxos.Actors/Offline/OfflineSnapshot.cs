using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Offline;

/// <param name="State">Null: the file is damaged.</param>
/// <param name="Mistake">What is wrong with the file, or null.</param>
internal sealed record OfflineSnapshot(GroupId Group, ulong Slot, string Path, ReplicaState? State, string? Mistake)
{
    /// <summary>Reads the whole file.</summary>
    public static OfflineSnapshot Read(string cluster, GroupId group, ulong slot, string path)
    {
        if (SnapshotFiles.Mistake(path, cluster, group, slot) is { } mistake)
            return new OfflineSnapshot(group, slot, path, null, mistake.Message);
        using var stream = new SnapshotReader(SnapshotFiles.Open(path));
        try
        {
            return new OfflineSnapshot(group, slot, path, ReplicaSnapshot.ReadState(stream), null);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            return new OfflineSnapshot(group, slot, path, null, e.Message);
        }
    }
}
