using Microsoft.Data.Sqlite;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Offline;

/// <summary>Opens the journal and the segments of a stopped node, and finds their damage.</summary>
/// <param name="scratch">An empty directory for a copy of the journal.</param>
internal sealed class OfflineJournals(string directory, string scratch, Findings findings) : IDisposable
{
    private readonly string journalFile = Path.Combine(directory, DataDirectory.JournalName);
    private readonly string folder = Path.Combine(directory, DataDirectory.Segments);
    private bool isReadable;

    /// <summary>The SQLite file, or a copy of the node's rows in a database. Null: it is elsewhere, or cannot be read.</summary>
    public OfflineJournal? Main { get; private set; }

    /// <summary>Null: the logs are in <see cref="Main"/>.</summary>
    public OfflineJournal? Segments { get; private set; }

    /// <summary>The persistence ids in both.</summary>
    public Dictionary<string, PersistenceId> Ids { get; private set; } = [];

    public long Bytes { get; private set; }

    /// <inheritdoc cref="OfflineNode.IsJournalElsewhere"/>
    public bool IsElsewhere { get; private set; }

    /// <inheritdoc cref="OfflineNode.Database"/>
    public string? Database { get; private set; }

    private string MainName => Database ?? journalFile;

    private string LossOfJournal =>
        $"{(File.Exists(Path.Combine(directory, DataDirectory.StoreName)) ? "the newest" : "all")} decisions, "
        + "and everything that is newer than the snapshots";

    /// <param name="database">The journal in the node's settings. It is read unless the node has used its file last.</param>
    public void Open(JournalDatabase? database)
    {
        Bytes = new[] { journalFile, $"{journalFile}-wal" }.Where(File.Exists).Sum(file => new FileInfo(file).Length)
            + SegmentFiles.BytesIn(folder);
        var isInFile = File.Exists(journalFile) && !File.Exists(Path.Combine(directory, JournalEnds.Name));
        Main = database is null || isInFile ? OpenJournal(journalFile) : OpenDatabase(database);
        Ids = ReadIds(Main, MainName);
        isReadable = Main is not null && findings.NothingIsLost;
        var isOldCopy = isReadable && !Main!.HasSegments && Main.IsBehind(folder);
        if (isOldCopy)
        {
            var older = LossVerdict.Describe(SegmentSetup.OlderThanSegments(MainName, folder));
            findings.Add(older, StorageFault.WayBack("that file"), "the decisions that are newer than that file");
        }
        Segments = isOldCopy || (Main?.HasSegments ?? Directory.Exists(folder)) ? OpenSegments(folder) : null;
        foreach (var (key, id) in ReadIds(Segments, folder))
            Ids[key] = id;
    }

    /// <summary>Finds out whether the journal is an older copy, or belongs to another node.</summary>
    public void FindLosses(Identity identity)
    {
        if (Segments is not null && Ids.Values.Where(id => id.IsOfLog).ToList() is [_, ..] logs
            && logs.TrueForAll(id => id.Member != identity.Member))
        {
            const string Loses = "everything that is newer than the snapshots";
            findings.Add($"The journal {folder} belongs to another node", StorageFault.WayBack("that directory"), Loses);
        }
        if (isReadable && Segments is null && Main!.FindLost(directory, identity.Incarnation) is { } lost)
        {
            var hint = Database is null ? " If the node has used a database last, add --config." : "";
            var finding = LossVerdict.Describe(LostRecords.Of(MainName, lost));
            findings.Add(finding + hint, StorageFault.WayBackToDatabase, "the newest writes and decisions of this node");
        }
        if (isReadable && Database is null && Main!.Loss(MainName, identity.Incarnation) is { } loss)
            findings.Add(loss, StorageFault.WayBack("the journal"), "the newest records of that file");
    }

    /// <summary>Reads the records in the segments that nothing else reads.</summary>
    public void CheckSegments(Identity identity)
    {
        if (Segments is not null)
            ReadOthers(Segments, folder, identity);
    }

    /// <summary>Does the same for <see cref="Main"/>. If the node has no other problem, it also checks the pages of the file.</summary>
    public void CheckMain(Identity identity)
    {
        if (Main is null)
            return;
        ReadOthers(Main, MainName, identity);
        if (findings.All is [] && Main.Mistake() is { } mistake)
        {
            findings.Add(
                $"The journal {MainName} is damaged ({mistake}), although all records can be read", StorageFault.WayBack("the journal"));
        }
    }

    public void Dispose()
    {
        Segments?.Dispose();
        Main?.Dispose();
    }

    private OfflineJournal OpenDatabase(JournalDatabase database)
    {
        var copy = Path.Combine(scratch, DataDirectory.JournalName);
        var owner = JournalMove.OwnerOf(directory);
        database.Plugin = new OwnTable(database.Plugin, directory, owner.Node, isEmpty: false).Plugin;
        new DatabaseRows(database, owner).Export(copy);
        if (!File.Exists(Path.Combine(directory, DataDirectory.JournalName)) && JournalCopies.LeftOver(directory) is { } lost)
            findings.Add(LossVerdict.Describe(lost), StorageFault.WayBack("that file"), "the writes and decisions since that move");
        (Database, Bytes) = (database.Name, new FileInfo(copy).Length);
        return new OfflineJournal(JournalCopies.Open(copy));
    }

    private OfflineJournal? OpenJournal(string file)
    {
        string mistake;
        IsElsewhere = !File.Exists(file) && File.Exists(Path.Combine(directory, DataDirectory.JournalElsewhereName));
        if (IsElsewhere)
        {
            findings.Add(new Problem("The node keeps its journal elsewhere, for example in PostgreSQL.", "", LossOfJournal)
            {
                IsDamage = false,
            });
            return null;
        }
        if (new FileInfo(file) is not { Exists: true, Length: > 0 })
        {
            mistake = "is missing or empty. The node may have kept its journal elsewhere, for example in PostgreSQL";
        }
        else
        {
            try
            {
                var stale = StaleLog.OfJournal(file);
                if (stale is not null)
                    findings.Add(stale, StaleLog.WayOut);
                return OfflineJournal.Open(file, scratch, withLog: stale is null);
            }
            catch (SqliteException e)
            {
                mistake = $"cannot be read: {e.Message}";
            }
            catch (IOException e) when (StorageFault.IsDiskFull(e))
            {
                throw new IOException(
                    $"The journal {file} has to be copied for the check, "
                    + $"but there is no space for its {new FileInfo(file).Length} bytes in {scratch}.", e);
            }
        }
        findings.Add($"The journal {file} {mistake}", StorageFault.WayBack("the journal"), LossOfJournal);
        return null;
    }

    private OfflineJournal OpenSegments(string folder)
    {
        const string Loses = "the entries in that part of the file, and the entries and decisions that are not known to be chosen";
        var reader = new SegmentReader(folder);
        foreach (var damage in reader.Damages)
            findings.Add($"The journal {folder} is damaged: {damage}", StorageFault.WayBack("that directory"), Loses);
        return new OfflineJournal(reader);
    }

    private Dictionary<string, PersistenceId> ReadIds(OfflineJournal? journal, string file)
    {
        const string Ignored = "Nothing has to be done, because the node ignores them.";
        var ids = new Dictionary<string, PersistenceId>(StringComparer.Ordinal);
        try
        {
            foreach (var id in journal?.PersistenceIds() ?? [])
            {
                if (PersistenceId.Parse(id) is { } parsed)
                    ids.Add(id, parsed);
                else
                    findings.Add($"The journal {file} has records that no node has written ({id})", Ignored);
            }
        }
        catch (SqliteException e)
        {
            findings.Add($"The journal {file} cannot be read: {e.Message}", StorageFault.WayBack("the journal"), LossOfJournal);
        }
        return ids;
    }

    // The records of these roles are not needed for a new cluster.
    private void ReadOthers(OfflineJournal journal, string file, Identity identity)
    {
        foreach (var (key, id) in Ids)
        {
            if (id.Member == identity.Member
                && (id.Role == RoleNames.Proposer || id.Role == RoleNames.OfLog(Role.Proposer))
                && journal.Read(key, _ => { }) is { } damage)
            {
                findings.Add($"The journal {file} is damaged: {key}, {damage}", StorageFault.WayBack("the journal"));
            }
        }
    }
}
