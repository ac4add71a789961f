using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>
/// The file with a node's chosen decisions. Any thread may look up and list names. Only the learner uses the other members, and it must
/// call <see cref="Open"/> again after any failure.
/// </summary>
/// <remarks>
/// A random name would cost a page of the index in each commit. So the newest names are indexed only in memory, and are merged into the
/// buckets in sorted passes. Invariant: every row's name is in <see cref="RecentNames"/> or in its bucket.
/// </remarks>
/// <param name="recentBytes">A pass begins when the names in memory have this size.</param>
internal sealed class ChosenStore(string file, Incarnation owner, long recentBytes = ChosenStore.MaxRecentBytes) : IChosenStore, IDisposable
{
    /// <summary>About 70,000 short names.</summary>
    public const long MaxRecentBytes = 12 * 1024 * 1024;

    private const int CacheKiB = 8 * 1024;
    private const int KeptLogBytes = 8 * 1024 * 1024;

    // Guards the reader and changes to the recent names. A commit does not hold it, so no lookup waits for a sync.
    private readonly Lock gate = new();
    private ChosenTables? reader;
    private ChosenTables? writer;
    private RecentNames recent = new();
    private ulong indexedThrough;
    private Pass? pass;

    public string Path => file;

    public StoreState State { get; private set; } = StoreState.Empty;

    private ChosenTables Reader => reader ?? throw new IOException($"{file} is closed.");

    private ChosenTables Writer => writer ?? throw new IOException($"{file} is closed.");

    /// <summary>Opens the file, and makes all its rows durable.</summary>
    /// <param name="mayCreate">False: the node has stored decisions before, so a missing file is damage.</param>
    public void Open(bool mayCreate)
    {
        writer?.Dispose();
        writer = null;
        if (!mayCreate && new FileInfo(file) is not { Exists: true, Length: > 0 })
            throw new DamagedRecordException("it is missing or empty, although this node has stored decisions in it");
        if (!mayCreate && reader is null && !StoreHeader.IsIntact(file))
            throw new DamagedRecordException(StoreHeader.Mistake);
        if (mayCreate && reader is null)
            SqliteFiles.EmptyIfTorn(file);
        if (!File.Exists(file))
            PrivateFiles.Open(file, FileMode.CreateNew).Dispose();
        writer = new ChosenTables(file, owner);
        if (SqliteFiles.Ask(writer.Connection, "PRAGMA page_size = 4096; PRAGMA journal_mode = WAL") is not "wal")
            throw new IOException($"{file} cannot have a write-ahead log. Put the data directory on a local disk.");
        SqliteFiles.Ask(
            writer.Connection, $"PRAGMA synchronous = FULL; PRAGMA cache_size = -{CacheKiB}; PRAGMA journal_size_limit = {KeptLogBytes}");
        SqliteFiles.SyncLog(writer.Connection);
        if (mayCreate && writer.IsBlank)
            writer.Create();
        SqliteFiles.SyncName(writer.Connection);

        (State, indexedThrough) = writer.ReadState();
        var loaded = new RecentNames();
        foreach (var header in writer.Headers(indexedThrough, State.Head))
            loaded.Add(header);
        lock (gate)
            (reader, recent, pass) = (reader ?? new ChosenTables(file, owner), loaded, null);
    }

    /// <summary>Returns the position of the name's row, or 0.</summary>
    public ulong PositionOf(string name)
    {
        lock (gate)
            return recent.Find(name)?.Position ?? Reader.PositionOf(name);
    }

    public Value? Find(string name)
    {
        lock (gate)
            return PositionOf(name) is > 0 and var position ? Reader.ValueAt(position, name) : null;
    }

    /// <summary>Returns the first names in the range, up to one more than its limit.</summary>
    public List<string> Names(NameRange range)
    {
        lock (gate)
        {
            var unindexed = range.Page(recent.From(range.First).Select(header => header.Name));
            return range.Merge(unindexed, range.Page(Reader.IndexFrom(range.First).Select(entry => entry.Name)));
        }
    }

    public Presence Compare(ChosenRow row)
    {
        if (recent.Find(row.Name) is { } header)
            return header.Digest == ChosenTables.DigestOf(row.Value) ? Presence.Same : Presence.Different;
        if (Writer.PositionOf(row.Name) is not (> 0 and var position))
            return Presence.Absent;
        return Writer.ValueAt(position, row.Name) == row.Value ? Presence.Same : Presence.Different;
    }

    public IReadOnlyList<ChosenRow> ReadAfter(ulong position, int bytes)
    {
        var rows = new List<ChosenRow>();
        foreach (var row in Writer.Rows(position, State.Head))
        {
            rows.Add(row);
            if ((bytes -= row.Bytes) <= 0)
                break;
        }
        return rows;
    }

    public void Append(IReadOnlyList<ChosenRow> rows, StoreState next)
    {
        Writer.Begin();
        List<RowHeader> added = [.. rows.Select((row, index) => Writer.Write(State.Head + (ulong)index + 1, row))];
        // Each commit merges more than it adds, so a pass ends, and no single commit is long.
        var merged = Merge(bytes: 3L * added.Sum(header => RecentNames.BytesOf(header.Name)));
        Writer.Commit(next, indexedThrough);
        State = next;
        lock (gate)
        {
            added.ForEach(recent.Add);
            merged.ForEach(recent.Remove);
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            reader?.Dispose();
            writer?.Dispose();
            (reader, writer) = (null, null);
        }
    }

    // Continues the pass, and returns the names that it has written to the buckets.
    private List<RowHeader> Merge(long bytes)
    {
        if (pass is null && recent.Bytes >= recentBytes)
            pass = new Pass(State.Head, Next: "");
        if (pass is null || bytes == 0)
            return [];
        var merged = new List<RowHeader>();
        foreach (var header in recent.From(pass.Next))
        {
            merged.Add(header);
            if ((bytes -= RecentNames.BytesOf(header.Name)) <= 0)
                break;
        }
        WriteToBuckets([.. merged.Select(header => new IndexEntry(NameBucket.KeyOf(header.Name), header.Position))]);
        if (bytes > 0)
            (indexedThrough, pass) = (pass.Through, null);
        else
            pass = pass with { Next = merged[^1].Name };
        return merged;
    }

    private void WriteToBuckets(List<IndexEntry> sorted)
    {
        for (int first = 0, end = 0; first < sorted.Count; first = end)
        {
            var bucket = Writer.BucketOf(sorted[first].Key.ToArray());
            while (end < sorted.Count && bucket.Covers(sorted[end].Key.Span))
                end++;
            foreach (var part in bucket.With(sorted[first..end]))
                Writer.Write(part);
        }
    }

    /// <param name="Through">The last position when the pass began. At its end, the buckets have all names up to there.</param>
    private sealed record Pass(ulong Through, string Next);
}
