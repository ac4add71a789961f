using System.Globalization;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>Creates and checks the journal's SQLite file before the plugin opens it.</summary>
internal static class SqliteFiles
{
    /// <summary>Larger files are not checked, because the check reads the whole file.</summary>
    public const int QuickCheckMaxBytes = 16 * 1024 * 1024;

    /// <summary>
    /// The page size of a new file, four times SQLite's default. Large records then need less processor time. Still larger pages would
    /// slow down small records, because each commit writes whole pages.
    /// </summary>
    public const int PageBytes = 16 * 1024;

    /// <summary>PRAGMA synchronous = FULL: the log is synced at each commit.</summary>
    public const long Full = 2;

    // "Paxo", which marks the files of this program.
    private const long ApplicationId = 0x5061786F;

    // "Pax2": the records of the logs are in segments. Earlier versions refuse such a file, because they would take the logs for empty.
    private const long ApplicationIdWithSegments = 0x50617832;

    private const int Busy = 5;

    // SQLite error: a statement does not fit the schema.
    private const int WrongSchema = 1;

    // SQLite error: a stored length is impossible.
    private const int TooBig = 18;

    // SQLite error: a key is taken.
    private const int Constraint = 19;

    private static ReadOnlySpan<byte> Header => "SQLite format 3\0"u8;

    /// <summary>The journal must not create a missing file, because an empty journal has forgotten what the node promised.</summary>
    public static string ConnectionString(string file) => Builder(file, SqliteOpenMode.ReadWrite).ToString();

    /// <param name="mayCreate">Only a node that is not formed yet may create the file.</param>
    public static void Prepare(string file, bool mayCreate)
    {
        try
        {
            if (mayCreate)
                EmptyIfTorn(file);
            var isThere = File.Exists(file) && new FileInfo(file).Length > 0;
            if (isThere)
                CheckHeader(file);
            else if (!mayCreate)
                throw Wrong(file, "is missing or empty, although this node has run before");
            // SQLite gives the write-ahead log the mode of this file.
            else
                PrivateFiles.Open(file, FileMode.OpenOrCreate).Dispose();
            if (isThere && StaleLog.OfJournal(file) is { } stale)
                throw new PaxosConfigurationException(StaleLog.Advice(stale));
            Open(file, isThere, mayCreate);
            // Opens a new connection, as the journal does.
            CheckFresh(file);
            if (!isThere)
                new DurableFile().SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw Explain(file, e);
        }
    }

    /// <summary>
    /// Empties a new file whose first page a power loss has left as zeros, because SQLite takes that for damage. Call it only for a file
    /// that may be missing, and that this process has not opened.
    /// </summary>
    public static void EmptyIfTorn(string file)
    {
        if (IsTorn(file))
            File.OpenHandle(file, FileMode.Truncate, FileAccess.Write).Dispose();
    }

    // SQLite begins the write-ahead log only when the first page is durable.
    public static bool IsTorn(string file) => new FileInfo(file) is { Exists: true, Length: > 0 and <= PageBytes }
        && new FileInfo($"{file}-wal") is not { Exists: true, Length: > 0 }
        && !File.ReadAllBytes(file).AsSpan().ContainsAnyExcept((byte)0);

    public static void MakeJournal(string file)
    {
        try
        {
            using var connection = Connect(Builder(file, SqliteOpenMode.ReadWrite));
            JournalTable.Make(connection);
        }
        catch (SqliteException e)
        {
            throw Explain(file, e);
        }
    }

    /// <summary>Returns the number of the last event. It never falls, because the last record of each actor is never deleted.</summary>
    public static ulong HighestOrdering(string file) => With(file, HighestOrdering);

    public static ulong HighestOrdering(SqliteConnection connection) =>
        Convert.ToUInt64(Ask(connection, "SELECT IFNULL(MAX(ordering), 0) FROM journal"), CultureInfo.InvariantCulture);

    /// <summary>Returns true if the records of the logs are in segments, and not in this file.</summary>
    public static bool HasSegments(SqliteConnection connection) => Ask(connection, "PRAGMA application_id") is ApplicationIdWithSegments;

    /// <summary>The mark is a part of the current transaction.</summary>
    public static void MarkSegments(SqliteConnection connection, bool hasSegments) =>
        Ask(connection, $"PRAGMA application_id = {(hasSegments ? ApplicationIdWithSegments : ApplicationId)}");

    /// <summary>Returns the free pages of the file to the file system.</summary>
    public static void Shrink(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA incremental_vacuum";
        // Each step frees one page.
        command.ExecuteNonQuery();
    }

    /// <summary>Runs the work on a connection of its own.</summary>
    public static T With<T>(string file, Func<SqliteConnection, T> work)
    {
        try
        {
            using var connection = Connect(Builder(file, SqliteOpenMode.ReadWrite));
            return work(connection);
        }
        catch (SqliteException e)
        {
            throw Explain(file, e);
        }
    }

    /// <summary>
    /// Copies the write-ahead log into the file, and syncs the file. After a failed sync, the log may hold records that are not durable.
    /// Another sync of the log would not help, because Linux forgets pages that it could not write.
    /// </summary>
    public static void SyncLog(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA wal_checkpoint(FULL)";
        using var result = command.ExecuteReader();
        if (result.Read() && result.GetInt64(0) != 0)
            throw new SqliteException("The write-ahead log cannot be copied into the file, because another program uses it.", Busy);
    }

    /// <summary>
    /// Syncs the name of the write-ahead log, which exists while a connection is open. SQLite ignores a failure of this sync.
    /// </summary>
    public static void SyncName(SqliteConnection connection)
    {
        if (Path.IsPathRooted(connection.DataSource))
            new DurableFile().SyncDirectory(Path.GetDirectoryName(connection.DataSource)!);
    }

    /// <summary>Returns an open connection that keeps the write-ahead log in existence, and has synced its name.</summary>
    public static SqliteConnection Hold(string file)
    {
        SqliteConnection? connection = null;
        try
        {
            connection = Connect(Builder(file, SqliteOpenMode.ReadWrite));
            SyncLog(connection);
            SyncName(connection);
            return connection;
        }
        catch (Exception e) when (e is SqliteException or IOException)
        {
            connection?.Dispose();
            throw Explain(file, e);
        }
    }

    /// <summary>Runs a statement, and returns the first value of its result.</summary>
    public static object? Ask(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    private static void CheckHeader(string file)
    {
        Span<byte> start = stackalloc byte[Header.Length];
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        if (stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) < start.Length || !start.SequenceEqual(Header))
            throw Wrong(file, "is not a SQLite file");
    }

    private static void Open(string file, bool isThere, bool mayCreate)
    {
        using var connection = Connect(Builder(file, mayCreate ? SqliteOpenMode.ReadWriteCreate : SqliteOpenMode.ReadWrite));
        if (!isThere)
        {
            Ask(connection, $"PRAGMA page_size = {PageBytes}");
            // This does not shrink the file. It only makes SQLite keep a map of its pages. Without the map, SQLite must read a large record
            // from the disk to delete it, and all writes wait meanwhile.
            Ask(connection, "PRAGMA auto_vacuum = INCREMENTAL");
        }
        if (Ask(connection, "PRAGMA application_id") is not (ApplicationId or ApplicationIdWithSegments))
        {
            // A process may have crashed before it marked its new file.
            if (!mayCreate || Ask(connection, "SELECT COUNT(*) FROM sqlite_master") is not 0L)
                throw Wrong(file, "was made by another program");
            Ask(connection, $"PRAGMA application_id = {ApplicationId}");
        }
        // quick_check does not compare the index with the table. A changed key would hide the last record of a role.
        if (isThere
            && new FileInfo(file).Length <= QuickCheckMaxBytes
            && Ask(connection, "PRAGMA integrity_check(1)") is not "ok" and var found)
        {
            throw Wrong(file, $"is damaged ({found})");
        }
        if (Ask(connection, "PRAGMA journal_mode = WAL") is not "wal" and var mode)
        {
            throw new PaxosConfigurationException(
                $"The file {file} cannot have a write-ahead log (journal_mode = {mode}). Put the data directory on a local disk.");
        }
        SyncLog(connection);
    }

    private static void CheckFresh(string file)
    {
        using var connection = Connect(Builder(file, SqliteOpenMode.ReadWrite));
        var mode = Ask(connection, "PRAGMA journal_mode");
        var synchronous = Ask(connection, "PRAGMA synchronous");
        if (mode is not "wal" || synchronous is not >= Full)
        {
            throw new PaxosConfigurationException(
                $"SQLite opens {file} with journal_mode = {mode} and synchronous = {synchronous}, but wal and {Full} are needed. Otherwise "
                + "a power failure would lose what this node promised. Use the SQLite library that comes with Microsoft.Data.Sqlite.");
        }
    }

    private static SqliteConnectionStringBuilder Builder(string file, SqliteOpenMode mode)
    {
        var builder = new SqliteConnectionStringBuilder { DataSource = file, Mode = mode };
        if (IVirtualDisk.Find?.Invoke(file) is { } disk)
            builder.Vfs = disk.SqliteFileSystem;
        return builder;
    }

    /// <summary>Opens a connection to a file that exists.</summary>
    public static SqliteConnection Connect(string file) => Connect(Builder(file, SqliteOpenMode.ReadWrite));

    /// <summary>Opens a file that no node uses, without a lock, and without a change to any file.</summary>
    /// <param name="withLog">False: the write-ahead log is ignored.</param>
    public static SqliteConnection ConnectReadOnly(string file, bool withLog = true)
    {
        file = RealPath.Of(file);
        withLog &= new FileInfo($"{file}-wal") is { Exists: true, Length: > 0 };
        var path = string.Join('/', file.Split(Path.DirectorySeparatorChar).Select(Uri.EscapeDataString)).TrimStart('/');
        var options = !withLog ? "immutable=1" : OperatingSystem.IsWindows() ? "vfs=win32-none" : "vfs=unix-none";
        var source =
            new SqliteConnectionStringBuilder { DataSource = $"file:/{path}?{options}", Mode = SqliteOpenMode.ReadOnly, Pooling = false };
        var connection = new SqliteConnection(source.ToString());
        try
        {
            connection.Open();
            SQLitePCL.raw.sqlite3_db_config(connection.Handle, SQLitePCL.raw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, out _);
            // In this mode, SQLite keeps the index of the log in memory, and needs no file for it.
            Ask(connection, "PRAGMA locking_mode = EXCLUSIVE");
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    // Without a pool, because each connection must have default settings.
    private static SqliteConnection Connect(SqliteConnectionStringBuilder builder)
    {
        builder.Pooling = false;
        var connection = new SqliteConnection(builder.ToString());
        try
        {
            connection.Open();
            Ask(connection, FullSync.Pragma);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Unlike <see cref="StorageFault.IsDamage"/>, this includes errors that our statements cause only in a damaged file.
    /// </summary>
    public static bool IsDamage(Exception failure) =>
        StorageFault.IsDamage(failure) || failure is SqliteException { SqliteErrorCode: WrongSchema or TooBig or Constraint };

    public static PaxosConfigurationException Explain(string file, Exception e) => e switch
    {
        _ when StorageFault.IsDamage(e) => Wrong(file, $"is damaged ({e.Message})", e),
        _ when StorageFault.IsDiskFull(e) =>
            new($"The file {file} cannot be written, because the disk is full. Free some space and start the node again.", e),
        _ =>
            new($"The file {file} cannot be used: {e.Message} Check that this user may write it and that no other program has it open.", e),
    };

    private static PaxosConfigurationException Wrong(string file, string what, Exception? e = null) => new(
        $"The file {file} {what}. Without it, this node does not know what it promised, so it takes no part. "
        + StorageFault.WayBack($"the file, and {Path.GetFileName(file)}-wal if there was one,"),
        e);
}
