using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>Reads a copy of the store of a node that is not running. Its memory does not grow with the number of rows.</summary>
internal sealed class OfflineStore
{
    private readonly string? copy;
    private readonly string? refusal;
    private readonly Incarnation owner;
    private readonly ulong head;
    private readonly ulong indexedThrough;

    /// <param name="marked">The learner's last mark.</param>
    public OfflineStore(string file, string scratch, Incarnation owner, ulong marked)
    {
        (this.owner, head) = (owner, marked);
        if (new FileInfo(file) is not { Exists: true, Length: > 0 })
        {
            Loss = marked > 0 ? "it is missing or empty" : null;
            return;
        }
        var made = OfflineJournal.Copy(file, scratch);
        if (marked == 0)
            SqliteFiles.EmptyIfTorn(made);
        else if ((refusal = RefusalOf(made)) is not null)
            StoreHeader.Repair(made);
        ChosenTables? tables = null;
        try
        {
            tables = new ChosenTables(made, owner);
            if (tables.IsBlank && marked == 0)
                return;
            (var state, indexedThrough) = tables.ReadState();
            (copy, head) = (made, state.Head);
            Loss = head < marked ? $"it ends with row {head}, but was durable up to row {marked}" : null;
        }
        catch (Exception e) when (IsDamage(e))
        {
            // Each row has a checksum of its own. But the rows under an intact state of another node may be those of another cluster.
            (copy, Loss) = (tables is { HasIntactState: false } ? made : null, e.Message);
            if (copy is not null)
                head += CountRowsAfter(tables!, marked);
        }
        finally
        {
            tables?.Dispose();
        }
    }

    /// <summary>Why rows are missing, or null. It is complete after <see cref="Rows"/> was read.</summary>
    public string? Loss { get; private set; }

    /// <summary>Returns all intact rows.</summary>
    public IEnumerable<ChosenRow> Rows()
    {
        if (copy is null)
            yield break;
        using var tables = new ChosenTables(copy, owner);
        for (var position = 0UL; position < head; position++)
        {
            using var rows = tables.Rows(position, head).GetEnumerator();
            for (; TryNext(rows); position++)
                yield return rows.Current;
        }
    }

    /// <summary>Compares the index with the rows, and checks all pages. Returns the first mistake, or null.</summary>
    public string? Mistake()
    {
        if (copy is null || refusal is not null)
            return refusal;
        try
        {
            using var tables = new ChosenTables(copy, owner);
            var indexed = tables.IndexFrom("").Where(entry => entry.Position <= indexedThrough);
            if (Sum(indexed) != Sum(tables.Headers(0, indexedThrough).Select(header => (header.Name, header.Position))))
                return "its index does not match its rows";
            return SqliteFiles.Ask(tables.Connection, "PRAGMA integrity_check(1)") as string is not "ok" and var mistake ? mistake : null;
        }
        catch (Exception e) when (IsDamage(e))
        {
            return e.Message;
        }

        static long Sum(IEnumerable<(string, ulong)> entries) => entries.Sum(entry => (long)entry.GetHashCode());
    }

    // Returns why a node could not open the file at all, or null.
    private string? RefusalOf(string file)
    {
        if (!StoreHeader.IsIntact(file))
            return StoreHeader.Mistake;
        try
        {
            using var tables = new ChosenTables(file, owner);
            return tables.IsBlank ? "it has no tables" : null;
        }
        catch (SqliteException e)
        {
            return e.Message;
        }
    }

    private static bool IsDamage(Exception failure) => failure is DamagedRecordException or SqliteException;

    // An orderly stop leaves rows without a mark.
    private ulong CountRowsAfter(ChosenTables tables, ulong position)
    {
        using var rows = tables.Rows(position, ulong.MaxValue).GetEnumerator();
        var count = 0UL;
        while (TryNext(rows))
            count++;
        return count;
    }

    private bool TryNext(IEnumerator<ChosenRow> rows)
    {
        try
        {
            return rows.MoveNext();
        }
        catch (Exception e) when (IsDamage(e))
        {
            Loss ??= e.Message;
            return false;
        }
    }
}
