using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Offline;

/// <summary>Moves the records of a stopped node's logs from its SQLite file to segments, or back.</summary>
/// <remarks>
/// Invariant: one SQLite transaction changes both the rows and the mark that says where the logs are. So after a crash, the logs are whole
/// in one place, and the node ignores the other (<see cref="SpareSegments"/>). The node's <see cref="EventCount"/> never falls. A move
/// that fails gives its space back, because the node cannot work on a full disk.
/// </remarks>
internal static class JournalMove
{
    private const int CommitBytes = 4 * 1024 * 1024;

    /// <returns>The number of records that were moved. Null: the logs are there already.</returns>
    /// <exception cref="PaxosConfigurationException">The directory is in use, is damaged, or cannot be written.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static long? Run(string directory, bool toSegments, Platform platform)
    {
        directory = Path.GetFullPath(directory);
        NewDirectory.RefuseUnfinished(directory);
        var (file, folder) = (Path.Combine(directory, DataDirectory.JournalName), Path.Combine(directory, DataDirectory.Segments));
        var owner = OwnerOf(directory).Incarnation;
        if (!File.Exists(file))
            throw new PaxosConfigurationException($"There is no file {file}. Only a node whose journal is in its data directory can use segments. If it is in a database, add --config.");
        using var held = DirectoryLock.Take(directory);
        RefuseOldCopy(directory);
        Own(held, directory, toSegments);
        SqliteFiles.Prepare(file, mayCreate: false);
        SqliteEnd.Check(file, owner);
        JournalCopies.SwitchToFile(file, owner);
        try
        {
            using var table = JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: false, platform);
            var hasSegments = SqliteFiles.HasSegments(table.Connection);
            if (!hasSegments)
                SegmentSetup.RefuseNewerSegments(file, folder, table);
            long? moved = null;
            if (hasSegments != toSegments)
                moved = toSegments ? ToSegments(table, folder, owner, platform.Random) : ToSqlite(table, folder, owner);
            else if (hasSegments)
                SegmentSetup.Read(folder, owner).Dispose();
            // Also after a crash between the transaction and this step.
            if (toSegments)
                SqliteFiles.Shrink(table.Connection);
            else
                Delete(table, folder, keepsFolder: false);
            return moved;
        }
        catch (Exception e) when (e is not PaxosConfigurationException && (e is SqliteException || StorageFault.IsDamage(e)))
        {
            throw SqliteFiles.Explain(file, e);
        }
    }

    /// <summary>A move may raise the node's <see cref="EventCount"/>, which would lift the refusal.</summary>
    public static void RefuseOldCopy(string directory)
    {
        if (OldCopyMark.In(directory) is { } refusal)
            throw new PaxosConfigurationException($"{refusal} Start it with that data first, or replace it.");
    }

    // A move to SQLite only reads segments behind a link, so it also works in a copy of the directory.
    private static void Own(DirectoryLock held, string directory, bool toSegments)
    {
        var written = LinkedPart.In(directory);
        if (!toSegments && written.Find(part => part.Name == DataDirectory.Segments) is { } segments)
        {
            held.HoldLinked(segments);
            written.Remove(segments);
        }
        held.Own(written, writesSegments: false);
    }

    public static Identity OwnerOf(string directory)
    {
        var file = Path.Combine(directory, DataDirectory.IdentityName);
        if (!File.Exists(file))
            throw new PaxosConfigurationException($"The directory {directory} is not the data directory of a node: it has no file '{DataDirectory.IdentityName}'.");
        return IdentityFile.Decode(File.ReadAllBytes(file)) is var (identity, _)
            ? identity
            : throw new PaxosConfigurationException($"The file {file} is damaged, or a newer version has written it. 'paxos doctor' says more.");
    }

    private static long ToSegments(JournalTable table, string folder, Incarnation owner, Random random)
    {
        var existed = Path.Exists(folder);
        SpareSegments.Mark(table.Connection, areSpare: true);
        var isCommitting = false;
        try
        {
            // Later transactions can then reuse the space of the write-ahead log.
            SqliteFiles.SyncLog(table.Connection);
            var moved = Fill(table, folder, owner, random);
            isCommitting = true;
            Commit(table, hasSegments: true);
            return moved;
        }
        catch
        {
            CleanUp.Try(() => SqliteFiles.Ask(table.Connection, "ROLLBACK"));
            CleanUp.Try(() =>
            {
                // A commit that has failed may still be on the disk, until another one has overwritten it.
                if (isCommitting)
                    SpareSegments.Mark(table.Connection, areSpare: true);
                if (!SqliteFiles.HasSegments(table.Connection))
                    Delete(table, folder, keepsFolder: existed);
            });
            throw;
        }
    }

    // Leaves open the transaction that deletes the rows.
    private static long Fill(JournalTable table, string folder, Incarnation owner, Random random)
    {
        var ids = table.PersistenceIds().Where(id => PersistenceId.Parse(id) is { SharesJournalOfLogs: true }).ToList();
        var before = SqliteFiles.HighestOrdering(table.Connection);
        SegmentStore.Create(folder, owner, random);
        long moved;
        using (var segments = SegmentStore.Open(folder))
        {
            moved = Copy(table, ids, segments);
            SqliteFiles.Ask(table.Connection, "BEGIN IMMEDIATE");
            ids.ForEach(table.Erase);
            segments.CountAtLeast(before - SqliteFiles.HighestOrdering(table.Connection));
        }
        // The rows go only if their copies can be read.
        SegmentSetup.Read(folder, owner).Dispose();
        return moved;
    }

    private static long Copy(JournalTable table, List<string> ids, SegmentStore segments)
    {
        var (write, moved) = (new PendingWrite(), 0L);
        foreach (var id in ids)
        {
            var rows = table.Read(id, 1, long.MaxValue, long.MaxValue);
            var highest = table.HighestSequenceNumber(id);
            segments.Skip(id, rows.Select(row => row.SequenceNumber - 1).FirstOrDefault(highest));
            var last = segments.HighestSequenceNumber(id);
            foreach (var row in rows)
            {
                write.Rows.Add(row);
                (moved, last) = (moved + 1, row.SequenceNumber);
                if ((write.Bytes += row.Message.Length) < CommitBytes)
                    continue;
                segments.Insert([write]);
                write = new PendingWrite();
            }
            // The segments would hide this damage.
            if (last != highest)
                throw new Wire.DamagedRecordException($"the records of {id} after number {last} are missing");
        }
        segments.Insert([write]);
        return moved;
    }

    private static long ToSqlite(JournalTable table, string folder, Incarnation owner)
    {
        using var segments = SegmentSetup.Read(folder, owner);
        var total = SqliteFiles.HighestOrdering(table.Connection) + segments.State.Records;
        var moved = 0L;
        SqliteFiles.Ask(table.Connection, "BEGIN IMMEDIATE");
        foreach (var id in segments.PersistenceIds())
        {
            var before = moved;
            foreach (var row in segments.Read(id, 1, long.MaxValue, long.MaxValue))
            {
                table.Insert(row);
                moved++;
            }
            if (moved == before)
                table.InsertDeleted(id, segments.HighestSequenceNumber(id));
        }
        table.CountAtLeast(total);
        Reserve(table.Connection);
        Commit(table, hasSegments: false);
        return moved;
    }

    // A commit needs space only in the write-ahead log. But a node does not start until that log fits into the file too.
    private static void Reserve(SqliteConnection connection)
    {
        var needed = (long)SqliteFiles.Ask(connection, "PRAGMA page_count")! * (long)SqliteFiles.Ask(connection, "PRAGMA page_size")!;
        var path = connection.DataSource;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var (length, zeros) = (RandomAccess.GetLength(file), new byte[SqliteFiles.PageBytes]);
        try
        {
            for (var at = length; at < needed; at += zeros.Length)
            {
                IVirtualDisk.Find?.Invoke(path)?.BeforeWrite(file, path, at, zeros.Length);
                RandomAccess.Write(file, zeros, at);
            }
        }
        catch
        {
            CleanUp.Try(() => RandomAccess.SetLength(file, length));
            throw;
        }
    }

    private static void Commit(JournalTable table, bool hasSegments)
    {
        SqliteFiles.MarkSegments(table.Connection, hasSegments);
        SpareSegments.Mark(table.Connection, areSpare: !hasSegments);
        SqliteFiles.Ask(table.Connection, "COMMIT");
    }

    /// <param name="keepsFolder">True: only the files go, which this command has written.</param>
    private static void Delete(JournalTable table, string folder, bool keepsFolder)
    {
        var durable = new DurableFile();
        var isLink = new DirectoryInfo(folder).LinkTarget is not null;
        // If this data directory is a copy, a link still leads to the segments of the original. So only the link is deleted.
        if ((keepsFolder || !isLink) && Directory.Exists(folder))
        {
            using var files = new SegmentFiles(folder);
            files.Numbers().ForEach(files.Delete);
            Array.ForEach(Directory.GetFiles(folder, $"*{SegmentFiles.Extension}.new"), File.Delete);
            durable.SyncDirectory(folder);
        }
        CleanUp.Try(() => File.Delete(DurableEndFile.PathOf(folder)));
        // The directory may be gone already, be a mount point, or have files of the user.
        if (!keepsFolder && !CleanUp.Try(() => Directory.Delete(folder)) && isLink)
            return;
        durable.SyncDirectory(Path.GetDirectoryName(folder)!);
        if (SpareSegments.AreMarked(table.Connection))
            SpareSegments.Mark(table.Connection, areSpare: false);
    }
}
