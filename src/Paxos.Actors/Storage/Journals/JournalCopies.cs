using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>After a move, a node's records may be both in journal.db and in a database. The node must never use the older copy.</summary>
/// <remarks>Invariant: the file shows if the database is older, and the <see cref="JournalEnds"/> show if the file is older.</remarks>
internal static class JournalCopies
{
    /// <summary>
    /// The role name of a placeholder row, which belongs to no actor. A database counts events as the sum of the highest sequence
    /// numbers. A move adds this row if that sum would be lower than the count that the peers remember.
    /// </summary>
    public const string FillerRole = "count";

    /// <summary>Returns the highest sequence number of each actor of a node.</summary>
    public static Dictionary<string, long> HighestNumbers(IJournalReader journal, Incarnation owner) => journal.PersistenceIds()
        .Where(id => id.Contains($"/{owner}/", StringComparison.Ordinal))
        .ToDictionary(id => id, journal.HighestSequenceNumber);

    /// <summary>Returns true if the first journal has a record that the second one lacks. A filler is not a record.</summary>
    public static bool IsAhead(Dictionary<string, long> first, Dictionary<string, long> second) =>
        first.Any(actor => actor.Value > second.GetValueOrDefault(actor.Key) && actor.Key.Split('/') is not [_, _, _, _, _, FillerRole]);

    /// <summary>Returns a confirmed record that the journal lacks, or null.</summary>
    public static JournalEnd? FindLost(IJournalReader journal, string directory, Incarnation owner)
    {
        using var ends = new JournalEnds(directory, owner);
        return ends.All.FirstOrDefault(end => journal.HighestSequenceNumber(end.PersistenceId) < end.Number);
    }

    /// <summary>Returns true if the file is intact, and has records of the node.</summary>
    public static bool HasRecords(string file, Incarnation owner) => ReadIfIntact(file, owner) is { Count: > 0 };

    public static JournalTable Open(string file)
    {
        SqliteFiles.Prepare(file, mayCreate: false);
        return JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: true);
    }

    /// <summary>Returns why the database is no substitute for a lost journal.db, or null.</summary>
    public static LostRecords? LeftOver(string directory) => File.Exists(Path.Combine(directory, DataDirectory.LeftDatabaseName))
        ? new LostRecords(Evidence.LeftDatabase, Path.Combine(directory, DataDirectory.JournalName))
        : null;

    /// <exception cref="PaxosConfigurationException">See <see cref="LeftOver"/>.</exception>
    public static void RefuseLeftOver(string directory)
    {
        if (LeftOver(directory) is { } lost)
            throw LossVerdict.NoStart(lost);
    }

    /// <summary>Called before a node uses the database.</summary>
    /// <exception cref="PaxosConfigurationException">The file has newer records, for example after a restore.</exception>
    public static void SwitchToDatabase(string file, JournalDatabase database, Incarnation owner)
    {
        var directory = Path.GetDirectoryName(file)!;
        if (ReadIfIntact(file, owner) is not { Count: > 0 } own)
            RefuseLeftOver(directory);
        else if (IsAhead(own, database.FindRecords(owner)))
            throw LossVerdict.NoStart(new LostRecords(Evidence.NewerFile, database.Name) { Subject = file });
        CleanUp.Try(() => File.Delete(Path.Combine(directory, DataDirectory.LeftDatabaseName)));
    }

    /// <summary>Returns true if a move has taken the records from a database to this file.</summary>
    public static bool HasLeftDatabase(string file) =>
        File.Exists(Path.Combine(Path.GetDirectoryName(file)!, DataDirectory.LeftDatabaseName));

    /// <summary>Called before a node or a move uses the file. It deletes the ends, because the file has a guard of its own.</summary>
    /// <exception cref="PaxosConfigurationException">A database has newer records.</exception>
    public static void SwitchToFile(string file, Incarnation owner)
    {
        var directory = Path.GetDirectoryName(file)!;
        var ends = Path.Combine(directory, JournalEnds.Name);
        if (!File.Exists(ends))
            return;
        using var table = File.Exists(file) ? Open(file) : null;
        if (table is null || (!SqliteFiles.HasSegments(table.Connection) && FindLost(table, directory, owner) is not null))
            throw LossVerdict.NoStart(new LostRecords(Evidence.NewerJournal, file));
        CleanUp.Try(() => File.Delete(ends));
    }

    // The node uses the database, so damage in a leftover journal.db must not prevent its start.
    private static Dictionary<string, long>? ReadIfIntact(string file, Incarnation owner)
    {
        try
        {
            using var table = File.Exists(file) ? Open(file) : null;
            return table is null ? null : HighestNumbers(table, owner);
        }
        catch (Exception e) when (e is PaxosConfigurationException or System.Data.Common.DbException)
        {
            return null;
        }
    }
}
