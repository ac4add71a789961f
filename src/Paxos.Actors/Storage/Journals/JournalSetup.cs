using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>Checks the journal before the plugin opens it. By default, the plugin gets a file in the data directory.</summary>
internal static class JournalSetup
{
    private const string InDataDirectory = "paxos-file-journal";

    public static JournalNumber Prepare(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory)
    {
        // This loads the defaults of Akka.Persistence, which may contain the plugin's section.
        Persistence.Instance.Apply(system);
        // Segments hold only the logs.
        var wanted = settings.JournalPlugin == SegmentJournal.Section ? SqliteJournal.Section : settings.JournalPlugin;
        var path = AppDataOptions.PluginInPlace(system, wanted, directory);
        var plugin = system.Settings.Config.GetConfig(path)
            ?? throw new PaxosConfigurationException($"The setting paxos.journal-plugin is '{path}', but the configuration has no such section.");
        var isOurPlugin = plugin.GetString("class", "").Split(',')[0].Trim() == typeof(SqliteJournal).FullName;
        // A wrong setting must stop the start of the node, and not the journal later.
        if (isOurPlugin)
            _ = new SqliteJournalSettings(plugin, path);
        var isOurFile = (isOurPlugin || plugin.GetString("provider-name", "").StartsWith("SQLite", StringComparison.Ordinal))
            && string.IsNullOrEmpty(plugin.GetString("connection-string", ""));
        if (!isOurFile)
            return new ExternalJournal(system, directory, plugin, path).Prepare(isOurPlugin);
        var isPooled = !isOurPlugin && plugin.GetString("provider-name", "") == ProviderName.SQLiteMS;
        var file = directory.JournalFile;
        if (directory.IsFormed && HasDefaultTable(plugin))
            JournalCopies.SwitchToFile(file, directory.Identity.Incarnation);
        SqliteFiles.Prepare(file, mayCreate: !directory.IsFormed);
        directory.NoteJournal(isHere: true);
        // Events in a table with another name are not counted.
        var isDefaultTable = HasDefaultTable(plugin);
        // The plugin would look for the table at every start, and create indexes that nobody needs.
        if (isDefaultTable)
            SqliteFiles.MakeJournal(file);
        if (isDefaultTable && directory.IsFormed)
        {
            AppDataOptions.ThrowIfRecordsWentThere(system, directory);
            SqliteEnd.Check(file, directory.Identity.Incarnation);
        }
        var owner = (ulong)directory.Identity.Incarnation.Number;
        var section = ConfigurationFactory.ParseString(
            $"""
            {path}.connection-string = {Quoted(SqliteFiles.ConnectionString(file))}
            {path}.auto-initialize = {(isDefaultTable ? "off" : "on")}
            {path}.{SqliteEnd.OwnerSetting} = "{(isDefaultTable ? owner.ToString(CultureInfo.InvariantCulture) : "")}"
            """);
        system.Settings.InjectTopLevelFallback(section);
        // The app's own settings have the empty connection string, for example from DefaultConfig. SQLite would use a temporary file.
        if (string.IsNullOrEmpty(system.Settings.Config.GetString($"{path}.connection-string")))
            path = AddCopy(system, InDataDirectory, section.GetConfig(path).WithFallback(plugin));
        var inSegments = SegmentSetup.Prepare(system, settings, directory);
        return new JournalNumber(file, isDefaultTable ? SqliteFiles.HighestOrdering(file) + (inSegments ?? 0) : null)
        {
            Plugin = path,
            IsOurPlugin = isOurPlugin,
            OfLogs = inSegments is null ? null : (SegmentJournal.Section, directory.SegmentDirectory),
            Pool = isPooled ? new PooledSqlite(SqliteFiles.ConnectionString(file), file) : null,
            End = isDefaultTable && !isOurPlugin ? SqliteFiles.With(file, connection => SqliteEnd.Begin(file, owner, connection)) : null,
            Ends = isDefaultTable ? null : directory.OpenJournalEnds(),
        };
    }

    public static bool HasDefaultTable(Config plugin) => plugin.GetString("table-mapping", "default") is "default"
        && plugin.GetString("default.journal.table-name", "journal") is "journal";

    /// <summary>Adds a section and returns its path, because no fallback can change a setting of the app.</summary>
    public static string AddCopy(ActorSystem system, string path, Config plugin)
    {
        system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString($"{path}.plugin-id = {path}").WithFallback(plugin.Root.AtKey(path)));
        return path;
    }

    /// <summary>Returns the text as a string of HOCON.</summary>
    public static string Quoted(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
