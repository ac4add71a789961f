using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Offline;

/// <summary>Moves all records of a stopped node from its data directory to a database, or back.</summary>
/// <remarks>
/// Invariant: a copy becomes visible whole, by one commit or one rename, and never replaces newer records. After a crash, both places may
/// have the records. <see cref="JournalCopies"/> then keeps the node from the one that falls behind.
/// </remarks>
internal sealed class DatabaseMove(string directory, JournalDatabase database)
{
    private readonly Identity identity = JournalMove.OwnerOf(directory);
    private readonly string file = Path.GetFullPath(Path.Combine(directory, DataDirectory.JournalName));
    private readonly DurableFile files = new();

    private Incarnation Owner => identity.Incarnation;

    /// <returns>The number of records that were moved. Null: they are there already.</returns>
    /// <exception cref="PaxosConfigurationException">The directory or the database is in use, is damaged, or is unfit.</exception>
    public long? ToDatabase()
    {
        var table = ChooseTable(isEmpty: File.Exists(file) && !File.Exists(Path.Combine(directory, JournalEnds.Name)));
        using var check = NewCheck();
        CheckedJournal.Admit(check);
        database.Plugin = check.Database.Plugin;
        var stored = database.FindRecords(Owner);
        if (!File.Exists(file))
        {
            JournalCopies.RefuseLeftOver(directory);
            return stored.Count > 0 ? null : throw new PaxosConfigurationException(
                $"The records of this node are neither in {file} nor in {database.Name}. To change the database, first run "
                + $"{StorageFault.MoveCommand(directory, "sqlite")} with the earlier settings.");
        }
        JournalMove.Run(directory, toSegments: false, Platform.Real);
        using var held = TakeDirectory();
        table.Remember();
        var moved = Import(stored);
        File.Delete(Path.Combine(directory, DataDirectory.LeftDatabaseName));
        files.Replace(Path.Combine(directory, DataDirectory.JournalElsewhereName), DataDirectory.JournalElsewhereText);
        Delete(file);
        return moved;
    }

    /// <summary>Leaves the rows in the database.</summary>
    /// <inheritdoc cref="ToDatabase"/>
    public long? ToFile()
    {
        using var held = TakeDirectory();
        ChooseTable(isEmpty: false);
        if (!File.Exists(file))
            JournalCopies.RefuseLeftOver(directory);
        long? moved = File.Exists(file) && !IsFileBehind() ? null : Export();
        files.Replace(
            Path.Combine(directory, DataDirectory.LeftDatabaseName), "This node's rows in its former database are an older copy.\n"u8);
        return moved;
    }

    private long Export()
    {
        var copy = $"{file}.new";
        try
        {
            Delete(copy);
            var moved = new DatabaseRows(database, identity).Export(copy);
            using (var table = JournalCopies.Open(copy))
            {
                if (JournalCopies.FindLost(table, directory, Owner) is { } lost)
                {
                    var finding = LossVerdict.Describe(LostRecords.Of(database.Name, lost));
                    throw new PaxosConfigurationException($"{finding} {StorageFault.WayBackToDatabase}");
                }
            }
            File.Delete(Path.Combine(directory, DataDirectory.LeftDatabaseName));
            Delete(file);
            files.Move(copy, file, overwrite: false);
            return moved;
        }
        finally
        {
            CleanUp.Try(() => Delete(copy));
        }
    }

    private OwnTable ChooseTable(bool isEmpty)
    {
        var table = new OwnTable(database.Plugin, directory, identity.Node, isEmpty);
        database.Plugin = table.Plugin;
        return table;
    }

    // The table may be missing or unfit, may belong to another node, or may not sync its writes.
    private DatabaseCheck NewCheck() => database.IsPostgres
        ? new PostgresCheck(database.Another(), identity) { IsManaged = true, MayCreateTable = true }
        : new MySqlCheck(database.Another(), identity) { IsManaged = true, MayCreateTable = true };

    private DirectoryLock TakeDirectory()
    {
        NewDirectory.RefuseUnfinished(directory);
        JournalMove.RefuseOldCopy(directory);
        return DirectoryLock.Take(Path.GetFullPath(directory));
    }

    private bool IsFileBehind()
    {
        using var table = JournalCopies.Open(file);
        var (own, stored) = (JournalCopies.HighestNumbers(table, Owner), database.FindRecords(Owner));
        return !SqliteFiles.HasSegments(table.Connection) && JournalCopies.IsAhead(stored, own) && !JournalCopies.IsAhead(own, stored);
    }

    private long Import(Dictionary<string, long> stored)
    {
        using var table = JournalCopies.Open(file);
        var own = JournalCopies.HighestNumbers(table, Owner);
        if (JournalCopies.IsAhead(stored, own) || SqliteFiles.HasSegments(table.Connection))
            throw new PaxosConfigurationException($"The journal {database.Name} has records that {file} lacks, so it stays as it is.");
        var moved = new DatabaseRows(database, identity).Import(table);
        using var ends = new JournalEnds(directory, Owner);
        foreach (var (id, number) in own)
            ends.Advance(new JournalEnd(id, number));
        ends.Sync();
        return moved;
    }

    // No connection is open, so the file has all that its write-ahead log had.
    private void Delete(string sqlite)
    {
        foreach (var suffix in (string[])["-wal", "-shm", SqliteEnd.Suffix, ""])
            File.Delete(sqlite + suffix);
        files.SyncDirectory(Path.GetFullPath(directory));
    }
}
