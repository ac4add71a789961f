using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>After a move, a node's records may be both in journal.db and in a database. The node must never use the older copy.</summary>
/// <remarks>Invariant: the file shows if the database is older, and the <see cref="JournalEnds"/> show if the file is older.</remarks>
internal static class JournalCopies
{
    /// <summary>Returns the highest sequence number of each actor of a node.</summary>
    public static Dictionary<string, long> HighestNumbers(IJournalReader journal, Incarnation owner) => journal.PersistenceIds()
        .Where(id => id.Contains($"/{owner}/", StringComparison.Ordinal))
        .ToDictionary(id => id, journal.HighestSequenceNumber);

    /// <summary>Returns true if the first journal has a record that the second one lacks. A filler is not a record.</summary>
    public static bool IsAhead(Dictionary<string, long> first, Dictionary<string, long> second) =>
        first.Any(actor => actor.Value > second.GetValueOrDefault(actor.Key) && actor.Key.Split('/') is not [_, _, _, _, _, "count"]);

    /// <summary>Returns a confirmed record that the journal lacks, or null.</summary>
    public static JournalEnd? FindLost(IJournalReader journal, string directory, Incarnation owner)
    {
        using var ends = new JournalEnds(directory, owner);
        return ends.All.FirstOrDefault(end => journal.HighestSequenceNumber(end.PersistenceId) < end.Number);
    }

    public static JournalTable Open(string file)
    {
        SqliteFiles.Prepare(file, mayCreate: false);
        return JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: true);
    }

    public static string MoveCommand(string directory, string to) => $"'paxos journal move {directory} --to {to} --config FILE'";

    /// <summary>Called before a node uses the database.</summary>
    /// <exception cref="PaxosConfigurationException">The file has newer records, for example after a restore.</exception>
    public static void RefuseOlderDatabase(string file, JournalDatabase database, Incarnation owner)
    {
        if (new FileInfo(file) is not { Exists: true, Length: > 0 })
            return;
        using var table = Open(file);
        if (HighestNumbers(table, owner) is { Count: > 0 } own && IsAhead(own, database.With(() => database.HighestNumbers(owner))))
        {
            throw new PaxosConfigurationException(
                $"The newest records of this node are in {file}, but its settings name the journal {database.Name}. "
                + $"Run {MoveCommand(Path.GetDirectoryName(file)!, "database")} with these settings, and start the node again.");
        }
    }

    /// <summary>Called before a node or a move uses the file, which has a guard of its own from then on.</summary>
    /// <exception cref="PaxosConfigurationException">A database has newer records.</exception>
    public static void RefuseOlderFile(string file, Incarnation owner)
    {
        var directory = Path.GetDirectoryName(file)!;
        var ends = Path.Combine(directory, JournalEnds.Name);
        if (!File.Exists(ends))
            return;
        using var table = File.Exists(file) ? Open(file) : null;
        if (table is null || (!SqliteFiles.HasSegments(table.Connection) && FindLost(table, directory, owner) is not null))
        {
            throw new PaxosConfigurationException(
                $"The newest records of this node are not in {file}, but in the journal that it has used last. Start it with those "
                + $"settings. To leave a database, run {MoveCommand(directory, "sqlite")} with them.");
        }
        CleanUp.Try(() => File.Delete(ends));
    }
}
