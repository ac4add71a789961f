using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>Keeps the retired ranges of a store twice, because a lost range would reopen its names.</summary>
/// <remarks>
/// In format 2, the state has all ranges, and one record here has their second copy. In format 3, two tables have a record for each
/// position with ranges, and the state has only their <see cref="Hash"/>. So a commit does not grow with the ranges.
/// </remarks>
internal sealed class RangeTables(ChosenTables tables)
{
    private const string Layout = """
        CREATE TABLE retired (position INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        CREATE TABLE retired_copies (position INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        DROP TABLE IF EXISTS ranges;
        """;

    private static readonly Statements[] Copies = [new("retired"), new("retired_copies")];

    /// <summary>The XOR of the checksums of all records in format 3. A missing or stale record changes it.</summary>
    public long Hash { get; private set; }

    /// <summary>Writes a change in the writer's transaction.</summary>
    /// <param name="before">The ranges that the tables of the current format have. Empty: the tables are created.</param>
    public void Write(RetiredRanges before, RetiredRanges after)
    {
        if (before.IsEmpty)
        {
            SqliteFiles.Ask(tables.Connection, Layout);
            tables.Gaps.Create();
        }
        var changed = before.Except(after).Concat(after.Except(before)).Select(range => range.Position).ToHashSet();
        foreach (var (position, content) in RecordsOf(before.Items.Where(range => changed.Contains(range.Position))))
        {
            Array.ForEach(Copies, copy => tables.Command(copy.Delete, position).ExecuteNonQuery());
            Hash ^= ChecksumOf(content);
        }
        foreach (var (position, content) in RecordsOf(after.Items.Where(range => changed.Contains(range.Position))))
        {
            Array.ForEach(Copies, copy => tables.Command(copy.Insert, position, ChecksumOf(content), content).ExecuteNonQuery());
            Hash ^= ChecksumOf(content);
        }
    }

    /// <summary>Returns the ranges of format 3 that have this hash. Null: some are lost in both tables.</summary>
    public RetiredRanges? Load(long hash)
    {
        Hash = hash;
        // A stale record does no harm in the union, because a current range includes it.
        foreach (var copies in (Statements[][])[Copies[..1], Copies[1..], Copies])
        {
            var found = RetiredRanges.Of(copies.SelectMany(Records).SelectMany(Decode));
            if (HashOf(RecordsOf(found.Items).Select(record => record.Content)) == hash)
                return found;
        }
        return null;
    }

    /// <summary>Returns true if each copy has exactly the ranges of the state, which must have been read.</summary>
    public bool AreIntact(RetiredRanges ofState) =>
        tables.HasFormat2 ? ReadFormat2() == ofState : Array.TrueForAll(Copies, copy => HashOf(Records(copy)) == Hash);

    /// <summary>Returns all ranges that can be read without the state, in either format.</summary>
    public RetiredRanges Salvage() => RetiredRanges.Of(Copies.SelectMany(Records).SelectMany(Decode)).With(ReadFormat2());

    private RetiredRanges ReadFormat2() =>
        RetiredRanges.Decode(tables.IntactRecords("SELECT id, checksum, content FROM ranges WHERE id > $1", after: 0).FirstOrDefault());

    private IEnumerable<byte[]> Records(Statements copy) => tables.IntactRecords(copy.Select, after: 0);

    // Only the ranges that an earlier version has stored share a position.
    private static IEnumerable<(long Position, byte[] Content)> RecordsOf(IEnumerable<RetiredRange> ranges)
    {
        foreach (var together in ranges.GroupBy(range => range.Position).OrderBy(each => each.Key))
        {
            var writer = new CanonicalWriter();
            writer.Number(together.Key);
            writer.Bytes(RetiredRanges.Of(together).Encode().Span);
            yield return ((long)together.Key, writer.Written.ToArray());
        }
    }

    private static IEnumerable<RetiredRange> Decode(byte[] content)
    {
        var reader = new CanonicalReader(content);
        var position = reader.Number();
        return RetiredRanges.Decode(reader.Bytes()).Items.Select(range => range with { Position = position });
    }

    private static long ChecksumOf(byte[] content) => ChosenTables.Hash(content, seed: 0);

    private static long HashOf(IEnumerable<byte[]> records) => records.Aggregate(0L, (all, content) => all ^ ChecksumOf(content));

    private sealed class Statements(string table)
    {
        public string Select { get; } = $"SELECT position, checksum, content FROM {table} WHERE position > $1 ORDER BY position";

        public string Delete { get; } = $"DELETE FROM {table} WHERE position = $1";

        public string Insert { get; } = $"INSERT INTO {table} VALUES ($1, $2, $3)";
    }
}
