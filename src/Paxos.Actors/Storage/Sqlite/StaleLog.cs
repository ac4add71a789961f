using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>The message is that of <see cref="StaleLog"/>.</summary>
internal sealed class StaleLogException(string message) : IOException(message);

/// <summary>
/// Detects a write-ahead log that is older than its SQLite file. SQLite would copy the old pages over the new ones, so this check changes
/// no file, and comes before the first connection of the process.
/// </summary>
internal static class StaleLog
{
    public const string WayOut =
        "If this directory is a copy, and the original has no such file, delete the file here. Copy with 'rsync --delete' next time.";

    /// <summary>Returns a sentence that names the cause, or null.</summary>
    /// <remarks>The last row alone proves nothing, because a move to segments deletes the newest rows.</remarks>
    public static string? OfJournal(string file) => Find(file, connection =>
        (new FileInfo(file).Length > SqliteFiles.QuickCheckMaxBytes || SqliteFiles.Ask(connection, "PRAGMA integrity_check(1)") is "ok")
        && SqliteEnd.Loss(file, owner: null, connection) is null ? 1UL : 0);

    /// <summary>Returns the whole advice for a node that does not start.</summary>
    public static string Advice(string cause) =>
        $"{cause} Nothing was changed. {WayOut} Otherwise the log is damaged. {StorageFault.WayBack("it")}";

    /// <summary>Returns a sentence that names the cause if the log of the file is stale, or null.</summary>
    /// <remarks>With its own log, a file is never behind what it has alone. A file that cannot be read has the progress 0.</remarks>
    public static string? Find(string file, Func<SqliteConnection, ulong> progress)
    {
        var log = $"{RealPath.Of(file)}-wal";
        return new FileInfo(log) is { Exists: true, Length: > 0 }
            && Read(withLog: false) is > 0 and var alone && Read(withLog: true) < alone
            ? $"The write-ahead log {log} does not fit its file. It is probably left from an earlier copy of the directory, as rsync "
                + "without --delete leaves it."
            : null;

        ulong? Read(bool withLog)
        {
            try
            {
                using var connection = SqliteFiles.ConnectReadOnly(file, withLog);
                return progress(connection);
            }
            catch (Exception e) when (SqliteFiles.IsDamage(e) || e is SqliteException)
            {
                return SqliteFiles.IsDamage(e) ? 0 : null;
            }
        }
    }
}
