using System.Data.Common;
using System.Globalization;
using Akka.Actor;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>A table in MariaDB or MySQL that the node manages. An existing node also starts while the database is down.</summary>
internal sealed class JournalInMySql(MySqlCheck check, string plugin, ulong? events, Func<ulong> count)
    : CheckedJournal(check.Name, plugin, events, check)
{
    private const string Section = "paxos-mariadb-journal";

    // A statement must fit into MariaDB's packet of 16 MiB. A record has up to about 1 MiB, and its escaping can double that.
    private const string Defaults = "db-round-trip-max-batch-size = 4";

    /// <exception cref="PaxosConfigurationException">
    /// The node must not use the table, or is new and the database does not answer.
    /// </exception>
    public static JournalInMySql Open(ActorSystem system, DataDirectory directory, JournalDatabase database)
    {
        var check = new MySqlCheck(database.Another(), directory.Identity) { IsManaged = true, MayCreateTable = !directory.IsFormed };
        try
        {
            var (findings, events) = Examine();
            if (directory.IsFormed && events == 0)
                throw LossVerdict.NoStart(new LostRecords(Evidence.NoRecords, check.Name));
            var plugin = Managed(check, hasAnswered: events is not null).WithId(Section)
                .With(SqlJournal.PlainAboveSetting, check.PlainAboveBytes.ToString(CultureInfo.InvariantCulture));
            var path = (plugin with { Config = plugin.Config.WithFallback(Defaults) }).AddAs(system, Section);
            return new JournalInMySql(check, path, events, Count) { Findings = findings, Ends = directory.OpenJournalEnds() };
        }
        catch
        {
            check.Dispose();
            throw;
        }

        (IReadOnlyList<Finding> Findings, ulong? Events) Examine()
        {
            try
            {
                return (Admit(check), Count());
            }
            catch (PaxosConfigurationException e) when (directory.IsFormed && e.InnerException is DbException cause)
            {
                return (check.Unavailable(cause), null);
            }
        }

        ulong Count() => (ulong)database.With(() => database.HighestNumbers(directory.Identity.Incarnation).Values.Sum());
    }

    protected override ulong? CountEvents() => count();
}
