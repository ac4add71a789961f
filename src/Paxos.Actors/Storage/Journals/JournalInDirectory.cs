using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>The file journal.db in the data directory, and the segments if the logs are there.</summary>
internal sealed class JournalInDirectory(string file, string plugin, ulong? events) : NodeJournal(file, plugin, events)
{
    private const string CopiedSection = "paxos-file-journal";

    // Only Akka.Persistence.Sql needs these two. Our own plugin holds its connection, and records its end itself.
    private PooledSqlite? Pool { get; init; }

    private SqliteEnd? End { get; init; }

    /// <summary>Checks the files, and gives the plugin its connection string.</summary>
    /// <exception cref="PaxosConfigurationException">The node must not start with these files.</exception>
    public static JournalInDirectory Open(
        ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory, PluginSection plugin, bool wantsSegments)
    {
        // Events in a table with another name are not counted.
        var (file, isDefaultTable) = (directory.JournalFile, plugin.HasDefaultTable);
        if (directory.IsFormed && isDefaultTable)
            JournalCopies.SwitchToFile(file, directory.Identity.Incarnation);
        SqliteFiles.Prepare(file, mayCreate: !directory.IsFormed);
        directory.NoteJournal(isHere: true);
        // The plugin would look for the table at every start, and create indexes that nobody needs.
        if (isDefaultTable)
            SqliteFiles.MakeJournal(file);
        if (isDefaultTable && directory.IsFormed)
        {
            AppDataOptions.ThrowIfRecordsWentThere(system, directory);
            SqliteEnd.Check(file, directory.Identity.Incarnation);
        }
        var owner = (ulong)directory.Identity.Incarnation.Number;
        var path = Configure(system, plugin, file, owner);
        var inSegments = SegmentSetup.Prepare(system, settings, directory, wantsSegments);
        List<string> withFiles = plugin.IsOurs ? [path] : [];
        return new JournalInDirectory(file, path, isDefaultTable ? SqliteFiles.HighestOrdering(file) + (inSegments ?? 0) : null)
        {
            // The node does not start without the directory's lock, or if SQLite opens its file in another mode.
            Findings = Finding.AllYesBut(),
            PluginsWithFiles = inSegments is null ? withFiles : [.. withFiles, SegmentJournal.Section],
            OfLogs = inSegments is null ? null : (SegmentJournal.Section, directory.SegmentDirectory),
            Pool = !plugin.IsOurs && plugin.Provider == ProviderName.SQLiteMS
                ? new PooledSqlite(SqliteFiles.ConnectionString(file), file)
                : null,
            End = isDefaultTable && !plugin.IsOurs ? SqliteFiles.With(file, connection => SqliteEnd.Begin(file, owner, connection)) : null,
            Ends = isDefaultTable ? null : directory.OpenJournalEnds(),
        };
    }

    public override void OnConfirmed(JournalEnd record)
    {
        End?.Increment();
        base.OnConfirmed(record);
    }

    public override void Dispose()
    {
        Pool?.Dispose();
        End?.Dispose();
        base.Dispose();
    }

    // Returns the path of the section that the plugin must use.
    private static string Configure(ActorSystem system, PluginSection plugin, string file, ulong owner)
    {
        var path = plugin.Path;
        var section = ConfigurationFactory.ParseString(
            $"""
            {path}.connection-string = {PluginSection.Quoted(SqliteFiles.ConnectionString(file))}
            {path}.auto-initialize = {(plugin.HasDefaultTable ? "off" : "on")}
            {path}.{SqliteEnd.OwnerSetting} = "{(plugin.HasDefaultTable ? owner.ToString(CultureInfo.InvariantCulture) : "")}"
            """);
        system.Settings.InjectTopLevelFallback(section);
        // The app's own settings have the empty connection string, for example from DefaultConfig. SQLite would use a temporary file.
        // With temporary data, they may name another file.
        return system.Settings.Config.GetString($"{path}.connection-string") != SqliteFiles.ConnectionString(file)
            ? plugin.With(section.GetConfig(path)).WithId(CopiedSection).AddAs(system, CopiedSection)
            : path;
    }
}
