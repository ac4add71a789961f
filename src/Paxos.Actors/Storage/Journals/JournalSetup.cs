using Akka.Actor;
using Akka.Persistence;
using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>
/// Chooses the kind of <see cref="NodeJournal"/> for a node's settings. By default, the journal is in the data directory.
/// </summary>
internal static class JournalSetup
{
    /// <summary>Checks the journal before its plugin opens it.</summary>
    /// <exception cref="PaxosConfigurationException">The node must not start with this journal.</exception>
    public static NodeJournal Open(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory)
    {
        var plugin = ReadSection(system, settings, directory);
        if ((plugin.IsOurs || plugin.Provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal)) && plugin.ConnectionString is "")
            return JournalInDirectory.Open(system, settings, directory, plugin);
        // PostgreSQL gets a section of its own, which no MultiDataOptionsSetup names.
        var isRedirected = !JournalDatabase.IsPostgresName(plugin.Provider) && AppDataOptions.Override(system, plugin.Config);
        using var database = isRedirected ? null : JournalDatabase.Of(plugin.Config, plugin.Path);
        SegmentSetup.RefuseSegments(directory, plugin.Path);
        if (database is not null)
            JournalCopies.SwitchToDatabase(directory.JournalFile, database, directory.Identity.Incarnation);
        if (!File.Exists(directory.JournalFile) && (!directory.IsFormed || plugin.ConnectionString is not ""))
            directory.NoteJournal(isHere: false);
        return database is null ? JournalOfOtherPlugin.Open(directory, plugin, isRedirected)
            : database.IsPostgres ? JournalInPostgres.Open(system, directory, plugin, database)
            : JournalInMySql.Open(system, directory, plugin, database);
    }

    /// <summary>Returns the text as a string of HOCON.</summary>
    public static string Quoted(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static PluginSection ReadSection(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory)
    {
        // This loads the defaults of Akka.Persistence, which may contain the plugin's section.
        Persistence.Instance.Apply(system);
        // Segments hold only the logs.
        var wanted = settings.JournalPlugin == SegmentJournal.Section ? SqliteJournal.Section : settings.JournalPlugin;
        var path = AppDataOptions.PluginInPlace(system, wanted, directory);
        var plugin = new PluginSection(path, system.Settings.Config.GetConfig(path) ?? throw new PaxosConfigurationException(
            $"The setting paxos.journal-plugin is '{path}', but the configuration has no such section."));
        // A wrong setting must stop the start of the node, and not the journal later.
        if (plugin.IsOurs)
            _ = new SqliteJournalSettings(plugin.Config, path);
        return plugin;
    }
}
