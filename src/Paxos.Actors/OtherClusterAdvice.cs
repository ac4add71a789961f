using System.Data.Common;
using Paxos.Actors.Storage;

namespace Paxos.Actors;

/// <summary>Says what may happen to a data directory whose node has got another name of the cluster.</summary>
/// <remarks>Invariant: the advice permits emptying a directory without a condition only if its journal shows no members.</remarks>
internal static class OtherClusterAdvice
{
    private const string Empty = "you may empty the directory, and start the node as you did the first time";

    public static string For(string directory) => WasMember(directory) switch
    {
        true => "Keep the directory, because the node has been a member of that cluster. If the name is wrong, correct paxos.cluster.",
        false => $"This node has never been a member, and has promised nothing. So if you have corrected the name, {Empty}.",
        null => $"Only if you have corrected the name, and the node has never logged 'takes part', {Empty}. In a database, give it "
            + "another table too.",
    };

    // The first record of the formation is the node's birth, and the second has its first members. Null: the journal does not tell.
    private static bool? WasMember(string directory)
    {
        var file = Path.Combine(directory, DataDirectory.JournalName);
        if (!File.Exists(file) || File.Exists(Path.Combine(directory, JournalEnds.Name)))
            return null;
        try
        {
            if (SnapshotFiles.Find(Path.Combine(directory, DataDirectory.Snapshots)).Any())
                return true;
            const string LastRecord = "SELECT max(sequence_number) FROM journal WHERE persistence_id LIKE 'paxos/%/formation'";
            return SqliteFiles.With(file, connection => SqliteFiles.Ask(connection, LastRecord)) is long last ? last > 1 : null;
        }
        catch (Exception e) when (e is DbException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
