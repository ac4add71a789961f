using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Virtual;

namespace Paxos.Scenarios.Playback;

/// <summary>The snapshots of a node in a scenario. They are written at once.</summary>
/// <param name="written">Called with the slot and the size of each snapshot of this node.</param>
/// <param name="restored">Called with the slot of each snapshot from another node.</param>
internal sealed class ScenarioSnapshots(int chunkBytes, Action<ulong, long> written, Action<ulong> restored) : ISnapshotStore
{
    private readonly SimulatedSnapshots files = new();

    public ulong Newest => files.Newest;

    public long SizeOf(ulong slot) => files.Find(slot)?.Length ?? 0;

    public ulong Load(Action<Stream> restore)
    {
        files.ForgetIncoming();
        if (files.Find(Newest) is { } newest)
            restore(new MemoryStream(newest));
        return Newest;
    }

    public void Write(ulong slot, Func<ISnapshotView> freeze)
    {
        var snapshot = new MemoryStream();
        freeze().Write(snapshot);
        files.Keep(slot, snapshot.ToArray());
        written(slot, snapshot.Length);
    }

    public SnapshotChunk? Read(ulong slot, ulong offset) => files.Read(slot, offset, chunkBytes);

    public bool Receive(ulong offset, Value piece)
    {
        files.Receive(offset, piece.Bytes.Span);
        return true;
    }

    public bool Accept(ulong slot, Action<Stream> restore)
    {
        var snapshot = files.TakeIncoming();
        files.Keep(slot, snapshot);
        restore(new MemoryStream(snapshot));
        restored(slot);
        return true;
    }
}
