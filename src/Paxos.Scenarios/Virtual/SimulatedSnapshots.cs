using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Scenarios.Virtual;

/// <summary>Keeps the newest two snapshots of a log, so that none disappears while another node fetches it.</summary>
internal sealed class SimulatedSnapshots
{
    private readonly SortedDictionary<ulong, byte[]> durable = [];

    private readonly List<byte> incoming = [];

    // The newest first.
    public IEnumerable<ulong> Slots => durable.Keys.Reverse();

    // 0 if there is none.
    public ulong Newest => durable.Count == 0 ? 0 : durable.Keys.Last();

    public byte[]? Find(ulong slot) => durable.GetValueOrDefault(slot);

    public void Keep(ulong slot, byte[] snapshot)
    {
        durable[slot] = snapshot;
        while (durable.Count > 2)
            durable.Remove(durable.Keys.First());
    }

    public SnapshotChunk? Read(ulong slot, ulong offset, int maxBytes)
    {
        if (Find(slot) is not { } snapshot || offset > (ulong)snapshot.Length)
            return null;
        var piece = snapshot.AsMemory((int)offset, Math.Min(maxBytes, snapshot.Length - (int)offset));
        return new SnapshotChunk(slot, offset, (ulong)snapshot.Length, new Value(piece));
    }

    public void Receive(ulong offset, ReadOnlySpan<byte> piece)
    {
        incoming.RemoveRange((int)offset, incoming.Count - (int)offset);
        incoming.AddRange(piece);
    }

    public byte[] TakeIncoming()
    {
        byte[] file = [.. incoming];
        incoming.Clear();
        return file;
    }

    public void ForgetIncoming() => incoming.Clear();

    /// <summary>Returns an action that restores the current snapshots.</summary>
    public Action Copy()
    {
        var copy = durable.ToList();
        return () =>
        {
            durable.Clear();
            foreach (var (slot, snapshot) in copy)
                durable[slot] = snapshot;
        };
    }

    public bool Damage()
    {
        if (durable.Count < 2)
            return false;
        // A copy of the disk may share the old bytes.
        byte[] damaged = [.. durable[Newest]];
        damaged[damaged.Length / 2] ^= 1;
        durable[Newest] = damaged;
        return true;
    }
}
