using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>A table in PostgreSQL, which the node locks and watches.</summary>
internal sealed class JournalInPostgres(PostgresSchema schema, string plugin) : JournalInDatabase(schema.Name, plugin, schema.Records)
{
    private const string Section = "paxos-postgres-journal";

    public override bool IsWatched => true;

    public static JournalInPostgres Open(ActorSystem system, DataDirectory directory, PluginSection plugin, JournalDatabase database)
    {
        var schema = PostgresSchema.Take(database.Settings, directory.Identity, directory.IsFormed);
        try
        {
            var (notices, initializes) = Check(directory, database);
            return new JournalInPostgres(schema, AddCopy(system, Section, plugin, schema.DurableConnectionString, initializes))
            {
                Ends = directory.OpenJournalEnds(),
                Notices = notices,
            };
        }
        catch
        {
            schema.Dispose();
            throw;
        }
    }

    public override ulong BeganAsCountedBy(ulong process) =>
        (process & EventCount.ExactProcess) != 0 ? Events.Began : Math.Max(Events.Began, schema.HighestOrdering);

    public override Task<JournalReport> LookAsync()
    {
        var written = Events.Current;
        // Another thread waits for the database.
        return Task.Run(() => Look(written));
    }

    public override void Dispose()
    {
        schema.Dispose();
        base.Dispose();
    }

    private JournalReport Look(ulong written)
    {
        List<Notice> notices = [.. Notices];
        try
        {
            schema.Keep(written);
        }
        catch (PaxosConfigurationException e)
        {
            return new JournalReport(notices, new Damaged(e.Message));
        }
        catch (Exception e)
        {
            var text = $"The journal {Name} does not answer ({e.Message.TrimEnd('.')}). This node does not vote until it does. "
                + "Check PostgreSQL.";
            notices.Add(new Notice("down", text) { IsInStatus = false, WhenCleared = $"The journal {Name} answers again." });
        }
        if (schema.SynchronousCommit is "off")
        {
            var setting = $"The server of the journal {Name} has the setting synchronous_commit";
            notices.Add(new Notice($"{setting} = off. This node keeps it on for its own writes.")
            {
                IsInStatus = false,
                WhenCleared = $"{setting} = on.",
            });
        }
        return new JournalReport(notices);
    }
}
