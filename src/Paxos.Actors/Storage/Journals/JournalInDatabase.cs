using Akka.Actor;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>A table of Akka.Persistence.Sql that the node creates, checks and counts.</summary>
internal abstract class JournalInDatabase(string name, string plugin, ulong? events) : NodeJournal(name, plugin, events)
{
    // The plugin's auto-initialize needs an exclusive lock and the right to change the table at each start, so it stays off if it can.
    protected static (IReadOnlyList<Notice> Notices, bool Initializes) Check(DataDirectory directory, JournalDatabase database) =>
        database.With(() =>
        {
            var layout = new DatabaseLayout(database);
            if (!directory.IsFormed)
                layout.PrepareForNewNode();
            string?[] warnings = [directory.IsFormed ? layout.Unfitness() : null, layout.Volatility()];
            List<Notice> notices = [.. warnings.OfType<string>().Select(text => new Notice(text))];
            return (notices, database.Settings.AutoInitialize && !layout.HasOtherTables);
        });

    // The section paxos.journal permits dirty reads, for SQLite. In MariaDB, a role would then recover a write that is rolled back.
    protected static string AddCopy(ActorSystem system, string section, PluginSection plugin, string connectionString, bool initializes) =>
        plugin.WithId(section).With($"""
            connection-string = {JournalSetup.Quoted(connectionString)}
            auto-initialize = {(initializes ? "on" : "off")}
            read-isolation-level = read-committed
            """).AddAs(system, section);
}
