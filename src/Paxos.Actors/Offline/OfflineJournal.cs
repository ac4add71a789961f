using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Offline;

/// <summary>Reads the SQLite file or the segments of a node that is not running.</summary>
internal sealed class OfflineJournal(IJournalReader reader) : IDisposable
{
    public long Records { get; private set; }

    /// <summary>True if this is the SQLite file, and it says that the logs are in segments.</summary>
    public bool HasSegments => reader is JournalTable table && SqliteFiles.HasSegments(table.Connection);

    /// <summary>True if the last records of any actor may be missing unnoticed, because a damaged frame does not say whose records it had.</summary>
    public bool MayLackLastRecords => reader is SegmentReader { Damages.Count: > 0 };

    /// <summary>Opens a copy, because SQLite changes the files of a journal when it opens them.</summary>
    /// <param name="scratch">A directory for the copy. It needs as much space as the journal has.</param>
    /// <exception cref="SqliteException">The file is damaged.</exception>
    public static OfflineJournal Open(string file, string scratch, bool withLog = true) =>
        new(JournalTable.Open(SqliteFiles.ConnectionString(Copy(file, scratch, withLog)), mayInitialize: false));

    /// <summary>Copies a SQLite file into the directory, and returns the path of the copy.</summary>
    public static string Copy(string file, string scratch, bool withLog = true)
    {
        var copy = Path.Combine(scratch, Path.GetFileName(file));
        // SQLite keeps the write-ahead log next to the target of a link.
        file = RealPath.Of(file);
        File.Copy(file, copy);
        // After a crash, the last records are only in the write-ahead log.
        if (withLog && File.Exists($"{file}-wal"))
            File.Copy($"{file}-wal", $"{copy}-wal");
        return copy;
    }

    public bool IsBehind(string segmentDirectory) => SpareSegments.AreAhead(segmentDirectory, reader);

    /// <summary>Returns a sentence that says which durable rows the journal has lost, or null.</summary>
    /// <param name="file">The original of this copy.</param>
    public string? Loss(string file, Incarnation owner)
    {
        try
        {
            return reader is JournalTable table && SqliteEnd.Loss(file, owner, table.Connection) is { } lost
                ? LossVerdict.Describe(lost)
                : null;
        }
        catch (SqliteException e)
        {
            return $"The journal {file} cannot be read: {e.Message}";
        }
    }

    /// <inheritdoc cref="JournalCopies.FindLost"/>
    public JournalEnd? FindLost(string directory, Incarnation owner) => JournalCopies.FindLost(reader, directory, owner);

    public IReadOnlyList<string> PersistenceIds() => reader.PersistenceIds();

    /// <summary>Checks all pages of the file. Returns the first mistake, or null.</summary>
    public string? Mistake()
    {
        try
        {
            return (reader as JournalTable)?.Mistake();
        }
        catch (SqliteException e)
        {
            return e.Message;
        }
    }

    /// <summary>Reads the events of an actor up to the first damaged record. Returns the damage, or null.</summary>
    public string? Read(string persistenceId, Action<Event> take)
    {
        var records = new RecordSequence();
        try
        {
            foreach (var row in reader.Read(persistenceId, 1, long.MaxValue, long.MaxValue))
            {
                if (records.Add(row.SequenceNumber) is { } gap)
                    throw gap;
                var @event = EventFormat.Decode(persistenceId, Stored(row));
                if (@event is JournalKept kept)
                    records.Keep(kept.First);
                else
                    take(@event);
                Records++;
            }
            return records.End(reader.HighestSequenceNumber(persistenceId))?.Message;
        }
        catch (Exception e) when (StorageFault.IsDamage(e) || e is SqliteException)
        {
            return $"after record {records.Last}: {e.Message}";
        }
    }

    public void Dispose() => reader.Dispose();

    private static StoredEvent Stored(JournalRow row) =>
        row.Identifier == PaxosSerializer.Id && row.Manifest.StartsWith(PaxosSerializer.EventPrefix, StringComparison.Ordinal)
            ? new StoredEvent(row.Manifest[PaxosSerializer.EventPrefix.Length..], row.Message)
            : throw new DamagedRecordException("no role of Paxos has written it");
}
