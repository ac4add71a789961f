using System.Text;
using Akka.Persistence.Sql.Journal;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>Gives a node a table that is named after it, so that it can share a database with the app and with other nodes.</summary>
/// <remarks>
/// Invariant: a node never changes its table because of the setting own-table. The setting applies only before the first record, and a file
/// in the data directory remembers the choice.
/// </remarks>
internal static class OwnTable
{
    /// <summary>The name of the setting, and of the file.</summary>
    public const string Name = "own-table";

    // PostgreSQL allows 63 characters, also for the name of the unique key. The ids of pods differ at their end.
    private const int MaxNodeCharacters = 45;

    /// <summary>Returns the plugin's settings with the table of the node. A table that the settings name stays.</summary>
    /// <param name="isEmpty">True if the node has no records in the database that it needs.</param>
    /// <exception cref="PaxosConfigurationException">The choice cannot be saved.</exception>
    public static PluginSection Choose(PluginSection plugin, string directory, NodeId node, bool isEmpty)
    {
        if (!plugin.HasDefaultTable || !plugin.Is<SqlWriteJournal>())
            return plugin;
        var file = Path.Combine(directory, Name);
        var letters = node.ToString().TakeLast(MaxNodeCharacters).Select(each => char.IsAsciiLetterOrDigit(each) ? each : '_');
        var table = $"paxos_journal_{string.Concat(letters).ToLowerInvariant()}";
        if (isEmpty && !File.Exists(file) && new SettingReader(plugin.Config.WithFallback($"{Name} = off"), plugin.Path).Flag(Name))
            Save(file, table);
        return File.Exists(file) ? plugin.With("default.journal.table-name", table) : plugin;
    }

    private static void Save(string file, string table)
    {
        try
        {
            new DurableFile().Replace(file, Encoding.UTF8.GetBytes($"This node's journal is in the table {table}.\n"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PaxosConfigurationException($"The file {file} cannot be written: {e.Message} Check the disk, and try again.", e);
        }
    }
}
