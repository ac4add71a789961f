using System.IO.Hashing;
using System.Text;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <param name="Digest">The hash of the value.</param>
internal readonly record struct RowHeader(ulong Position, string Name, long Digest)
{
    public IndexedName Indexed => new(Name, Position);
}

internal readonly record struct IndexedName(string Name, ulong Position);

/// <summary>The intact parts of a row.</summary>
/// <param name="Exists">False: SQLite does not find the row, so a page is damaged.</param>
internal readonly record struct StoredRow(ulong Position, bool Exists, RowHeader? Header = null, Value? Value = null)
{
    public int Bytes => ChosenRow.BytesOf(Header?.Name ?? "") + (Value?.Bytes.Length ?? 0);
}

/// <param name="IndexedThrough">The buckets have the names of all rows up to this position.</param>
/// <param name="IndexHash">The checksums of all buckets, combined by XOR. Null: an earlier version has made the last commit.</param>
/// <param name="ScrubbedThrough">The scrub continues after this position.</param>
internal sealed record StateRecord(StoreState State, ulong IndexedThrough, long? IndexHash, ulong ScrubbedThrough);

/// <summary>
/// Reads and writes the tables of the store on one connection. It is not thread-safe. docs/reference/formats.md has the layout.
/// </summary>
/// <remarks>Invariant: a read returns what was written, or reports damage. A missing row outside the gaps is damage.</remarks>
internal sealed class ChosenTables : IDisposable
{
    private const ulong Format = 1;

    // A store gets format 3 with its first range. Format 2 is only read.
    private const ulong FormatWithRanges = 2;
    private const ulong FormatWithManyRanges = 3;

    // A position without a row takes one byte in a record of names. For more of them, a new record is smaller.
    private const ulong MaxSkippedInNames = 20;

    private const int PageBytes = 4096;
    private const int UsualLogPages = 1000;
    private const int ShortLogPages = 32;
    private const int CacheKiB = 8 * 1024;
    private const int KeptLogBytes = 8 * 1024 * 1024;

    // Enough for a step of a sweep, even if other files fill the disk.
    private const int KeptShortLogBytes = 2 * 1024 * 1024;

    // The value comes last, so that a header can be read without it.
    private const string Layout = """
        CREATE TABLE chosen (position INTEGER PRIMARY KEY, name BLOB, digest INTEGER, checksum INTEGER, value BLOB);
        CREATE TABLE buckets (low BLOB UNIQUE, checksum INTEGER, content BLOB);
        CREATE TABLE state (id INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        """;

    // Earlier versions ignore these. The SQL index lets a start read the checksums without the buckets.
    private const string LayoutForRepair = """
        CREATE TABLE IF NOT EXISTS names (last INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        CREATE INDEX IF NOT EXISTS bucket_checksums ON buckets (low, checksum);
        DELETE FROM names;
        """;

    private readonly Dictionary<string, SqliteCommand> commands = new(ReferenceEqualityComparer.Instance);
    private readonly Incarnation owner;
    private bool isLogShort;

    public ChosenTables(string file, Incarnation owner)
        : this(SqliteFiles.Connect(file), owner)
    {
    }

    /// <param name="connection">It is disposed with this object.</param>
    public ChosenTables(SqliteConnection connection, Incarnation owner) => (Connection, this.owner) = (connection, owner);

    public SqliteConnection Connection { get; }

    public GapTables Gaps => field ??= new(this);

    public RangeTables Ranges => field ??= new(this);

    /// <summary>True if the state that was read has format 2, and the store is not converted yet.</summary>
    public bool HasFormat2 { get; private set; }

    /// <summary>The size of the pages that SQLite uses again before the file grows.</summary>
    public long FreeBytes => (long)Command("PRAGMA freelist_count").ExecuteScalar()! * PageBytes;

    public bool IsBlank => SqliteFiles.Ask(Connection, "SELECT COUNT(*) FROM sqlite_master") is 0L;

    /// <summary>True if the last <see cref="ReadState"/> has found a state with a valid checksum, even one of another node.</summary>
    public bool HasIntactState { get; private set; }

    /// <inheritdoc cref="StaleLog.Find"/>
    public static string? FindStaleLog(string file, Incarnation owner) => StaleLog.Find(file, connection =>
    {
        using var tables = new ChosenTables(connection, owner);
        return tables.ReadState().State.Head;
    });

    public static long ChecksumOf(NameBucket bucket) => Hash(bucket.Bytes.Span, seed: 0);

    /// <summary>Makes each later commit durable, and everything that the file has already.</summary>
    public void PrepareForWriting()
    {
        if (SqliteFiles.Ask(Connection, $"PRAGMA page_size = {PageBytes}; PRAGMA journal_mode = WAL") is not "wal")
            throw new IOException($"{Connection.DataSource} cannot have a write-ahead log. Put the data directory on a local disk.");
        SqliteFiles.Ask(
            Connection, $"PRAGMA synchronous = FULL; PRAGMA cache_size = -{CacheKiB}; PRAGMA journal_size_limit = {KeptLogBytes}");
        // Always, because a page that is split leaves copies of its rows, which may be retired later.
        SqliteFiles.Ask(Connection, "PRAGMA secure_delete = ON");
        SqliteFiles.SyncLog(Connection);
    }

    public void Create()
    {
        Begin();
        SqliteFiles.Ask(Connection, Layout);
        AddTablesForRepair();
        Write(NameBucket.Empty);
        Commit(new StateRecord(StoreState.Empty, IndexedThrough: 0, ChecksumOf(NameBucket.Empty), ScrubbedThrough: 0));
    }

    /// <summary>The table of names is empty afterwards.</summary>
    public void AddTablesForRepair() => SqliteFiles.Ask(Connection, LayoutForRepair);

    /// <summary>Converts a store of format 2. The caller must commit the state in the same transaction.</summary>
    public void LeaveFormat2(RetiredRanges stored)
    {
        if (HasFormat2)
            Ranges.Write(before: default, stored);
        HasFormat2 = false;
    }

    /// <summary>Frequent checkpoints keep the write-ahead log from growing, and from hiding how large the file will be.</summary>
    public void KeepLogShort(bool isShort)
    {
        if (isShort == isLogShort)
            return;
        var (pages, keptBytes) = isShort ? (ShortLogPages, KeptShortLogBytes) : (UsualLogPages, KeptLogBytes);
        SqliteFiles.Ask(Connection, $"PRAGMA wal_autocheckpoint = {pages}");
        SqliteFiles.Ask(Connection, $"PRAGMA journal_size_limit = {keptBytes}");
        isLogShort = isShort;
    }

    /// <summary>The next read of each page goes to the file.</summary>
    public void DropCache() => SqliteFiles.Ask(Connection, "PRAGMA shrink_memory");

    public void Begin() => Command("BEGIN IMMEDIATE").ExecuteNonQuery();

    public void Commit() => Command("COMMIT").ExecuteNonQuery();

    public void RollBackIfBegun()
    {
        if (SQLitePCL.raw.sqlite3_get_autocommit(Connection.Handle) == 0)
            Command("ROLLBACK").ExecuteNonQuery();
    }

    public void Commit(StateRecord record)
    {
        var writer = new CanonicalWriter();
        var format = record.State.Retired.IsEmpty ? Format : FormatWithManyRanges;
        writer.Number(format);
        writer.Incarnation(owner);
        record.State.Write(writer);
        writer.Number(record.IndexedThrough);
        writer.Number(unchecked((ulong)record.IndexHash!.Value));
        writer.Number(record.ScrubbedThrough);
        if (format == FormatWithManyRanges)
        {
            writer.Number(unchecked((ulong)Ranges.Hash));
            writer.Number(record.State.Vacant);
        }
        Command("REPLACE INTO state VALUES (1, $1, $2)", Hash(writer.Written, seed: 0), writer.Written.ToArray()).ExecuteNonQuery();
        Commit();
    }

    public StateRecord ReadState()
    {
        var reader = new CanonicalReader(ReadChecked(Command("SELECT checksum, content FROM state"))
            ?? throw new DamagedRecordException("its state is missing, or does not match its checksum"));
        HasIntactState = true;
        var format = reader.Number();
        if (format is not (Format or FormatWithRanges or FormatWithManyRanges))
            throw new DamagedRecordException($"it has format {format}, which a newer version has written");
        if (reader.Incarnation() is var found && found != owner)
            throw new DamagedRecordException($"it belongs to incarnation {found}, and this node is incarnation {owner}");
        var (state, indexedThrough) = (StoreState.Read(ref reader), reader.Number());
        var record = reader.Remaining == 0
            ? new StateRecord(state, indexedThrough, IndexHash: null, ScrubbedThrough: 0)
            : new StateRecord(state, indexedThrough, unchecked((long)reader.Number()), reader.Number());
        HasFormat2 = format == FormatWithRanges;
        return format == Format ? record
            : format == FormatWithRanges ? record with { State = WithRangesOfFormat2(state, ref reader) }
            : record with { State = WithRangesOfFormat3(state, ref reader) };
    }

    /// <summary>Parses SQLite's schema again. A connection does that only once, and would not notice later damage.</summary>
    public void CheckSchema()
    {
        SqliteFiles.Ask(Connection, "PRAGMA writable_schema = RESET");
        SqliteFiles.Ask(Connection, "SELECT position, name, digest, checksum, value FROM chosen WHERE FALSE");
    }

    public RowHeader Write(ulong position, ChosenRow row) =>
        Write("INSERT INTO chosen VALUES ($1, $2, $3, $4, $5)", position, row.Name, row.Value);

    /// <param name="value">Null: the row becomes a hole.</param>
    public RowHeader Replace(ulong position, string name, Value? value) =>
        Write("REPLACE INTO chosen VALUES ($1, $2, $3, $4, $5)", position, name, value);

    public void Write(NameBucket bucket) => Command(
        "INSERT INTO buckets VALUES ($1, $2, $3) ON CONFLICT (low) DO UPDATE SET checksum = $2, content = $3",
        bucket.Low, ChecksumOf(bucket), bucket.Bytes.ToArray()).ExecuteNonQuery();

    public void Delete(NameBucket bucket) => Command("DELETE FROM buckets WHERE low = $1", bucket.Low).ExecuteNonQuery();

    /// <summary>Deletes rows, and the second copies of their newest names. Returns how many positions have become vacant.</summary>
    /// <param name="rows">In the order of their positions.</param>
    public ulong Delete(IReadOnlyList<IndexedName> rows)
    {
        if (rows.Count == 0)
            return 0;
        var gaps = Runs(rows, maxSkipped: 0).ConvertAll(run => new Gap(run[0].Position - 1, run[^1].Position));
        gaps.ForEach(DeleteRows);
        var vacated = Gaps.AddAll(gaps);
        var deleted = rows.ToHashSet();
        var records = NameRecords(after: rows[0].Position - 1).TakeWhile(names => names[0].Position <= rows[^1].Position);
        foreach (var names in records.Where(names => names.Exists(deleted.Contains)).ToList())
        {
            Command("DELETE FROM names WHERE last = $1", (long)names[^1].Position).ExecuteNonQuery();
            WriteNames(names.Where(name => !deleted.Contains(name)));
        }
        return vacated;
    }

    /// <summary>Writes rows again, so that they fill their pages. SQLite merges only pages that are two thirds empty.</summary>
    /// <param name="rows">All rows from one position to another, each intact.</param>
    public void Repack(IReadOnlyList<StoredRow> rows)
    {
        DeleteRows(new Gap(rows[0].Position - 1, rows[^1].Position));
        foreach (var row in rows)
            Write(row.Position, new ChosenRow(row.Header!.Value.Name, row.Value!.Value));
    }

    /// <summary>Writes the second copy of names, which are in the order of their positions.</summary>
    public void WriteNames(IEnumerable<IndexedName> names)
    {
        foreach (var run in Runs(names, MaxSkippedInNames))
        {
            var writer = new CanonicalWriter();
            writer.Number(run[0].Position);
            for (var (position, next) = (run[0].Position, 0); next < run.Count; position++)
                writer.Text(run[next].Position == position ? run[next++].Name : "");
            var content = writer.Written.ToArray();
            Command("INSERT INTO names VALUES ($1, $2, $3)", (long)run[^1].Position, Hash(content, seed: 0), content).ExecuteNonQuery();
        }
    }

    public void DeleteNames(ulong through) => Command("DELETE FROM names WHERE last <= $1", (long)through).ExecuteNonQuery();

    /// <summary>Returns one item for each position outside the gaps, and continues past damage. The values are left out.</summary>
    public IEnumerable<StoredRow> Headers(ulong after, ulong through) =>
        Read("SELECT position, name, digest, checksum, NULL FROM chosen WHERE position > $1 ORDER BY position", after, through);

    /// <summary>Returns one item for each position outside the gaps, and continues past damage.</summary>
    public IEnumerable<StoredRow> Rows(ulong after, ulong through) =>
        Read("SELECT position, name, digest, checksum, value FROM chosen WHERE position > $1 ORDER BY position", after, through);

    /// <summary>Returns the intact entries of the table of names, in order.</summary>
    public IEnumerable<IndexedName> Names() => NameRecords(after: 0).SelectMany(names => names);

    /// <summary>Returns the second copies of all names that are intact, in no order. A position may occur twice.</summary>
    /// <remarks>An entry of a stale bucket is true too, because a row never changes its position.</remarks>
    public IEnumerable<IndexedName> SecondCopies() => Names().Concat(
        IntactRecords("SELECT rowid, checksum, content FROM buckets WHERE rowid > $1 ORDER BY rowid", after: 0)
            .SelectMany(bytes => new NameBucket(bytes).Entries())
            .Select(entry => new IndexedName(NameBucket.NameOf(entry.Key.Span), entry.Position)));

    public NameBucket BucketOf(byte[] key)
    {
        // The index that each write uses, so that the scrub checks it too.
        var bytes = ReadChecked(Command(
            "SELECT checksum, content FROM buckets INDEXED BY sqlite_autoindex_buckets_1 WHERE low <= $1 ORDER BY low DESC LIMIT 1", key));
        return bytes is not null && new NameBucket(bytes) is var bucket && bucket.Covers(key)
            ? bucket
            : throw new DamagedRecordException("a part of its index is missing, or does not match its checksum");
    }

    /// <summary>Returns the buckets in order, from the one with this key on. No query is open between two of them.</summary>
    public IEnumerable<NameBucket> BucketsFrom(byte[] key)
    {
        do
        {
            var bucket = BucketOf(key);
            yield return bucket;
            key = bucket.High;
        }
        while (key.Length > 0);
    }

    public HashSet<long> BucketChecksums()
    {
        var checksums = new HashSet<long>();
        using var reader = Command("SELECT checksum FROM buckets INDEXED BY bucket_checksums ORDER BY low").ExecuteReader();
        while (reader.Read())
            checksums.Add(reader.GetValue(0) as long? ?? 0);
        return checksums;
    }

    public void Dispose()
    {
        foreach (var command in commands.Values)
            command.Dispose();
        Connection.Dispose();
    }

    // An earlier version records no positions. A position that is too high only makes other nodes read the range again.
    private static StoreState WithRangesOfFormat2(StoreState state, ref CanonicalReader reader)
    {
        var (ranges, vacant, placed) = (RetiredRanges.Decode(reader.Bytes()), reader.Number(), new List<RetiredRange>());
        foreach (var range in ranges.Items)
            placed.Add(range with { Position = reader.Remaining > 0 ? reader.Number() : state.Head });
        return state with { Retired = RetiredRanges.Of(placed), Vacant = vacant };
    }

    private StoreState WithRangesOfFormat3(StoreState state, ref CanonicalReader reader)
    {
        if (Ranges.Load(unchecked((long)reader.Number())) is { } ranges)
            return state with { Retired = ranges, Vacant = reader.Number() };
        HasIntactState = false;
        throw new DamagedRecordException("some of its retired ranges are missing in both copies, or its state is out of date");
    }

    private RowHeader Write(string sql, ulong position, string name, Value? value)
    {
        var (bytes, digest) = (Encoding.UTF8.GetBytes(name), value is { } known ? RowName.DigestOf(known) : 0);
        Command(sql, (long)position, bytes, digest, Checksum(position, bytes, digest), value?.Bytes.ToArray() ?? (object)DBNull.Value)
            .ExecuteNonQuery();
        return new RowHeader(position, name, digest);
    }

    private IEnumerable<StoredRow> Read(string sql, ulong after, ulong through)
    {
        // A query cannot continue after a damaged page, so another one begins at the next position.
        while (after < through)
        {
            using var reader = TryQuery(sql, (long)after);
            for (var exists = true; exists && after < through;)
            {
                var found = TryRead(reader) ? reader!.GetValue(0) as long? : null;
                if (found != (long)after + 1 && Gaps.Find(after + 1) is { } gap)
                {
                    after = gap.Last;
                    if (found != (long)after + 1 || after >= through)
                        break;
                }
                exists = found == (long)after + 1;
                after++;
                yield return exists ? Decode(reader!, after) : new StoredRow(after, Exists: false);
            }
        }
    }

    private IEnumerable<List<IndexedName>> NameRecords(ulong after) =>
        IntactRecords("SELECT rowid, checksum, content FROM names WHERE rowid > $1 ORDER BY rowid", (long)after).Select(DecodeNames);

    private void DeleteRows(Gap span) =>
        Command("DELETE FROM chosen WHERE position > $1 AND position <= $2", (long)span.After, (long)span.Last).ExecuteNonQuery();

    // Groups the names into runs. A new run begins after more than maxSkipped positions without a name.
    private static List<List<IndexedName>> Runs(IEnumerable<IndexedName> names, ulong maxSkipped)
    {
        var runs = new List<List<IndexedName>>();
        foreach (var name in names)
        {
            if (runs is [] || name.Position - runs[^1][^1].Position - 1 > maxSkipped)
                runs.Add([]);
            runs[^1].Add(name);
        }
        return runs;
    }

    /// <summary>Returns the contents that match their checksums, and continues past damage.</summary>
    public IEnumerable<byte[]> IntactRecords(string sql, long after)
    {
        // The distance doubles with each failure, because the row ids within a damaged page are unknown.
        for (long distance = 1; distance <= int.MaxValue; after += distance, distance *= 2)
        {
            using var reader = TryQuery(sql, after);
            bool hasFailed;
            while (TryRead(reader, out hasFailed))
            {
                if (reader!.GetValue(2) is not byte[] content || !Hash(content, seed: 0).Equals(reader.GetValue(1)))
                    continue;
                if (reader.GetValue(0) is long id && id > after)
                    (after, distance) = (id, 1);
                yield return content;
            }
            if (!hasFailed)
                yield break;
        }
    }

    private SqliteDataReader? TryQuery(string sql, long after)
    {
        try
        {
            return Command(sql, after).ExecuteReader();
        }
        catch (SqliteException e) when (SqliteFiles.IsDamage(e))
        {
            return null;
        }
    }

    private static bool TryRead(SqliteDataReader? reader) => TryRead(reader, out _);

    private static bool TryRead(SqliteDataReader? reader, out bool hasFailed)
    {
        try
        {
            hasFailed = reader is null;
            return reader?.Read() == true;
        }
        catch (SqliteException e) when (SqliteFiles.IsDamage(e))
        {
            hasFailed = true;
            return false;
        }
    }

    private static StoredRow Decode(SqliteDataReader reader, ulong position)
    {
        if ((reader.GetValue(1), reader.GetValue(2), reader.GetValue(3)) is not (byte[] name, long digest, long checksum)
            || checksum != Checksum(position, name, digest))
        {
            return new StoredRow(position, Exists: true);
        }
        var header = new RowHeader(position, Encoding.UTF8.GetString(name), digest);
        return reader.GetValue(4) is byte[] bytes && new Value(bytes) is var value && RowName.DigestOf(value) == digest
            ? new StoredRow(position, Exists: true, header, value)
            : new StoredRow(position, Exists: true, header);
    }

    private static List<IndexedName> DecodeNames(byte[] record)
    {
        var names = new List<IndexedName>();
        var reader = new CanonicalReader(record);
        for (var position = reader.Number(); reader.Remaining > 0; position++)
            names.Add(new IndexedName(reader.Text(), position));
        return names.FindAll(name => name.Name is not "");
    }

    private static byte[]? ReadChecked(SqliteCommand query)
    {
        using var reader = query.ExecuteReader();
        return reader.Read() && reader.GetValue(1) is byte[] content && Hash(content, seed: 0).Equals(reader.GetValue(0)) ? content : null;
    }

    private static long Checksum(ulong position, byte[] name, long digest) => Hash(name, seed: digest) ^ (long)position;

    public static long Hash(ReadOnlySpan<byte> bytes, long seed) => unchecked((long)XxHash3.HashToUInt64(bytes, seed));

    /// <param name="sql">A constant, with the parameters $1, $2 and so on. It is prepared once.</param>
    public SqliteCommand Command(string sql, params ReadOnlySpan<object> values)
    {
        if (!commands.TryGetValue(sql, out var command))
        {
            commands.Add(sql, command = Connection.CreateCommand());
            command.CommandText = sql;
            for (var i = 1; i <= values.Length; i++)
                command.Parameters.Add(new SqliteParameter($"${i}", null));
        }
        for (var i = 0; i < values.Length; i++)
            command.Parameters[i].Value = values[i];
        return command;
    }
}
