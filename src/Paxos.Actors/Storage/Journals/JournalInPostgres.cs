using Akka.Actor;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>A table in PostgreSQL that the node manages: it creates, locks and counts the table.</summary>
internal sealed class JournalInPostgres(PostgresCheck check, string plugin, ulong? events)
    : CheckedJournal(check.Name, plugin, events, check)
{
    private const string Section = "paxos-postgres-journal";

    private readonly PostgresCheck postgres = check;

    /// <exception cref="PaxosConfigurationException">The database does not answer, or the node must not use the table.</exception>
    public static JournalInPostgres Open(ActorSystem system, DataDirectory directory, JournalDatabase database)
    {
        var check = new PostgresCheck(database.Another(), directory.Identity) { IsManaged = true, MayCreateTable = !directory.IsFormed };
        try
        {
            var (findings, events) = (Admit(check), check.TakeCount()!.Value);
            if (directory.IsFormed && events == 0)
                throw LossVerdict.NoStart(new LostRecords(Evidence.OwnCount, check.Name));
            var plugin = Managed(check, hasAnswered: true).WithId(Section).AddAs(system, Section);
            // The standby may lack some of these records. It has them once a role has read its own, see StandbyRecords.
            return new JournalInPostgres(check, plugin, check.HasStandby && events > 0 ? null : events)
            {
                Findings = findings,
                Ends = directory.OpenJournalEnds(),
            };
        }
        catch
        {
            check.Dispose();
            throw;
        }
    }

    protected override ulong? CountEvents() => postgres.CountNow();

    protected override LostRecords? FindLoss(ulong written) =>
        postgres.TakeCount() is { } found && found < written ? new LostRecords(Evidence.OwnCount, Name, written, found) : null;
}
