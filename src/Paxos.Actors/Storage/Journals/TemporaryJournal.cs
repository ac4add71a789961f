using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Sql.Journal;

namespace Paxos.Actors.Storage;

/// <summary>Chooses the journal of a node with temporary data.</summary>
/// <remarks>Invariant: such a node writes only into its own directory or its memory, whatever the settings for production say.</remarks>
internal static class TemporaryJournal
{
    /// <summary>Returns the section to use instead of the wanted one, or null if the wanted one keeps nothing outside the node.</summary>
    public static PluginSection? Replace(ActorSystem system, string wanted)
    {
        var config = system.Settings.Config;
        if (config.GetConfig(wanted) is not { } section || StaysInside(system, new PluginSection(wanted, section)))
            return null;
        return new PluginSection(SqliteJournal.Section, config.GetConfig(SqliteJournal.Section)).With("connection-string", "");
    }

    private static bool StaysInside(ActorSystem system, PluginSection plugin) => plugin.Is<MemoryJournal>()
        || (plugin.ConnectionString is "" && (plugin.IsOurs || IsPlainSqlite(system, plugin)));

    private static bool IsPlainSqlite(ActorSystem system, PluginSection plugin) => plugin.Is<SqlWriteJournal>()
        && Drivers.DialectOf(plugin.Provider) == Dialect.Sqlite && !AppDataOptions.Override(system, plugin.Config);
}
