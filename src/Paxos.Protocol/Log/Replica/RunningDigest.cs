// A hash function does no I/O, although its namespace is System.IO.Hashing.
#pragma warning disable RS0030
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Paxos.Protocol.Log;

/// <summary>
/// A hash of everything that a replica has done. If two nodes differ after the same slot, they have applied different entries, or their
/// state machines have given different results. The digest does not cover the state itself.
/// </summary>
internal sealed class RunningDigest(int interval)
{
    // For comparison with nodes that are ahead or behind.
    private const int KeptMarks = 8;

    // For comparison between two marks. Snapshots do not contain these digests.
    private const int KeptRecent = 1024;

    private readonly Queue<(ulong Slot, ulong Digest)> marks = new();

    // A ring with the digests of the slots up to recentThrough, which began with recentFrom. It grows, because most groups are idle.
    private readonly List<ulong> recent = [];
    private ulong recentFrom;
    private ulong recentThrough;

    public int Interval { private get; set; } = interval;

    public ulong Digest { get; private set; }

    public IReadOnlyCollection<(ulong Slot, ulong Digest)> Marks => marks;

    public (ulong Slot, ulong Digest)? Newest { get; private set; }

    public ulong? At(ulong slot)
    {
        foreach (var mark in marks)
        {
            if (mark.Slot == slot)
                return mark.Digest;
        }
        return null;
    }

    /// <summary>Returns the digest after one of the last slots that this object has seen, or null.</summary>
    public ulong? Recent(ulong slot) => slot <= recentThrough && recentThrough - slot < (ulong)recent.Count ? recent[IndexOf(slot)] : null;

    public void Mix(Entry entry)
    {
        Mix((ulong)entry.Kind);
        Mix(entry.Value.Bytes.Span);
    }

    public void Mix(ulong number)
    {
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);
        Mix(bytes);
    }

    public void Mix(string text) => Mix(MemoryMarshal.AsBytes(text.AsSpan()));

    public void Mix(ReadOnlySpan<byte> bytes) => Digest = XxHash3.HashToUInt64(bytes, unchecked((long)Digest));

    /// <summary>The slot is complete. Its digest becomes a mark if the slot is a multiple of the interval.</summary>
    public void Mark(ulong slot)
    {
        KeepRecent(slot);
        if (slot % (ulong)Interval != 0)
            return;
        Newest = (slot, Digest);
        marks.Enqueue((slot, Digest));
        if (marks.Count > KeptMarks)
            marks.Dequeue();
    }

    public void ForgetMarks()
    {
        marks.Clear();
        Newest = null;
    }

    public void Restore(ulong slot, ulong digest, IEnumerable<(ulong Slot, ulong Digest)> kept)
    {
        Digest = digest;
        recent.Clear();
        KeepRecent(slot);
        marks.Clear();
        foreach (var mark in kept)
            marks.Enqueue(mark);
        Newest = marks.Count > 0 ? marks.Last() : null;
    }

    private void KeepRecent(ulong slot)
    {
        if (recent.Count == 0)
            recentFrom = slot;
        recentThrough = slot;
        if (recent.Count < KeptRecent)
            recent.Add(Digest);
        else
            recent[IndexOf(slot)] = Digest;
    }

    private int IndexOf(ulong slot) => (int)((slot - recentFrom) % KeptRecent);
}
