using System.Runtime.Serialization;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Platforms;
using SQLitePCL;

namespace Paxos.Actors.Storage;

/// <summary>Reads and writes the journal's table on one connection. It is not thread-safe.</summary>
internal sealed class JournalTable : IJournalStore
{
    // SQLite error: a row breaks a constraint, because its sequence number is taken.
    private const int Constraint = 19;

    // SQLite error: a row has more than 10^9 bytes.
    private const int TooBig = 18;

    // SQLite error: the disk is full.
    private const int Full = 13;

    // A checkpoint copies the write-ahead log into the file, and writes wait meanwhile. All nodes write the same records. With SQLite's fixed
    // limit of 1,000 pages, they would all wait at the same time, and no quorum would answer. So each node picks a random limit.
    private const int MinCheckpointPages = 700;
    private const int MaxCheckpointPages = 1000;

    // Twice the default of commit-bytes, so that a large transaction does not push the index out of SQLite's cache.
    private const int CacheKiB = 8 * 1024;

    // The columns of Akka.Persistence.Sql, without AUTOINCREMENT and two indexes, which would each add a page to every write. [ordering]
    // still grows, because the last record of each actor is never deleted.
    private const string Layout = """
        CREATE TABLE IF NOT EXISTS [journal]
        (
        	[ordering]        INTEGER        NOT NULL PRIMARY KEY,
        	[created]         INTEGER        NOT NULL,
        	[deleted]         Bit            NOT NULL,
        	[persistence_id]  NVarChar(255)  NOT NULL,
        	[sequence_number] INTEGER        NOT NULL,
        	[message]         VarBinary      NOT NULL,
        	[tags]            NVarChar(100)      NULL,
        	[manifest]        NVarChar(500)      NULL,
        	[identifier]      INTEGER            NULL,
        	[writer_uuid]     NVarChar(128)      NULL
        );
        CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number);
        """;

    private readonly SqliteConnection connection;
    private readonly SqliteCommand begin;
    private readonly SqliteCommand commit;
    private readonly SqliteCommand rollback;
    private readonly SqliteCommand insert;
    private readonly SqliteCommand highest;
    private readonly SqliteCommand read;
    private readonly SqliteCommand slice;
    private readonly SqliteCommand mark;
    private readonly SqliteCommand delete;

    private JournalTable(SqliteConnection connection)
    {
        this.connection = connection;
        begin = Prepare("BEGIN IMMEDIATE");
        commit = Prepare("COMMIT");
        rollback = Prepare("ROLLBACK");
        insert = Prepare(
            """
            INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, tags, manifest, identifier, writer_uuid)
            VALUES ($created, 0, $id, $number, $message, $tags, $manifest, $identifier, $writer)
            """,
            "$created", "$id", "$number", "$message", "$tags", "$manifest", "$identifier", "$writer");
        // Includes rows that are marked as deleted.
        highest = Prepare("SELECT IFNULL(MAX(sequence_number), 0) FROM journal WHERE persistence_id = $id", "$id");
        read = Prepare(
            """
            SELECT sequence_number, message, manifest, identifier, created, writer_uuid FROM journal
            WHERE persistence_id = $id AND sequence_number BETWEEN $from AND $to AND deleted = 0 ORDER BY sequence_number LIMIT $limit
            """,
            "$id", "$from", "$to", "$limit");
        slice = Prepare(
            """
            SELECT sequence_number, LENGTH(message) FROM journal
            WHERE persistence_id = $id AND sequence_number <= $to AND deleted = 0 ORDER BY sequence_number LIMIT $limit
            """,
            "$id", "$to", "$limit");
        mark = Prepare("UPDATE journal SET deleted = 1 WHERE persistence_id = $id AND sequence_number = $to", "$id", "$to");
        delete = Prepare("DELETE FROM journal WHERE persistence_id = $id AND sequence_number < $to", "$id", "$to");
    }

    /// <summary>The most that one call of <see cref="DeleteSome"/> deletes.</summary>
    public (int Rows, int Bytes) DeleteLimit { get; set; } = (int.MaxValue, int.MaxValue);

    /// <summary>Hears of each commit of new rows, and is disposed with the table.</summary>
    public SqliteEnd? End { get; set; }

    /// <summary>Null: the file is not the journal in a node's data directory.</summary>
    public HeldFiles? Held { get; set; }

    /// <summary>For statements on the whole file.</summary>
    public SqliteConnection Connection => connection;

    public static void Make(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = Layout;
        command.ExecuteNonQuery();
    }

    public static JournalTable Open(string connectionString, bool mayInitialize, Platform? platform = null)
    {
        // A pooled connection would stay open after Dispose.
        var options = new SqliteConnectionStringBuilder(connectionString) { Pooling = false };
        var connection = new SqliteConnection(options.ToString());
        try
        {
            connection.Open();
            // Syncs each commit, because the safety of Paxos depends on it.
            SqliteFiles.Ask(connection, "PRAGMA synchronous = FULL");
            SqliteFiles.Ask(connection, FullSync.Pragma);
            var checkpointPages = (platform ?? Platform.Real).Random.Next(MinCheckpointPages, MaxCheckpointPages);
            SqliteFiles.Ask(connection, $"PRAGMA wal_autocheckpoint = {checkpointPages}");
            SqliteFiles.Ask(connection, $"PRAGMA cache_size = -{CacheKiB}");
            SqliteFiles.SyncLog(connection);
            SqliteFiles.SyncName(connection);
            if (mayInitialize)
                Make(connection);
            return new JournalTable(connection);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public void Insert(List<PendingWrite> writes)
    {
        // A single statement is a transaction by itself.
        var isOne = writes.Count == 1 && writes[0].Rows.Count == 1;
        if (!isOne)
            begin.ExecuteNonQuery();
        foreach (var write in writes)
        {
            foreach (var row in write.Rows)
                Insert(row);
        }
        if (!isOne)
            commit.ExecuteNonQuery();
        // If this commit inserted no row, last_insert_rowid may name a row of a transaction that was rolled back.
        if (End is not null && writes.Exists(write => write.Rows.Count > 0))
            End.Advance((ulong)raw.sqlite3_last_insert_rowid(connection.Handle));
    }

    public IReadOnlyList<string> PersistenceIds()
    {
        using var command = Prepare("SELECT DISTINCT persistence_id FROM journal ORDER BY persistence_id");
        using var reader = command.ExecuteReader();
        var ids = new List<string>();
        while (reader.Read())
        {
            // A damaged index may lead to no row, or to one id twice. The check of the pages reports that.
            if (!reader.IsDBNull(0))
                ids.Add(reader.GetString(0));
        }
        return [.. ids.Distinct()];
    }

    /// <summary>Checks all pages of the file. Returns the first mistake, or null.</summary>
    public string? Mistake()
    {
        using var command = Prepare("PRAGMA integrity_check(1)");
        return command.ExecuteScalar() as string is not "ok" and var mistake ? mistake : null;
    }

    public long HighestSequenceNumber(string persistenceId)
    {
        highest.Parameters[0].Value = persistenceId;
        return (long)highest.ExecuteScalar()!;
    }

    public IEnumerable<JournalRow> Read(string persistenceId, long from, long to, long limit)
    {
        read.Parameters[0].Value = persistenceId;
        read.Parameters[1].Value = from;
        read.Parameters[2].Value = to;
        read.Parameters[3].Value = limit;
        using var reader = read.ExecuteReader();
        while (reader.Read())
            yield return ToRow(persistenceId, reader);
    }

    /// <summary>The last record is only marked as deleted, because its number must not be used again.</summary>
    public bool DeleteSome(string persistenceId, long to)
    {
        var (maxRows, maxBytes) = DeleteLimit;
        begin.ExecuteNonQuery();
        slice.Parameters[0].Value = persistenceId;
        slice.Parameters[1].Value = to;
        slice.Parameters[2].Value = maxRows;
        var (count, end, bytes) = (0, 0L, 0L);
        using (var reader = slice.ExecuteReader())
        {
            for (; bytes < maxBytes && reader.Read(); count++)
            {
                end = reader.GetInt64(0);
                bytes += reader.GetInt64(1);
            }
        }
        var hasMore = end < to && (count == maxRows || bytes >= maxBytes);
        // Marking reads the whole record, so the next slice deletes this record instead. A slice of one record would make no progress.
        var leavesLast = hasMore && count > 1;
        if (count > 0 && !leavesLast)
            Execute(mark, persistenceId, end);
        // This also deletes the record that an earlier call marked.
        if (count > 0)
            Execute(delete, persistenceId, end);
        commit.ExecuteNonQuery();
        return hasMore;
    }

    public bool IsRefusal(Exception failure) => failure is SqliteException { SqliteErrorCode: Constraint or TooBig };

    /// <summary>
    /// Returns true if this connection can still be used, because a row was refused or the disk was full. After any other failure, above
    /// all a failed sync, nobody knows what the file holds, and the next connection first syncs it.
    /// </summary>
    public bool TryGoOn(Exception failure)
    {
        if (failure is not SqliteException { SqliteErrorCode: Constraint or TooBig or Full })
            return false;
        try
        {
            // After some errors, SQLite has rolled back the transaction itself.
            if (raw.sqlite3_get_autocommit(connection.Handle) == 0)
                rollback.ExecuteNonQuery();
            return true;
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    public string? FindLostFile() => Held?.FindLost();

    public void Dispose()
    {
        foreach (var command in (ReadOnlySpan<SqliteCommand>)[begin, commit, rollback, insert, highest, read, slice, mark, delete])
            command.Dispose();
        connection.Dispose();
        End?.Dispose();
    }

    /// <summary>Inserts a row in the current transaction.</summary>
    public void Insert(JournalRow row)
    {
        insert.Parameters[0].Value = row.Created;
        insert.Parameters[1].Value = row.PersistenceId;
        insert.Parameters[2].Value = row.SequenceNumber;
        insert.Parameters[3].Value = row.Message;
        insert.Parameters[4].Value = row.Tags;
        insert.Parameters[5].Value = row.Manifest;
        insert.Parameters[6].Value = row.Identifier;
        insert.Parameters[7].Value = row.Writer;
        insert.ExecuteNonQuery();
    }

    /// <summary>Takes a number of an actor that has no other record.</summary>
    public void InsertDeleted(string persistenceId, long number)
    {
        Insert(new JournalRow(persistenceId, number, [], "", Identifier: 0, Created: 0, Tags: "", Writer: ""));
        Execute(mark, persistenceId, number);
    }

    /// <summary>Deletes all records of an actor, and frees their numbers.</summary>
    public void Erase(string persistenceId) => Execute(delete, persistenceId, long.MaxValue);

    /// <summary>Raises <see cref="SqliteFiles.HighestOrdering(SqliteConnection)"/> to at least this number.</summary>
    public void CountAtLeast(ulong records)
    {
        using var command = Prepare("UPDATE journal SET ordering = $to WHERE ordering = (SELECT MAX(ordering) FROM journal) AND ordering < $to", "$to");
        command.Parameters[0].Value = (long)records;
        command.ExecuteNonQuery();
    }

    private static void Execute(SqliteCommand command, string persistenceId, long to)
    {
        command.Parameters[0].Value = persistenceId;
        command.Parameters[1].Value = to;
        command.ExecuteNonQuery();
    }

    private static JournalRow ToRow(string persistenceId, SqliteDataReader reader)
    {
        var number = reader.GetInt64(0);
        try
        {
            return new JournalRow(
                persistenceId,
                number,
                reader.GetFieldValue<byte[]>(1),
                reader.IsDBNull(2) ? "" : reader.GetString(2),
                reader.IsDBNull(3) ? null : reader.GetInt32(3),
                reader.GetInt64(4),
                Tags: "",
                reader.IsDBNull(5) ? null : reader.GetString(5));
        }
        catch (Exception e) when (e is InvalidCastException or InvalidOperationException or OverflowException or FormatException)
        {
            throw new SerializationException($"Record {number} of {persistenceId} is not a row of a journal: {e.Message}", e);
        }
    }

    private SqliteCommand Prepare(string sql, params ReadOnlySpan<string> parameters)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var name in parameters)
            command.Parameters.Add(new SqliteParameter(name, null));
        command.Prepare();
        return command;
    }
}
