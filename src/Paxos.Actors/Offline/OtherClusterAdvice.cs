using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Offline;

/// <summary>Says what may happen to a data directory whose node has got another name of the cluster.</summary>
/// <remarks>Invariant: the advice permits emptying a directory without a condition only if its whole journal shows no members.</remarks>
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

    // Null: the journal is elsewhere, or cannot be read.
    private static bool? WasMember(string directory)
    {
        DirectoryInfo? scratch = null;
        try
        {
            scratch = Directory.CreateTempSubdirectory("paxos-");
            using var node = OfflineNode.Open(directory, scratch.FullName);
            return node.Members is not null || node.Logs.Any(log => log.Snapshots.Count > 0) ? true
                : node.IsJournalElsewhere || node.Problems.Count > 0 ? null
                : false;
        }
        catch (Exception e) when (e is PaxosConfigurationException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            CleanUp.Try(() => scratch?.Delete(recursive: true));
        }
    }
}
