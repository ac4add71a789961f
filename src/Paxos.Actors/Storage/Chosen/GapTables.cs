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
/// because gaps only grow. Gaps that touch are merged, so there is at most one for each row that is kept.
/// </remarks>
internal sealed class GapTables(ChosenTables tables)
{
    private const string Layout = """
        CREATE TABLE IF NOT EXISTS gaps (last INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        CREATE TABLE IF NOT EXISTS gap_copies (last INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        """;

    private static readonly Statements[] Copies = [new("gaps"), new("gap_copies")];

    public void Create() => SqliteFiles.Ask(tables.Connection, Layout);

    /// <summary>Returns the gap with this position, or null. One intact copy suffices.</summary>
    public Gap? Find(ulong position)
    {
        foreach (var copy in Copies)
        {
            try
            {
                if (Next(copy, position) is { } gap && gap.After < position)
                    return gap;
            }
            catch (Exception e) when (ChosenTables.IsDamage(e))
            {
                // The scrub reports a damaged copy. A store without ranges has no such tables.
            }
        }
        return null;
    }

    /// <summary>Adds a gap in the writer's transaction, and returns how many of its positions were in no gap before.</summary>
    public ulong Add(Gap added)
    {
        var (merged, known) = (added, 0UL);
        foreach (var gap in From(added.After).TakeWhile(gap => gap.After <= added.Last))
            (merged, known) = (new Gap(Math.Min(merged.After, gap.After), Math.Max(merged.Last, gap.Last)), known + gap.Length);
        if (merged.Length == known)
            return 0;
        var content = new byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(content, merged.After);
        BinaryPrimitives.WriteUInt64LittleEndian(content.AsSpan(sizeof(ulong)), merged.Last);
        foreach (var copy in Copies)
        {
            tables.Command(copy.Delete, (long)merged.After, (long)merged.Last).ExecuteNonQuery();
            tables.Command(copy.Insert, (long)merged.Last, ChosenTables.Hash(content, seed: 0), content).ExecuteNonQuery();
        }
        return merged.Length - known;
    }

    /// <summary>Returns the gaps that end at this position or later, in order. No query is open between two of them.</summary>
    /// <exception cref="DamagedRecordException">A copy is damaged or stale.</exception>
    public IEnumerable<Gap> From(ulong position)
    {
        while (Next(Copies[0], position) is var first && (first == Next(Copies[1], position) ? first : throw Damaged()) is { } gap)
        {
            yield return gap;
            position = gap.Last + 1;
        }
    }

    private Gap? Next(Statements copy, ulong position)
    {
        using var reader = tables.Command(copy.Next, (long)position).ExecuteReader();
        if (!reader.Read())
            return null;
        if (reader.GetValue(1) is not byte[] content || !ChosenTables.Hash(content, seed: 0).Equals(reader.GetValue(0)))
            throw Damaged();
        var last = BinaryPrimitives.ReadUInt64LittleEndian(content.AsSpan(sizeof(ulong)));
        return last >= position ? new Gap(BinaryPrimitives.ReadUInt64LittleEndian(content), last) : throw Damaged();
    }

    private static DamagedRecordException Damaged() => new("a record of its deleted rows is missing, or does not match its checksum");

    private sealed class Statements(string table)
    {
        public string Next { get; } = $"SELECT checksum, content FROM {table} WHERE last >= $1 ORDER BY last LIMIT 1";

        public string Delete { get; } = $"DELETE FROM {table} WHERE last > $1 AND last <= $2";

        public string Insert { get; } = $"INSERT INTO {table} VALUES ($1, $2, $3)";
    }
}
