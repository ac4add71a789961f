using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>
/// A mark in the SQLite file, which says that a move of the logs is writing or deleting the segments. Those may then be incomplete or
/// unreadable, and must not stop the node, because the SQLite file has all records.
/// </summary>
internal static class SpareSegments
{
    /// <summary>The mark is a part of the current transaction. Earlier versions ignore it.</summary>
    public static void Mark(SqliteConnection connection, bool areSpare) =>
        SqliteFiles.Ask(connection, $"PRAGMA user_version = {(areSpare ? 1 : 0)}");

    public static bool AreMarked(SqliteConnection connection) => SqliteFiles.Ask(connection, "PRAGMA user_version") is 1L;

    /// <summary>
    /// Returns true if segments that the SQLite file does not refer to have, or may have had, a record that the file lacks.
    /// </summary>
    public static bool AreAhead(string folder, IJournalReader journal)
    {
        if (journal is not JournalTable table || !AreMarked(table.Connection))
            return SegmentReader.IsAhead(folder, journal);
        try
        {
            // The SQLite file may still be a copy from the time of a move.
            using var segments = new SegmentReader(folder);
            return segments.PersistenceIds().Any(id => segments.HighestSequenceNumber(id) > table.HighestSequenceNumber(id));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or Wire.DamagedRecordException)
        {
            return false;
        }
    }
}
