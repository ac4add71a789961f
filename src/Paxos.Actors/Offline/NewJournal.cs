using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Offline;

/// <summary>Creates the SQLite journal of a node that has never run, and fills it.</summary>
internal sealed class NewJournal : IDisposable
{
    // The records that are written in one transaction have at least this many bytes.
    private const int CommitBytes = 4 * 1024 * 1024;

    private readonly JournalTable table;
    private readonly TimeProvider time;

    public NewJournal(string file, Platform platform)
    {
        SqliteFiles.Prepare(file, mayCreate: true);
        SqliteFiles.MakeJournal(file);
        (table, time) = (JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: false, platform), platform.Time);
    }

    /// <summary>Writes all records of one actor.</summary>
    public void Write(string persistenceId, IEnumerable<Event> events)
    {
        var (number, now, write) = (0L, time.GetUtcNow().UtcTicks, new PendingWrite());
        foreach (var @event in events)
        {
            var stored = EventFormat.Encode(persistenceId, @event);
            var manifest = PaxosSerializer.EventPrefix + stored.Manifest;
            write.Rows.Add(new JournalRow(persistenceId, ++number, stored.Bytes, manifest, PaxosSerializer.Id, now, Tags: "", Writer: ""));
            write.Bytes += stored.Bytes.Length;
            if (write.Bytes < CommitBytes)
                continue;
            table.Insert([write]);
            write = new PendingWrite();
        }
        if (write.Rows.Count > 0)
            table.Insert([write]);
    }

    public void Dispose() => table.Dispose();
}
