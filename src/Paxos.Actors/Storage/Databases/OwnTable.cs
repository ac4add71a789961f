using System.IO.Hashing;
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
/// <param name="isEmpty">True if the node has no records in the database that it needs.</param>
internal sealed class OwnTable(PluginSection plugin, string directory, NodeId node, bool isEmpty)
{
    /// <summary>The name of the setting, and of the file.</summary>
    public const string Name = "own-table";

    // PostgreSQL allows 63 characters, also for the name of the unique key.
    private const int MaxNodeCharacters = 45;

    // An underscore and eight hexadecimal digits. They tell long ids apart that end alike, such as the DNS names of pods.
    private const int HashCharacters = 9;

    private readonly string file = Path.Combine(directory, Name);

    /// <summary>The plugin's settings with the table of the node. If they name another table than "journal", that table stays.</summary>
    public PluginSection Plugin => IsChosen ? plugin.With("default.journal.table-name", Table) : plugin;

    private bool IsChosen => plugin.HasDefaultTable && plugin.Is<SqlWriteJournal>() && (File.Exists(file) || (isEmpty && IsOn(plugin)));

    // Early releases named the table of a long id only by the id's end. A node that has such a table keeps it.
    private string Table => IsLong && (!File.Exists(file) || ReadFile().Contains(HashedTable, StringComparison.Ordinal))
        ? HashedTable
        : TableOf(MaxNodeCharacters);

    private bool IsLong => node.ToString().Length > MaxNodeCharacters;

    private string HashedTable =>
        $"{TableOf(MaxNodeCharacters - HashCharacters)}_{XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(node.ToString())):x8}";

    public static bool IsOn(PluginSection plugin) => new SettingReader(plugin.Config.WithFallback($"{Name} = off"), plugin.Path).Flag(Name);

    /// <summary>Makes the choice final. Call it when the database has admitted the node, before the first record is written.</summary>
    /// <exception cref="PaxosConfigurationException">The choice cannot be saved.</exception>
    public void Remember()
    {
        try
        {
            if (IsChosen && !File.Exists(file))
                new DurableFile().Replace(file, Encoding.UTF8.GetBytes($"This node's journal is in the table {Table}.\n"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PaxosConfigurationException($"The file {file} cannot be written: {e.Message} Check the disk, and try again.", e);
        }
    }

    private string TableOf(int lastCharacters) => "paxos_journal_" + string.Concat(
        node.ToString().TakeLast(lastCharacters).Select(each => char.IsAsciiLetterOrDigit(each) ? char.ToLowerInvariant(each) : '_'));

    private string ReadFile()
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PaxosConfigurationException($"The file {file} cannot be read: {e.Message} It names the table of this node.", e);
        }
    }
}
