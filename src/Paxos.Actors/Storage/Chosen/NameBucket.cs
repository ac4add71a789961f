using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>A part of the store's index: all names from a low key to a high one, sorted, each with the position of its row.</summary>
/// <remarks>
/// A bucket has one checksum, and names its own range. So it proves that a name is absent. With an entry for each name, a damaged entry
/// would look like an undecided name, and the acceptor would vote on it again.
/// </remarks>
internal sealed class NameBucket
{
    // Two full buckets fit into a page of 4 KiB.
    private const int MaxBytes = 1800;
    private const int PositionBytes = 5;

    private readonly ReadOnlyMemory<byte> entries;

    /// <exception cref="FormatException">The bytes are not a bucket.</exception>
    public NameBucket(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CanonicalReader(bytes.Span);
        Low = reader.Bytes().ToArray();
        High = reader.Bytes().ToArray();
        (Bytes, entries) = (bytes, bytes[^reader.Remaining..]);
    }

    /// <summary>The only bucket of an empty store.</summary>
    public static NameBucket Empty { get; } = Of([], [], []);

    public ReadOnlyMemory<byte> Bytes { get; }

    public byte[] Low { get; }

    /// <summary>The low key of the next bucket. Empty: this is the last one.</summary>
    public byte[] High { get; }

    /// <summary>Returns a key whose bytes sort as the name does in ordinal order.</summary>
    public static byte[] KeyOf(string name)
    {
        // UTF-16 sorts U+E000 to U+FFFF after the surrogate pairs, and UTF-8 before them. The bytes F5 and F6 are unused in UTF-8.
        var key = Encoding.UTF8.GetBytes(name);
        key.AsSpan().Replace<byte>(0xEE, 0xF5);
        key.AsSpan().Replace<byte>(0xEF, 0xF6);
        return key;
    }

    public static string NameOf(ReadOnlySpan<byte> key)
    {
        var bytes = key.ToArray().AsSpan();
        bytes.Replace<byte>(0xF5, 0xEE);
        bytes.Replace<byte>(0xF6, 0xEF);
        return Encoding.UTF8.GetString(bytes);
    }

    public bool Covers(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Low) >= 0 && (High.Length == 0 || key.SequenceCompareTo(High) < 0);

    /// <summary>Returns the position of the key's row, or 0.</summary>
    public ulong Find(ReadOnlySpan<byte> key)
    {
        for (var reader = new CanonicalReader(entries.Span); reader.Remaining > 0;)
        {
            var order = reader.Bytes().SequenceCompareTo(key);
            var position = reader.Number();
            if (order >= 0)
                return order == 0 ? position : 0;
        }
        return 0;
    }

    public List<IndexEntry> Entries()
    {
        var all = new List<IndexEntry>();
        for (var reader = new CanonicalReader(entries.Span); reader.Remaining > 0;)
        {
            var length = reader.Bytes().Length;
            all.Add(new IndexEntry(entries.Slice(entries.Length - reader.Remaining - length, length), reader.Number()));
        }
        return all;
    }

    /// <summary>Returns the buckets that replace this one. An entry that it has already changes nothing.</summary>
    /// <param name="added">Keys that this bucket covers.</param>
    public IEnumerable<NameBucket> With(IEnumerable<IndexEntry> added)
    {
        var all = Entries();
        foreach (var entry in added)
        {
            if (all.BinarySearch(entry, IndexEntry.ByKey) is < 0 and var missing)
                all.Insert(~missing, entry);
        }
        return Split(Low, High, all);
    }

    /// <summary>Returns the buckets that replace consecutive ones, without the entries at these positions.</summary>
    public static IEnumerable<NameBucket> Without(IReadOnlyList<NameBucket> run, IReadOnlySet<ulong> positions) => Split(
        run[0].Low, run[^1].High, [.. run.SelectMany(bucket => bucket.Entries()).Where(entry => !positions.Contains(entry.Position))]);

    private static IEnumerable<NameBucket> Split(byte[] low, byte[] lastHigh, List<IndexEntry> all)
    {
        var total = all.Sum(entry => entry.Key.Length + PositionBytes);
        var bytesOfPart = total / ((total / MaxBytes) + 1);
        var (first, bytes) = (0, 0);
        for (var next = 1; next < all.Count; next++)
        {
            if ((bytes += all[next - 1].Key.Length + PositionBytes) < bytesOfPart)
                continue;
            var high = all[next].Key.ToArray();
            yield return Of(low, high, all[first..next]);
            (low, first, bytes) = (high, next, 0);
        }
        yield return Of(low, lastHigh, all[first..]);
    }

    private static NameBucket Of(byte[] low, byte[] high, List<IndexEntry> entries)
    {
        var writer = new CanonicalWriter(MaxBytes);
        writer.Bytes(low);
        writer.Bytes(high);
        foreach (var (key, position) in entries)
        {
            writer.Bytes(key.Span);
            writer.Number(position);
        }
        return new NameBucket(writer.Taken.Bytes);
    }
}

internal readonly record struct IndexEntry(ReadOnlyMemory<byte> Key, ulong Position)
{
    public static readonly Comparer<IndexEntry> ByKey =
        Comparer<IndexEntry>.Create((one, other) => one.Key.Span.SequenceCompareTo(other.Key.Span));
}
