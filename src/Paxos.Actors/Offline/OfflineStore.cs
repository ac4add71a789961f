using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>
/// Reads the store of a node that is not running, in place, because it may fill most of a volume. Its memory does not grow with the number
/// of rows.
/// </summary>
internal sealed class OfflineStore
{
    // A store that has lost more is of no use, and nobody would read the list.
    private const int MaxNamedHoles = 100_000;

    private readonly string? source;
    private readonly bool withLog = true;
    private readonly string? refusal;
    private readonly Incarnation owner;
    private readonly ulong head;
    private readonly StateRecord? record;
    private readonly HashSet<ulong> holes = [];

    /// <param name="scratch">Gets a copy only if SQLite refuses the file as a whole.</param>
    /// <param name="marked">The learner's last mark.</param>
    public OfflineStore(string file, string scratch, Incarnation owner, ulong marked)
    {
        (this.owner, head) = (owner, marked);
        if (new FileInfo(file) is not { Exists: true, Length: > 0 })
        {
            Loss = marked > 0 ? "it is missing or empty" : null;
            return;
        }
        if (marked == 0 && SqliteFiles.IsTorn(file))
            return;
        StaleLog = ChosenTables.FindStaleLog(file, owner);
        withLog = StaleLog is null;
        if (RefusalOf(file, marked) is { } why)
        {
            refusal = why;
            StoreHeader.Repair(file = OfflineJournal.Copy(file, scratch));
        }
        ChosenTables? tables = null;
        try
        {
            tables = Connect(file);
            if (tables.IsBlank && marked == 0)
                return;
            record = tables.ReadState();
            (source, head, Retired) = (file, record.State.Head, record.State.Retired);
            Loss = head < marked ? $"it ends with row {head}, but was durable up to row {marked}" : null;
            IsRepairable = Loss is null && refusal is null;
        }
        catch (Exception e) when (IsDamage(e))
        {
            // Each row has a checksum of its own. But the rows under an intact state of another node may be those of another cluster.
            (source, Loss) = (tables is { HasIntactState: false } ? file : null, e.Message);
            // An orderly stop leaves rows without a mark.
            if (source is not null)
            {
                var last = tables!.Rows(marked, ulong.MaxValue).TakeWhile(row => row.Value is not null).LastOrDefault();
                (head, Retired) = (Math.Max(head, last.Position), tables.Ranges.Salvage());
            }
        }
        finally
        {
            tables?.Dispose();
        }
    }

    /// <summary>Why rows are missing, or null. It is complete after <see cref="Rows"/> was read.</summary>
    public string? Loss { get; private set; }

    /// <summary>Names a write-ahead log that was ignored, or is null.</summary>
    public string? StaleLog { get; }

    /// <summary>True if a node can open the store, and repairs its damage if each name has an intact copy.</summary>
    public bool IsRepairable { get; }

    public RetiredRanges Retired { get; }

    /// <summary>Returns all intact rows that are not retired.</summary>
    public IEnumerable<ChosenRow> Rows()
    {
        if (source is null)
            yield break;
        using var tables = Connect(source);
        foreach (var row in tables.Rows(0, head).Where(row => row.Header is not { } header || !Retired.Covers(header.Name)))
        {
            if (row is { Header: { } header, Value: { } value })
            {
                yield return new ChosenRow(header.Name, value);
                continue;
            }
            Loss ??= row.Header is null
                ? $"row {row.Position} is missing, or does not match its checksum"
                : $"the value in row {row.Position} does not match its checksum";
            if (holes.Count < MaxNamedHoles)
                holes.Add(row.Position);
        }
    }

    /// <summary>Returns the names of the damaged rows, as far as they can be read. Call it after <see cref="Rows"/> was read.</summary>
    public IReadOnlyList<string> NamesOfHoles()
    {
        if (holes.Count == 0)
            return [];
        using var tables = Connect(source!);
        var inRows = holes.Select(position => tables.Headers(position - 1, position).First().Header?.Name).OfType<string>().ToList();
        var inIndex = tables.SecondCopies().Where(copy => holes.Contains(copy.Position)).Select(copy => copy.Name);
        var names = inRows.Count == holes.Count ? inRows : inRows.Union(inIndex);
        return [.. names.Where(name => !Retired.Covers(name)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns the first mistake that a node would find outside the rows, or null.</summary>
    public string? Mistake() => refusal ?? Check(tables =>
    {
        var index = new StoreIndex(new Lock(), ChosenStore.MaxRecentBytes);
        index.Load(tables, tables.ReadState(), _ => { });
        _ = index.Check(tables, () => head).Concat(StoreScrub.CheckRanges(tables, () => record!.State)).Sum();
        return null;
    });

    /// <summary>Returns the first mistake in SQLite's own bookkeeping, such as its list of free pages, or null.</summary>
    public string? MistakeInPages() =>
        Check(tables =>
            SqliteFiles.Ask(tables.Connection, "PRAGMA integrity_check(1)") as string is not "ok" and var mistake ? mistake : null);

    private string? Check(Func<ChosenTables, string?> check)
    {
        if (source is null || record is null)
            return null;
        try
        {
            using var tables = Connect(source);
            return check(tables);
        }
        catch (Exception e) when (IsDamage(e))
        {
            return e.Message;
        }
    }

    private ChosenTables Connect(string file) => new(SqliteFiles.ConnectReadOnly(file, withLog), owner);

    // Returns why a node could not open the file at all, or null.
    private string? RefusalOf(string file, ulong marked)
    {
        if (!StoreHeader.IsIntact(file))
            return marked > 0 ? StoreHeader.Mistake : null;
        try
        {
            using var tables = Connect(file);
            return tables.IsBlank && marked > 0 ? "it has no tables" : null;
        }
        catch (SqliteException e)
        {
            return e.Message;
        }
    }

    private static bool IsDamage(Exception failure) => failure is DamagedRecordException or SqliteException;
}
