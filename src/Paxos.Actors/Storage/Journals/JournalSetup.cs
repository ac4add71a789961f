using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;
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
    /// <param name="isSimulated">True if the node belongs to a cluster of the test kit.</param>
    /// <exception cref="PaxosConfigurationException">The node must not start with this journal.</exception>
    public static NodeJournal Open(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory, bool isSimulated)
    {
        var choice = JournalChoice.Of(system, settings);
        var plugin = ReadSection(system, settings, directory, choice.Plugin);
        if (IsInDirectory(system, plugin, directory))
            return JournalInDirectory.Open(system, settings, directory, plugin, choice.WantsSegments);
        var table = new OwnTable(plugin, settings.DataDirectory, directory.Identity.Node, isEmpty: !directory.IsFormed);
        var journal = OpenOutside(system, table.Plugin, directory, settings.Time);
        try
        {
            if (!isSimulated && !settings.IsSingleNode)
                JournalPolicy.RefuseMemory(journal.Findings);
            table.Remember();
            return journal;
        }
        catch
        {
            journal.Dispose();
            throw;
        }
    }

    private static NodeJournal OpenOutside(ExtendedActorSystem system, PluginSection plugin, DataDirectory directory, TimeProvider time)
    {
        // PostgreSQL with a connection string gets a section of its own, which no MultiDataOptionsSetup names.
        var isRedirected = AppDataOptions.Override(system, plugin.Config)
            && (Drivers.DialectOf(plugin.Provider) != Dialect.Postgres || plugin.ConnectionString is "");
        plugin = JournalCredentials.AddTo(plugin, system, isRedirected, time);
        using var database = isRedirected ? null : JournalDatabase.Of(plugin);
        SegmentSetup.RefuseSegments(directory, plugin.Path);
        var isManaged = Drivers.IsManaged(plugin.Provider);
        if (database is not null && (isManaged || JournalCopies.HasLeftDatabase(directory.JournalFile)))
            JournalCopies.SwitchToDatabase(directory.JournalFile, database, directory.Identity.Incarnation);
        if (!File.Exists(directory.JournalFile) && (!directory.IsFormed || plugin.ConnectionString is not ""))
            directory.NoteJournal(isHere: false);
        if (isManaged && database is { IsPostgres: true })
            return JournalInPostgres.Open(system, directory, database);
        if (isManaged && database is not null)
            return JournalInMySql.Open(system, directory, database);
        return ConnectionOf(system, plugin, isRedirected) is { } options
            ? JournalInOtherDatabase.Open(system, directory, plugin, options)
            : JournalOfOtherPlugin.Open(system, directory, plugin);
    }

    private static bool IsInDirectory(ActorSystem system, PluginSection plugin, DataDirectory directory)
    {
        if (plugin.ConnectionString is not "" || plugin.IsOurs)
            return plugin.ConnectionString is "";
        // The app's DataOptions take the records elsewhere, unless they lead to this very file. Its records show that for a factory.
        return Drivers.DialectOf(plugin.Provider) == Dialect.Sqlite
            && (!AppDataOptions.Override(system, plugin.Config)
                || AppDataOptions.LeadTo(system, plugin.Config, directory.JournalFile)
                || JournalCopies.HasRecords(directory.JournalFile, directory.Identity.Incarnation));
    }

    // Null: the node cannot open a connection like the plugin's.
    private static DataOptions? ConnectionOf(ActorSystem system, PluginSection plugin, bool isRedirected) =>
        plugin.IsOurs ? new DataOptions().UseConnectionString(ProviderName.SQLiteMS, plugin.ConnectionString)
        : !plugin.Is<SqlWriteJournal>() ? null
        : isRedirected ? AppDataOptions.WithConnectionString(system, plugin.Config)
        : plugin.Provider is "" || plugin.ConnectionString is "" ? null
        : new DataOptions().UseConnectionString(plugin.Provider, plugin.ConnectionString);

    private static PluginSection ReadSection(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory, string wanted)
    {
        // This loads the defaults of Akka.Persistence, which may contain the plugin's section.
        Persistence.Instance.Apply(system);
        if (settings.HasTemporaryData && TemporaryJournal.Replace(system, wanted) is { } temporary)
            return temporary;
        var path = AppDataOptions.PluginInPlace(system, wanted, directory);
        var plugin = new PluginSection(path, system.Settings.Config.GetConfig(path) ?? throw new PaxosConfigurationException(
            $"The setting paxos.journal-plugin is '{path}', but the configuration has no such section."));
        // A wrong setting must stop the start of the node, and not the journal later.
        StartCheck.CheckCircuitBreaker(plugin.Config, path);
        if (plugin.IsOurs)
            _ = new SqliteJournalSettings(plugin.Config, path);
        return plugin;
    }
}
