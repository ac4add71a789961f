using System.Data.Common;
using Microsoft.Data.Sqlite;
using Paxos.Protocol.Membership;
using SQLitePCL;
using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>Checks a SQLite file that the app has chosen, and gives it a write-ahead log.</summary>
/// <remarks>
/// In SQLite's default mode, a commit is the deletion of a file, which SQLite does not sync. The open connection of this check keeps other
/// programs from going back to that mode, and keeps the log in existence, so its name needs only one sync.
/// </remarks>
internal sealed class SqliteCheck(JournalDatabase database, Identity owner) : LiveCheck(database, owner)
{
    private string file = "";
    private bool isLogSynced;
    private HeldFiles? held;
    private FileStream? ownerLock;

    /// <summary>True if the database has answered, and has no file.</summary>
    public bool IsInMemory { get; private set; }

    // SQLite waits this long for the locks of other programs.
    protected override int TimeoutSeconds => 1;

    public static Finding InMemory(string journal) => Finding.No(
        IsDurable, Flaw.InMemory, $"The journal {journal} is in memory, so a restart loses acknowledged writes. Use it only in tests.");

    public override void Dispose()
    {
        base.Dispose();
        ownerLock?.Dispose();
    }

    protected override bool IsReadOnly() =>
        Database.Connection is SqliteConnection { Handle: var handle } && raw.sqlite3_db_readonly(handle, "main") == 1;

    protected override Finding? Prepare()
    {
        file = (string)Database.Query("PRAGMA database_list").First()[2];
        (IsInMemory, isLogSynced, held) = (file is "", false, null);
        // Each connection may have a database of its own.
        return IsInMemory ? Finding.Yes(OwnsTable) : null;
    }

    protected override Finding AskDurable()
    {
        if (IsInMemory)
            return InMemory(Database.Plugin.Path);
        if (held?.FindLost() is { } lost)
            return Finding.No(IsDurable, Flaw.FileLost, lost);
        if (!isLogSynced && WhyNoLog() is { } why)
            return NotDurable($"The node cannot give the file a write-ahead log ({why}). Put it on a local disk, and unlock it.");
        return JournalDatabase.Number(Database.Ask("PRAGMA synchronous")!) < SqliteFiles.Full
            ? NotDurable("Let its connections use PRAGMA synchronous = FULL.")
            : Finding.Yes(IsDurable);
    }

    // SQLite locks the file only during a transaction, so the lock is a file next to it.
    protected override Finding AskOnlyWriter()
    {
        try
        {
            var path = $"{file}-paxos-{Owner.Incarnation}";
            if (!IsInMemory)
                ownerLock ??= new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
            return Finding.Yes(IsOnlyWriter);
        }
        catch (IOException e) when (StorageFault.IsLocked(e))
        {
            return SecondProcess();
        }
    }

    private Finding NotDurable(string remedy) => DurabilityRisks.NotDurable(Name, remedy);

    private string? WhyNoLog()
    {
        try
        {
            if (Database.Ask("PRAGMA journal_mode = WAL") is not "wal" and var mode)
                return $"journal_mode = {mode}";
        }
        catch (DbException e)
        {
            return e.Message.TrimEnd('.');
        }
        // A read creates the log.
        Database.Run("SELECT COUNT(*) FROM sqlite_master");
        if (held is null)
            new DurableFile().SyncDirectory(Path.GetDirectoryName(file)!);
        held ??= HeldFiles.OfSqlite(file);
        // As in SqliteFiles.SyncLog. If the app uses the file now, the next look tries again.
        isLogSynced = Database.Ask("PRAGMA wal_checkpoint(FULL)") is 0L;
        return null;
    }
}
