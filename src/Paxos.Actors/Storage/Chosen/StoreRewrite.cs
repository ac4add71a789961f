using Microsoft.Data.Sqlite;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>
/// Copies a damaged store into a new file, and builds its index again. SQLite cannot drop a table with a damaged page, so the old file
/// cannot be repaired. The rows keep their positions, so the marks and the cursors of all nodes keep their meaning.
/// </summary>
internal sealed class StoreRewrite(ChosenStore store)
{
    private const int CommitBytes = 1024 * 1024;
    private const int NamesPerCommit = 4000;

    private readonly string file = RealPath.Of(store.Path);
    private readonly List<RowHeader> holes = [];
    private ulong unnamed;
    private ulong vacant;

    /// <summary>The room that the new file needs.</summary>
    public long Bytes => new FileInfo(file).Length - (store.State.Retired.IsEmpty ? 0 : store.Tables.FreeBytes);

    /// <summary>Deletes what a crash during a rewrite has left.</summary>
    public static void DeleteUnfinished(string file)
    {
        var next = NextOf(RealPath.Of(file));
        DeleteLog(next);
        File.Delete(next);
    }

    /// <summary>Does the work in short steps, between which the learner can answer other nodes. The last step replaces the file.</summary>
    /// <exception cref="Exception">
    /// If <see cref="SqliteFiles.IsDamage"/>, the header or both copies of a name are lost. The old file stays.
    /// </exception>
    public IEnumerable<bool> Steps()
    {
        var next = NextOf(file);
        try
        {
            DeleteUnfinished(file);
            PrivateFiles.Open(next, FileMode.CreateNew, replaces: file).Dispose();
            using (var fresh = new ChosenTables(next, store.Owner))
            {
                fresh.PrepareForWriting();
                fresh.Create();
                CopyRanges(fresh);
                foreach (var step in CopyRows(fresh).Concat(NameMissingRows(fresh)).Concat(BuildIndex(fresh)))
                    yield return step;
                SqliteFiles.SyncLog(fresh.Connection);
            }
            EmptyOldLog();
            store.Reopen(() => Replace(next), holes);
        }
        finally
        {
            CleanUp.Try(() => DeleteUnfinished(file));
        }
    }

    private void CopyRanges(ChosenTables fresh)
    {
        fresh.Begin();
        if (!store.State.Retired.IsEmpty)
            fresh.Ranges.Write(before: default, store.State.Retired);
        fresh.Commit();
    }

    private IEnumerable<bool> CopyRows(ChosenTables fresh)
    {
        for (var copied = 0UL; copied < store.State.Head;)
        {
            var (bytes, gaps) = (0, new List<Gap>());
            fresh.Begin();
            foreach (var row in store.Tables.Rows(copied, store.State.Head))
            {
                gaps.Add(new Gap(copied, row.Position - 1));
                copied = row.Position;
                if (row.Header is { } header)
                    fresh.Replace(row.Position, header.Name, row.Value);
                else
                    unnamed++;
                if ((bytes += row.Bytes) >= CommitBytes)
                    break;
            }
            if (bytes < CommitBytes)
            {
                gaps.Add(new Gap(copied, store.State.Head));
                copied = store.State.Head;
            }
            CopyGaps(fresh, gaps);
            fresh.Commit();
            yield return true;
        }
        // Behind a damaged header, all rows seem to be missing. They are intact, and 'paxos recover' can read them from the old file.
        if (unnamed > 0)
            store.Tables.CheckSchema();
    }

    // A long gap may span millions of blocks, and needs no bitmap.
    private void CopyGaps(ChosenTables fresh, List<Gap> gaps)
    {
        foreach (var gap in gaps.Where(gap => gap.Length >= GapBitmap.Positions))
            vacant += fresh.Gaps.Add(gap);
        vacant += fresh.Gaps.AddAll(gaps.Where(gap => gap.Length is > 0 and < GapBitmap.Positions));
    }

    private IEnumerable<bool> NameMissingRows(ChosenTables fresh)
    {
        var copies = store.Index.Recent.Select(header => header.Indexed).Concat(store.Tables.SecondCopies());
        foreach (var chunk in copies.TakeWhile(_ => unnamed > 0).Where(copy => copy.Position <= store.State.Head).Chunk(NamesPerCommit))
        {
            fresh.Begin();
            foreach (var (name, position) in chunk.Where(copy => fresh.Headers(copy.Position - 1, copy.Position).Any(row => !row.Exists)))
            {
                fresh.Replace(position, name, value: null);
                unnamed--;
            }
            fresh.Commit();
            yield return true;
        }
    }

    private IEnumerable<bool> BuildIndex(ChosenTables fresh)
    {
        var index = new StoreIndex(new Lock(), store.RecentBytes);
        index.Load(fresh, fresh.ReadState(), _ => { });
        // Small commits, because the memory must hold the names of one commit in addition.
        var perCommit = (int)Math.Clamp(store.RecentBytes / 1024, 1, NamesPerCommit);
        for (var done = 0UL; done < store.State.Head;)
        {
            var rows = fresh.Headers(done, store.State.Head).Take(perCommit);
            List<RowHeader> headers = [.. rows.Select(row => row.Header ?? throw BothCopiesLost(row))];
            done = headers.Count > 0 ? headers[^1].Position : store.State.Head;
            holes.AddRange(headers.Where(header => header.Digest == 0).Take(ChosenStore.MaxHoles - holes.Count));
            fresh.Begin();
            index.Commit(fresh, headers, StoreState.Empty with { Head = done }, scrubbedThrough: 0);
            yield return true;
        }
        // The scrub finds the holes for which the list had no room.
        fresh.Begin();
        index.Commit(fresh, [], store.State with { Vacant = vacant }, scrubbedThrough: holes.Count > 0 ? holes[0].Position - 1 : 0);
    }

    // After this, a crash between the deletion of the log and the rename leaves the old file complete.
    private void EmptyOldLog()
    {
        try
        {
            SqliteFiles.SyncLog(store.Tables.Connection);
        }
        catch (SqliteException e) when (SqliteFiles.IsDamage(e))
        {
            // The old file is beyond help, and the new one has all that was left of it.
        }
    }

    private void Replace(string next)
    {
        var files = new DurableFile();
        // SQLite would apply the old file's log to the new file.
        DeleteLog(file);
        files.SyncDirectory(Path.GetDirectoryName(file)!);
        files.Move(next, file, overwrite: true);
    }

    private static void DeleteLog(string file)
    {
        File.Delete($"{file}-wal");
        File.Delete($"{file}-shm");
    }

    private static string NextOf(string file) => $"{file}.new";

    private static DamagedRecordException BothCopiesLost(StoredRow row) =>
        new($"row {row.Position} cannot be read, and its name is missing from the index too");
}
