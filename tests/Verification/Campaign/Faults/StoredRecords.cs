using Microsoft.Data.Sqlite;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Campaign;

/// <summary>The records that the roles of a node would get from its journals. It changes no file of the node.</summary>
internal sealed class StoredRecords
{
    // The last record of each role that can be read to its end without an error.
    private readonly Dictionary<string, long> last = [];

    /// <param name="scratch">A directory for a copy of the SQLite file. It must not exist.</param>
    /// <param name="before">The records before a damage, whose roles are looked up. Null: the journals are intact.</param>
    public StoredRecords(string directory, string scratch, StoredRecords? before = null)
    {
        var folder = Path.Combine(directory, DataDirectory.Segments);
        if (Directory.Exists(folder))
        {
            using var segments = new SegmentReader(folder);
            Read(segments, before?.InSegments ?? segments.PersistenceIds(), InSegments);
        }
        Directory.CreateDirectory(scratch);
        try
        {
            foreach (var name in (string[])[DataDirectory.JournalName, $"{DataDirectory.JournalName}-wal"])
            {
                if (File.Exists(Path.Combine(directory, name)))
                    File.Copy(Path.Combine(directory, name), Path.Combine(scratch, name));
            }
            var copy = SqliteFiles.ConnectionString(Path.Combine(scratch, DataDirectory.JournalName));
            using var table = JournalTable.Open(copy, mayInitialize: false, Platform.Real);
            Read(table, before?.InSqlite ?? table.PersistenceIds(), InSqlite);
            ReadStore(directory, scratch);
        }
        catch (SqliteException) when (before is not null)
        {
            HasErrors = true;
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    /// <summary>True if a role would get an error. The role of a decision reads its records only when it is needed.</summary>
    public bool HasErrors { get; private set; }

    /// <summary>The position of the learner's last mark.</summary>
    private ulong Marked { get; set; }

    /// <summary>True if the store of decisions lacks a marked row.</summary>
    public bool HasLostRows { get; private set; }

    private List<string> InSegments { get; } = [];

    private List<string> InSqlite { get; } = [];

    /// <summary>Returns a role that has lost its last records and would get no error, or null.</summary>
    public (string Role, bool IsInSegments)? SilentLoss(StoredRecords before) =>
        before.InSegments.Concat(before.InSqlite)
            .FirstOrDefault(id => last.TryGetValue(id, out var now) && now < before.last[id]) is { } role
            ? (role, before.InSegments.Contains(role))
            : null;

    private void ReadStore(string directory, string scratch)
    {
        var (identity, _) = IdentityFile.Decode(File.ReadAllBytes(Path.Combine(directory, DataDirectory.IdentityName)))!.Value;
        var store = new OfflineStore(Path.Combine(directory, DataDirectory.StoreName), scratch, identity.Incarnation, Marked);
        var rows = (ulong)store.Rows().Count();
        HasLostRows = store.Retired.IsEmpty ? rows < Marked : store.Loss is not null;
        HasErrors |= (store.Loss ?? store.StaleLog ?? store.Mistake() ?? store.MistakeInPages()) is not null;
    }

    private void Read(IJournalReader reader, IReadOnlyList<string> roles, List<string> found)
    {
        var journal = new OfflineJournal(reader);
        foreach (var role in roles)
        {
            if (journal.Read(role, @event => Marked = (@event as StoreMarked)?.Through ?? Marked) is not null)
            {
                HasErrors = true;
                continue;
            }
            last[role] = reader.HighestSequenceNumber(role);
            found.Add(role);
        }
    }
}
