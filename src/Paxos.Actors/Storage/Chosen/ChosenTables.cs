using System.IO.Hashing;
using System.Text;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <param name="Digest">The hash of the value.</param>
internal readonly record struct RowHeader(ulong Position, string Name, long Digest);

/// <summary>
/// Reads and writes the tables of the store on one connection. It is not thread-safe. docs/reference/formats.md has the layout.
/// </summary>
/// <remarks>Invariant: a read returns what was written, or throws. A row that should exist and does not is damage.</remarks>
internal sealed class ChosenTables : IDisposable
{
    private const ulong Format = 1;

    // SQLite error: a statement does not fit the schema.
    private const int WrongSchema = 1;

    // SQLite error: a position is taken.
    private const int Constraint = 19;

    // The value comes last, so that a header can be read without it.
    private const string Layout = """
        CREATE TABLE chosen (position INTEGER PRIMARY KEY, name BLOB, digest INTEGER, checksum INTEGER, value BLOB);
        CREATE TABLE buckets (low BLOB UNIQUE, checksum INTEGER, content BLOB);
        CREATE TABLE state (id INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
        """;

    private readonly Dictionary<string, SqliteCommand> commands = new(ReferenceEqualityComparer.Instance);
    private readonly Incarnation owner;

    public ChosenTables(string file, Incarnation owner) => (Connection, this.owner) = (SqliteFiles.Connect(file), owner);

    public SqliteConnection Connection { get; }

    public bool IsBlank => SqliteFiles.Ask(Connection, "SELECT COUNT(*) FROM sqlite_master") is 0L;

    /// <summary>True if the last <see cref="ReadState"/> has found a state with a valid checksum, even one of another node.</summary>
    public bool HasIntactState { get; private set; }

    public static bool IsDamage(Exception failure) =>
        StorageFault.IsDamage(failure) || failure is SqliteException { SqliteErrorCode: WrongSchema or Constraint };

    public static long DigestOf(Value value) => Hash(value.Bytes.Span, seed: 0);

    public void Create()
    {
        Begin();
        SqliteFiles.Ask(Connection, Layout);
        Write(NameBucket.Empty);
        Commit(StoreState.Empty, indexedThrough: 0);
    }

    public void Begin() => Command("BEGIN IMMEDIATE").ExecuteNonQuery();

    /// <param name="indexedThrough">The buckets have the names of all rows up to this position.</param>
    public void Commit(StoreState state, ulong indexedThrough)
    {
        var writer = new CanonicalWriter();
        writer.Number(Format);
        writer.Incarnation(owner);
        state.Write(writer);
        writer.Number(indexedThrough);
        Command("REPLACE INTO state VALUES (1, $1, $2)", Hash(writer.Written, seed: 0), writer.Written.ToArray()).ExecuteNonQuery();
        Command("COMMIT").ExecuteNonQuery();
    }

    public (StoreState State, ulong IndexedThrough) ReadState()
    {
        var reader = new CanonicalReader(ReadChecked(Command("SELECT checksum, content FROM state"))
            ?? throw new DamagedRecordException("its state is missing, or does not match its checksum"));
        HasIntactState = true;
        if (reader.Number() is not Format and var format)
            throw new DamagedRecordException($"it has format {format}, which a newer version has written");
        if (reader.Incarnation() is var found && found != owner)
            throw new DamagedRecordException($"it belongs to incarnation {found}, and this node is incarnation {owner}");
        return (StoreState.Read(ref reader), reader.Number());
    }

    public RowHeader Write(ulong position, ChosenRow row)
    {
        var (name, digest) = (Encoding.UTF8.GetBytes(row.Name), DigestOf(row.Value));
        Command(
            "INSERT INTO chosen VALUES ($1, $2, $3, $4, $5)",
            (long)position, name, digest, Checksum(position, name, digest), row.Value.Bytes.ToArray()).ExecuteNonQuery();
        return new RowHeader(position, row.Name, digest);
    }

    public void Write(NameBucket bucket) => Command(
        "INSERT INTO buckets VALUES ($1, $2, $3) ON CONFLICT (low) DO UPDATE SET checksum = $2, content = $3",
        bucket.Low, Hash(bucket.Bytes.Span, seed: 0), bucket.Bytes.ToArray()).ExecuteNonQuery();

    public IEnumerable<RowHeader> Headers(ulong after, ulong through)
    {
        const string Sql = "SELECT name, digest, checksum FROM chosen WHERE position > $1 ORDER BY position";
        using var reader = Command(Sql, (long)after).ExecuteReader();
        while (after++ < through)
            yield return ReadHeader(reader, after);
    }

    public IEnumerable<ChosenRow> Rows(ulong after, ulong through)
    {
        const string Sql = "SELECT name, digest, checksum, value FROM chosen WHERE position > $1 ORDER BY position";
        using var reader = Command(Sql, (long)after).ExecuteReader();
        while (after++ < through)
        {
            var header = ReadHeader(reader, after);
            yield return reader.GetValue(3) is byte[] bytes && new Value(bytes) is var value && DigestOf(value) == header.Digest
                ? new ChosenRow(header.Name, value)
                : throw new DamagedRecordException($"the value in row {after} does not match its checksum");
        }
    }

    public Value ValueAt(ulong position, string name) => Rows(position - 1, position).First() is var row && row.Name == name
        ? row.Value
        : throw new DamagedRecordException($"its index does not match row {position}");

    public NameBucket BucketOf(byte[] key)
    {
        var bytes = ReadChecked(Command("SELECT checksum, content FROM buckets WHERE low <= $1 ORDER BY low DESC LIMIT 1", key));
        return bytes is not null && new NameBucket(bytes) is var bucket && bucket.Covers(key)
            ? bucket
            : throw new DamagedRecordException("a part of its index is missing, or does not match its checksum");
    }

    /// <summary>Returns the position that the buckets have for the name, or 0.</summary>
    public ulong PositionOf(string name)
    {
        var key = NameBucket.KeyOf(name);
        return BucketOf(key).Find(key);
    }

    /// <summary>Returns the entries of the buckets in order, from this name on.</summary>
    public IEnumerable<(string Name, ulong Position)> IndexFrom(string name)
    {
        var key = NameBucket.KeyOf(name);
        do
        {
            var bucket = BucketOf(key);
            foreach (var entry in bucket.Entries().Where(entry => entry.Key.Span.SequenceCompareTo(key) >= 0))
                yield return (NameBucket.NameOf(entry.Key.Span), entry.Position);
            key = bucket.High;
        }
        while (key.Length > 0);
    }

    public void Dispose()
    {
        foreach (var command in commands.Values)
            command.Dispose();
        Connection.Dispose();
    }

    private static RowHeader ReadHeader(SqliteDataReader reader, ulong position) =>
        reader.Read()
        && (reader.GetValue(0), reader.GetValue(1), reader.GetValue(2)) is (byte[] name, long digest, long checksum)
        && checksum == Checksum(position, name, digest)
            ? new RowHeader(position, Encoding.UTF8.GetString(name), digest)
            : throw new DamagedRecordException($"row {position} is missing, or does not match its checksum");

    private static byte[]? ReadChecked(SqliteCommand query)
    {
        using var reader = query.ExecuteReader();
        return reader.Read() && reader.GetValue(1) is byte[] content && Hash(content, seed: 0).Equals(reader.GetValue(0)) ? content : null;
    }

    private static long Checksum(ulong position, byte[] name, long digest) => Hash(name, seed: digest) ^ (long)position;

    private static long Hash(ReadOnlySpan<byte> bytes, long seed) => unchecked((long)XxHash3.HashToUInt64(bytes, seed));

    /// <param name="sql">A constant, with the parameters $1, $2 and so on. It is prepared once.</param>
    private SqliteCommand Command(string sql, params ReadOnlySpan<object> values)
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
