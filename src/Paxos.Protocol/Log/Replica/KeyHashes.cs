// Only the type Stream and a hash function are used. The host decides whether the stream is a file or memory.
#pragma warning disable RS0030
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;

namespace Paxos.Protocol.Log;

/// <summary>Remembers the idempotency keys whose results were dropped, in 16 bytes each.</summary>
/// <remarks>
/// A record has 80 bits of the key's hash, 16 bits of the command's hash, and the second before which the key was last used. Among four
/// million records, a new key collides with a probability below 10^-17, and its command is then not applied.
/// <para>
/// The records are sorted, and split into small chunks, so no step touches all of them. An expired record is invisible at once, and is
/// removed later. No answer and no snapshot depends on the chunks, which differ between replicas.
/// </para>
/// </remarks>
internal sealed class KeyHashes
{
    /// <summary>The memory of a key, with its part of the chunks and of their free room.</summary>
    public const int BytesPerKey = 20;

    private const int RecordBytes = 16;
    private const int KeyShift = 48;
    private const int ChunkRecords = 512;
    private const int GrowthRecords = 32;
    private const int ChunksPerSweep = 4;

    // Keys whose last uses are closer than this fraction of their lifetime expire together.
    private const ulong Steps = 1024;

    private readonly List<Chunk> chunks = [];
    private readonly SortedList<uint, int> countBySecond = [];
    private uint expiredThrough;
    private long expiredRecords;
    private int nextSweep;

    public long Count { get; private set; }

    /// <summary>The log's time from which the lifetime of the oldest key counts.</summary>
    public ulong? OldestMs => Count > 0 ? countBySecond.GetKeyAtIndex(0) * 1000UL : null;

    /// <summary>The key must not be here yet.</summary>
    public void Add(string key, UInt128 payload, ulong usedMs, ulong keepMs)
    {
        var step = (keepMs / 1000 / Steps) + 1;
        var second = (uint)Math.Min(((usedMs / 1000 / step) + 1) * step, uint.MaxValue);
        Add(HashOf(key) | ((UInt128)(ushort)payload << 32) | second);
    }

    /// <summary>Removes the key if it belongs to this command.</summary>
    /// <returns>Null if the key is unknown, and false if it belongs to another command.</returns>
    public bool? Take(string key, UInt128 payload)
    {
        if (Count == 0)
            return null;
        var hash = HashOf(key);
        var index = ChunkOf(hash);
        var (records, at) = (chunks[index].Records, PlaceOf(hash, chunks[index]));
        for (; at < chunks[index].Count && records[at] >> KeyShift == hash >> KeyShift; at++)
        {
            var record = records[at];
            if (SecondOf(record) <= expiredThrough)
                continue;
            if ((ushort)(record >> 32) != (ushort)payload)
                return false;
            chunks[index].RemoveAt(at);
            Tally(record, -1);
            return true;
        }
        return null;
    }

    public void Expire(ulong timeMs, ulong keepMs)
    {
        if (timeMs >= keepMs)
            expiredThrough = Math.Max(expiredThrough, (uint)Math.Min((timeMs - keepMs) / 1000, uint.MaxValue - 1));
        while (Count > 0 && countBySecond.GetKeyAtIndex(0) <= expiredThrough)
        {
            var expired = countBySecond.GetValueAtIndex(0);
            (Count, expiredRecords) = (Count - expired, expiredRecords + expired);
            countBySecond.RemoveAt(0);
        }
        if (Count == 0 && chunks.Count > 0)
            Clear();
        for (var swept = 0; swept < ChunksPerSweep && expiredRecords > 0; swept++)
        {
            nextSweep = (nextSweep + 1) % chunks.Count;
            expiredRecords -= chunks[nextSweep].Sweep(expiredThrough);
            if (chunks[nextSweep].Count == 0 && nextSweep > 0)
                chunks.RemoveAt(nextSweep--);
        }
    }

    /// <summary>Returns a view that shares the records. A chunk is copied before its next change.</summary>
    public ISnapshotView Freeze() => new Frozen([.. chunks.Select(chunk => chunk.Share())], Count, expiredThrough);

    /// <summary>Adds the records that a view of <see cref="Freeze"/> has written.</summary>
    /// <exception cref="FormatException">The bytes are not such records.</exception>
    public void Restore(Stream snapshot)
    {
        var count = new CanonicalReader(SnapshotFrames.Read(snapshot)).Number();
        for (var last = UInt128.Zero; (ulong)Count < count;)
        {
            var frame = SnapshotFrames.Read(snapshot);
            if (frame.Length == 0 || frame.Length % RecordBytes != 0)
                throw new FormatException("A frame does not consist of the hashes of keys");
            for (var at = 0; at < frame.Length; at += RecordBytes)
            {
                var record = BinaryPrimitives.ReadUInt128BigEndian(frame.AsSpan(at));
                if (record < last || SecondOf(record) == 0)
                    throw new FormatException("The hashes of the keys are damaged");
                if (chunks.Count == 0 || (chunks[^1].Count >= ChunkRecords / 2 && record >> KeyShift != last >> KeyShift))
                    chunks.Add(new Chunk(chunks.Count == 0 ? 0 : KeyOf(record), new UInt128[ChunkRecords / 2], 0));
                chunks[^1].Insert(chunks[^1].Count, last = record);
                Tally(record, 1);
            }
        }
    }

    public void Clear()
    {
        chunks.Clear();
        countBySecond.Clear();
        (Count, expiredThrough, expiredRecords, nextSweep) = (0, 0, 0, 0);
    }

    // Snapshots hold these hashes, so the function must never change.
    private static UInt128 HashOf(string key) => KeyOf(XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(key)));

    private static UInt128 KeyOf(UInt128 record) => record >> KeyShift << KeyShift;

    private static uint SecondOf(UInt128 record) => (uint)record;

    // Returns the index of the first record that is not below this one.
    private static int PlaceOf(UInt128 record, Chunk chunk) =>
        chunk.Records.AsSpan(0, chunk.Count).BinarySearch(record) is var at && at < 0 ? ~at : at;

    private int ChunkOf(UInt128 record) =>
        CollectionsMarshal.AsSpan(chunks).BinarySearch(new ChunkSearch(record)) is var at && at < 0 ? ~at - 1 : at;

    private void Add(UInt128 record)
    {
        if (chunks.Count == 0)
            chunks.Add(new Chunk(0, [], 0));
        var index = ChunkOf(record);
        var chunk = chunks[index];
        // Before it grows, so that expired records never cost more memory.
        if (expiredRecords > 0 && chunk.Count == chunk.Records.Length)
            expiredRecords -= chunk.Sweep(expiredThrough);
        chunk.Insert(PlaceOf(record, chunk), record);
        Tally(record, 1);
        // The records of one key, of which all but one have expired, stay in one chunk.
        if (chunk.Count >= ChunkRecords && PlaceOf(KeyOf(chunk.Records[chunk.Count / 2]), chunk) is > 0 and var middle)
            chunks.Insert(index + 1, chunk.SplitAt(middle));
    }

    private void Tally(UInt128 record, int change)
    {
        var second = SecondOf(record);
        if ((countBySecond[second] = countBySecond.GetValueOrDefault(second) + change) == 0)
            countBySecond.Remove(second);
        Count += change;
    }

    private readonly struct ChunkSearch(UInt128 record) : IComparable<Chunk>
    {
        public int CompareTo(Chunk? other) => record.CompareTo(other!.From);
    }

    /// <param name="from">The chunk has the records from this one up to the next chunk's.</param>
    private sealed class Chunk(UInt128 from, UInt128[] records, int count)
    {
        private bool isShared;

        public UInt128 From => from;

        public UInt128[] Records { get; private set; } = records;

        public int Count { get; private set; } = count;

        public ReadOnlyMemory<UInt128> Share()
        {
            isShared = true;
            return Records.AsMemory(0, Count);
        }

        public void Insert(int at, UInt128 record)
        {
            if (isShared || Count == Records.Length)
                Copy();
            Array.Copy(Records, at, Records, at + 1, Count++ - at);
            Records[at] = record;
        }

        public void RemoveAt(int at)
        {
            if (isShared)
                Copy();
            Array.Copy(Records, at + 1, Records, at, --Count - at);
        }

        /// <summary>Removes the expired records, and returns their number.</summary>
        public int Sweep(uint expiredThrough)
        {
            var (before, kept) = (Count, 0);
            while (kept < before && SecondOf(Records[kept]) > expiredThrough)
                kept++;
            if (kept < before && isShared)
                Copy();
            for (var at = kept; at < before; at++)
            {
                if (SecondOf(Records[at]) > expiredThrough)
                    Records[kept++] = Records[at];
            }
            Count = kept;
            if (Records.Length > Count + (2 * GrowthRecords))
                Copy();
            return before - kept;
        }

        /// <summary>Returns a chunk that takes over the records from this index on.</summary>
        public Chunk SplitAt(int at)
        {
            var upper = new Chunk(KeyOf(Records[at]), Records[at..Count], Count - at);
            Count = at;
            Copy();
            return upper;
        }

        private void Copy()
        {
            var copy = new UInt128[Count + GrowthRecords];
            Array.Copy(Records, copy, Count);
            (Records, isShared) = (copy, false);
        }
    }

    private sealed class Frozen(ReadOnlyMemory<UInt128>[] chunks, long count, uint expiredThrough) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var writer = new CanonicalWriter();
            writer.Number((ulong)count);
            SnapshotFrames.Write(snapshot, writer);
            var (frame, length) = (new byte[Math.Min(count * RecordBytes, SnapshotFrames.FrameBytes)], 0);
            foreach (var chunk in chunks)
            {
                foreach (var record in chunk.Span)
                {
                    if (SecondOf(record) <= expiredThrough)
                        continue;
                    BinaryPrimitives.WriteUInt128BigEndian(frame.AsSpan(length), record);
                    length = (length + RecordBytes) % frame.Length;
                    if (length == 0)
                        SnapshotFrames.Write(snapshot, frame);
                }
            }
            if (length > 0)
                SnapshotFrames.Write(snapshot, frame.AsSpan(0, length));
        }
    }
}
