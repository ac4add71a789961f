using System.Data.Common;
using System.Runtime.Serialization;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Storage;

internal static class StorageFault
{
    private const int SqliteCorrupt = 11;
    private const int SqliteFull = 13;
    private const int SqliteNotADatabase = 26;

    // PostgreSQL error: the disk is full.
    private const string PostgresFull = "53100";

    // The exception of Akka's replay filter has no type of its own.
    private const string RefusedByReplayFilter = "Invalid replayed event";

    // Error numbers of the operating system: errno on Unix, HRESULT on Windows.
    private const int NoSpaceUnix = 28;
    private const int QuotaLinux = 122;
    private const int DiskFullWindows = unchecked((int)0x80070070);
    private const int WouldBlockLinux = 11;
    private const int WouldBlockMac = 35;
    private const int SharingViolationWindows = unchecked((int)0x80070020);

    public const string OrReplace = "You can also replace the node, but only while a majority serves. Keep its old data directory.";

    public const string WayBackToDatabase =
        "Start it with the database exactly as it was when the node last ran. A backup or a replica that lags does not help. If that "
        + "is impossible and the other nodes serve, keep the old data, start the node with an empty data directory, an empty database "
        + "and --join, and run 'paxos members replace'. If no quorum can come back, 'paxos recover' with --config begins a new cluster "
        + "from one node. Choose the newest with 'paxos doctor'.";

    /// <param name="what">The file, with its article.</param>
    public static string WayBack(string what) =>
        "First start the node again, because the disk may have failed only for a moment. If the damage is still there, keep a copy of the "
        + $"node's data, and restore {what} exactly as it was when the node last ran. A backup is older and does not help. You can also "
        + "leave the node down, because the others go on as long as they are a quorum. If they serve and you cannot restore the data, "
        + "keep the old data directory, start the node with a new, empty one and --join, and run 'paxos members replace'. If no quorum "
        + "can come back, 'paxos recover' begins a new cluster from one data directory. Choose the newest with 'paxos doctor'.";

    /// <summary>Returns the consequence of a damaged store of decisions, with the remedy.</summary>
    public static string WithoutStore(string file) =>
        $"Without it, the node does not know what is decided. {WayBack($"the file, and {Path.GetFileName(file)}-wal if there was one,")}";

    public static string MoveCommand(string directory, string to) => $"'paxos journal move {ShellWord(directory)} --to {to} --config FILE'";

    /// <summary>Returns the text as one argument of a command that the user may paste.</summary>
    public static string ShellWord(string text) => text.Contains(' ') ? $"\"{text}\"" : text;

    public static bool IsDamage(Exception? exception) => Any(
        exception,
        e => e is DamagedRecordException or SerializationException
            or SqliteException { SqliteErrorCode: SqliteCorrupt or SqliteNotADatabase }
            || e.Message.StartsWith(RefusedByReplayFilter, StringComparison.Ordinal));

    public static bool IsDiskFull(Exception? exception) => Any(
        exception,
        e => e is SqliteException { SqliteErrorCode: SqliteFull } or DbException { SqlState: PostgresFull } or IOException { HResult: NoSpaceUnix or QuotaLinux or DiskFullWindows });

    public static bool IsLocked(IOException exception) =>
        exception.HResult is WouldBlockLinux or WouldBlockMac or SharingViolationWindows;

    private static bool Any(Exception? exception, Func<Exception, bool> match) => exception switch
    {
        null => false,
        _ when match(exception) => true,
        AggregateException many => many.InnerExceptions.Any(inner => Any(inner, match)),
        _ => Any(exception.InnerException, match),
    };
}
