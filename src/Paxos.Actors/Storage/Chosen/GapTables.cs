using System.Buffers.Binary;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Storage;

/// <summary>The positions after <paramref name="After"/>, up to <paramref name="Last"/>, have no rows.</summary>
internal readonly record struct Gap(ulong After, ulong Last)
{
    public ulong Length => Last - After;
}

/// <summary>Records which positions of a store have no row, so that a deleted row can be told from a lost one.</summary>
/// <remarks>
/// A lost gap would look like rows that have lost both copies of their names, so each gap is in two tables. A stale gap is still true,
/// because gaps only grow. Gaps that touch are merged. In format 3, a <see cref="GapBitmap"/> replaces the gaps of a block that has many,
/// because the records of a gap are larger than a small row.
/// </remarks>
internal sealed class GapTables(ChosenTables tables)
{
    private const string Layout = """
        CREATE TABLE IF NOT EXISTS gaps (last INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        CREATE TABLE IF NOT EXISTS gap_copies (last INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        """;

    // A bitmap needs about as much room as the records of this many gaps.
    private const int MaxGapsOfBlock = 12;
    private const int GapBytes = 2 * sizeof(ulong);

    private static readonly Statements[] Copies = [new("gaps"), new("gap_copies")];

    // The last bitmap that was found. A reader of rows needs it for each of its gaps.
    private GapBitmap? recent;

    public void Create() => SqliteFiles.Ask(tables.Connection, Layout);

    /// <summary>Returns a gap with this position, or null. One intact copy suffices.</summary>
    public Gap? Find(ulong position)
    {
        if (recent?.From(position) is { } known)
            return known;
        foreach (var copy in Copies)
        {
            try
            {
                if (Next(copy, position) is { } gap && gap.After < position)
                    return gap;
                if ((recent = NextBitmap(copy, GapBitmap.BlockOf(position)))?.From(position) is { } inBitmap)
                    return inBitmap;
            }
            catch (Exception e) when (SqliteFiles.IsDamage(e))
            {
                // The scrub reports a damaged copy. A store without ranges has no such tables.
            }
        }
        return null;
    }

    /// <summary>Adds gaps in the writer's transaction, and returns how many of their positions were in no gap before.</summary>
    public ulong AddAll(IEnumerable<Gap> gaps)
    {
        var byBlock = gaps.SelectMany(BlocksOf, (gap, block) => (gap, block)).GroupBy(each => each.block, each => each.gap);
        return byBlock.Aggregate(0UL, (count, ofBlock) => count + AddToBlock(ofBlock.Key, ofBlock));
    }

    /// <summary>Adds one gap like <see cref="AddAll"/>, but neither reads nor writes bitmaps.</summary>
    public ulong Add(Gap added)
    {
        var (merged, known) = (added, 0UL);
        foreach (var gap in From(added.After).TakeWhile(gap => gap.After <= added.Last))
            (merged, known) = (new Gap(Math.Min(merged.After, gap.After), Math.Max(merged.Last, gap.Last)), known + gap.Length);
        if (merged.Length == known)
            return 0;
        var content = new byte[GapBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(content, merged.After);
        BinaryPrimitives.WriteUInt64LittleEndian(content.AsSpan(sizeof(ulong)), merged.Last);
        Delete((long)merged.After, (long)merged.Last);
        Insert((long)merged.Last, content);
        return merged.Length - known;
    }

    /// <summary>Returns the blocks that have so many gaps that they need a bitmap.</summary>
    public List<ulong> CrowdedBlocks()
    {
        var blocks = new List<ulong>();
        using var reader = tables.Command("SELECT last FROM gaps WHERE last > 0 ORDER BY last").ExecuteReader();
        for (var (block, count) = (0UL, 0); reader.Read();)
        {
            var next = GapBitmap.BlockOf((ulong)reader.GetInt64(0));
            (block, count) = (next, next == block ? count + 1 : 1);
            if (count == MaxGapsOfBlock + 1)
                blocks.Add(block);
        }
        return blocks;
    }

    /// <summary>Moves the gaps of one of the <see cref="CrowdedBlocks"/> into its bitmap.</summary>
    public void Pack(ulong block) => AddToBlock(block, []);

    /// <summary>Compares both copies, and returns the size of each record. No query is open between two of them.</summary>
    /// <exception cref="DamagedRecordException">A copy is damaged or stale.</exception>
    public IEnumerable<long> Check()
    {
        for (var block = 0UL; NextBitmap(block) is { } bitmap; block = bitmap.Block + 1)
            yield return 2 * GapBitmap.Bytes;
        foreach (var _ in From(0))
            yield return 4 * GapBytes;
    }

    private ulong AddToBlock(ulong block, IEnumerable<Gap> added)
    {
        var bitmap = NextBitmap(block) is { } stored && stored.Block == block ? stored : GapBitmap.Empty(block);
        var span = bitmap.Span;
        foreach (var gap in From(span.After + 1).TakeWhile(gap => gap.After < span.Last))
        {
            bitmap.Add(gap);
            if (gap.After >= span.After && gap.Last <= span.Last)
                Delete((long)gap.After, (long)gap.Last);
        }
        var count = added.Aggregate(0UL, (sum, gap) => sum + bitmap.Add(gap));
        Delete(KeyOf(block) - 1, KeyOf(block));
        if (bitmap.Gaps().Take(MaxGapsOfBlock + 1).ToList() is { Count: <= MaxGapsOfBlock } few)
            few.ForEach(gap => Add(gap));
        else
            Insert(KeyOf(block), bitmap.Content);
        return count;
    }

    // Returns the gaps outside the bitmaps that end at this position or later, in order. Both copies must agree.
    private IEnumerable<Gap> From(ulong position)
    {
        while (Next(Copies[0], position) is var first && (first == Next(Copies[1], position) ? first : throw Damaged()) is { } gap)
        {
            yield return gap;
            position = gap.Last + 1;
        }
    }

    // Returns the bitmap of this block or of a later one. Both copies must agree.
    private GapBitmap? NextBitmap(ulong block)
    {
        var (first, second) = (NextBitmap(Copies[0], block), NextBitmap(Copies[1], block));
        return (first?.Content).AsSpan().SequenceEqual(second?.Content) ? first : throw Damaged();
    }

    private GapBitmap? NextBitmap(Statements copy, ulong block) =>
        NextContent(copy, KeyOf(block)) is not { Length: GapBitmap.Bytes } content ? null
        : new GapBitmap(content) is var bitmap && bitmap.Block >= block ? bitmap
        : throw Damaged();

    private Gap? Next(Statements copy, ulong position)
    {
        if (NextContent(copy, (long)position) is not { } content)
            return null;
        if (content.Length != GapBytes)
            throw Damaged();
        var last = BinaryPrimitives.ReadUInt64LittleEndian(content.AsSpan(sizeof(ulong)));
        return last >= position ? new Gap(BinaryPrimitives.ReadUInt64LittleEndian(content), last) : throw Damaged();
    }

    private byte[]? NextContent(Statements copy, long key)
    {
        using var reader = tables.Command(copy.Next, key).ExecuteReader();
        return !reader.Read() ? null
            : reader.GetValue(1) is byte[] content && ChosenTables.Hash(content, seed: 0).Equals(reader.GetValue(0)) ? content
            : throw Damaged();
    }

    private void Delete(long after, long last) => Array.ForEach(Copies, copy => tables.Command(copy.Delete, after, last).ExecuteNonQuery());

    private void Insert(long key, byte[] content) =>
        Array.ForEach(Copies, copy => tables.Command(copy.Insert, key, ChosenTables.Hash(content, seed: 0), content).ExecuteNonQuery());

    // Negative, so that the bitmaps come before all gaps.
    private static long KeyOf(ulong block) => long.MinValue + 1 + (long)block;

    private static IEnumerable<ulong> BlocksOf(Gap gap)
    {
        for (var block = GapBitmap.BlockOf(gap.After + 1); block <= GapBitmap.BlockOf(gap.Last); block++)
            yield return block;
    }

    private static DamagedRecordException Damaged() => new("a record of its deleted rows is missing, or does not match its checksum");

    private sealed class Statements(string table)
    {
        public string Next { get; } = $"SELECT checksum, content FROM {table} WHERE last >= $1 ORDER BY last LIMIT 1";

        public string Delete { get; } = $"DELETE FROM {table} WHERE last > $1 AND last <= $2";

        public string Insert { get; } = $"INSERT INTO {table} VALUES ($1, $2, $3)";
    }
}
