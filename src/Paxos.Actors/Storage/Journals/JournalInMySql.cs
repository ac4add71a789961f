using System.Data.Common;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>A table in MariaDB or MySQL. An existing node also starts while the database is down.</summary>
internal sealed class JournalInMySql(string name, string plugin, ulong? events, Func<ulong> count) : JournalInDatabase(name, plugin, events)
{
    private const string Section = "paxos-mariadb-journal";

    // A statement must fit into MariaDB's packet of 16 MiB. A record has up to about 1 MiB, and its escaping can double that.
    private const string Defaults = "db-round-trip-max-batch-size = 4";

    public override bool IsCountHidden => true;

    public static JournalInMySql Open(ActorSystem system, DataDirectory directory, PluginSection plugin, JournalDatabase database)
    {
        (IReadOnlyList<Notice> Notices, bool Initializes, ulong? Records) found;
        try
        {
            var (notices, initializes) = Check(directory, database);
            found = (notices, initializes, Count());
        }
        catch (PaxosConfigurationException e) when (directory.IsFormed && e.InnerException is DbException)
        {
            var cause = $"It was unavailable when the node started: {e.InnerException.Message}";
            found = ([JournalOfOtherPlugin.Unchecked(plugin.Path, cause)], false, null);
        }
        if (directory.IsFormed && found.Records == 0)
            throw LossVerdict.NoStart(new LostRecords(Evidence.NoRecords, database.Name));
        var withDefaults = plugin with { Config = plugin.Config.WithFallback(Defaults) };
        var path = AddCopy(system, Section, withDefaults, plugin.ConnectionString, found.Initializes);
        return new JournalInMySql(database.Name, path, found.Records, Count)
        {
            Ends = directory.OpenJournalEnds(),
            Notices = found.Notices,
        };

        ulong Count() => (ulong)database.With(() => database.HighestNumbers(directory.Identity.Incarnation).Values.Sum());
    }

    public override bool CountLate()
    {
        if (Events.IsKnown)
            return false;
        Events.BeginLate(count());
        return true;
    }
}
