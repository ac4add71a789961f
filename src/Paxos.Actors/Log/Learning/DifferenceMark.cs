using Paxos.Actors.Storage;

namespace Paxos.Actors.Log;

/// <summary>An empty file beside the snapshots, with which a replica remembers one kind of difference across restarts.</summary>
internal sealed class DifferenceMark(SnapshotFiles snapshots, string suffix)
{
    /// <summary>The slot of the difference, or null. It is also set if the disk has refused the file.</summary>
    public ulong? Slot { get; private set; } = snapshots.Beside(suffix) is [var (slot, _), ..] ? slot : null;

    public void Set(ulong slot)
    {
        if (Slot is not null)
            return;
        Slot = slot;
        new DurableFile().Replace(snapshots.PathOf(slot) + suffix, []);
    }

    public void Clear()
    {
        if (Slot is null)
            return;
        Slot = null;
        CleanUp.Try(() => snapshots.Beside(suffix).ForEach(file => File.Delete(file.Path)));
    }
}
