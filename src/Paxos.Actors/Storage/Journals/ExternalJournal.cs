using System.Data.Common;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using LinqToDB;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>Checks a journal outside the data directory before its plugin opens it.</summary>
/// <param name="path">The path of the plugin's section.</param>
internal sealed class ExternalJournal(ActorSystem system, DataDirectory directory, Config plugin, string path)
{
    private const string PostgresSection = "paxos-postgres-journal";
    private const string MariaDbSection = "paxos-mariadb-journal";

    // A statement must fit into MariaDB's packet of 16 MiB. A record has up to about 1 MiB, and its escaping can double that.
    private const string MariaDbDefaults = "db-round-trip-max-batch-size = 4";

    private string Provider => plugin.GetString("provider-name") ?? "";

    private string ConnectionString => plugin.GetString("connection-string") ?? "";

    /// <param name="isOurPlugin">True for a <see cref="SqliteJournal"/>.</param>
    /// <exception cref="PaxosConfigurationException">The node must not start with this journal.</exception>
    public JournalNumber Prepare(bool isOurPlugin)
    {
        // PostgreSQL gets a section of its own, which no MultiDataOptionsSetup names.
        var isRedirected = !JournalDatabase.IsPostgresName(Provider) && AppDataOptions.Override(system, plugin);
        using var database = isRedirected ? null : JournalDatabase.Of(plugin, path);
        SegmentSetup.RefuseSegments(directory, path);
        if (database is not null)
            JournalCopies.SwitchToDatabase(directory.JournalFile, database, directory.Identity.Incarnation);
        if (!File.Exists(directory.JournalFile) && (!directory.IsFormed || ConnectionString is not ""))
            directory.NoteJournal(isHere: false);
        return database is null ? WithOtherPlugin(isOurPlugin, isRedirected)
            : database.IsPostgres ? InPostgres(database)
            : InMariaDb(database);
    }

    private JournalNumber WithOtherPlugin(bool isOurPlugin, bool isRedirected)
    {
        var isSqlite = isOurPlugin || (Provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal) && !isRedirected);
        var isInMemory = typeof(MemoryJournal).IsAssignableFrom(Type.GetType(plugin.GetString("class", "")))
            || (isSqlite && new DbConnectionStringBuilder { ConnectionString = ConnectionString }.Values.Cast<string>()
                .Any(value => value.Trim(':').Equals("memory", StringComparison.OrdinalIgnoreCase)));
        return new JournalNumber(path, start: null)
        {
            Plugin = path,
            Pool = !isOurPlugin && Provider == ProviderName.SQLiteMS ? new PooledSqlite(ConnectionString, file: null) : null,
            Ends = isInMemory ? null : directory.OpenJournalEnds(),
            Warnings = isInMemory ? [$"The journal {path} is in memory, so a restart loses acknowledged writes. Use it only in tests."]
                : isSqlite ? []
                : [Unchecked("Paxos checks only SQLite, PostgreSQL and MariaDB, and only with a connection-string, not DataOptions.")],
        };
    }

    private JournalNumber InPostgres(JournalDatabase database)
    {
        var schema = PostgresSchema.Take(database.Settings, directory.Identity, directory.IsFormed);
        try
        {
            var (warnings, initializes) = Check(database);
            return new JournalNumber(schema.Name, schema.Records, schema)
            {
                Plugin = AddCopy(PostgresSection, schema.DurableConnectionString, initializes),
                Ends = directory.OpenJournalEnds(),
                Warnings = warnings,
            };
        }
        catch
        {
            schema.Dispose();
            throw;
        }
    }

    private JournalNumber InMariaDb(JournalDatabase database)
    {
        (IReadOnlyList<string> Warnings, bool Initializes, ulong? Records) found;
        try
        {
            var (warnings, initializes) = Check(database);
            found = (warnings, initializes, Count());
        }
        // An existing node waits for its database.
        catch (PaxosConfigurationException e) when (directory.IsFormed && e.InnerException is DbException)
        {
            found = ([Unchecked($"It was unavailable when the node started: {e.InnerException.Message}")], false, null);
        }
        if (directory.IsFormed && found.Records == 0)
        {
            throw new PaxosConfigurationException(
                $"The journal {database.Name} has lost records of this node. It was emptied, or is that of another node. "
                + $"So this node does not know what it promised, and takes no part. {StorageFault.WayBackToDatabase}");
        }
        return new JournalNumber(database.Name, found.Records)
        {
            Plugin = AddCopy(MariaDbSection, ConnectionString, found.Initializes),
            Ends = directory.OpenJournalEnds(),
            Warnings = found.Warnings,
            CountInMariaDb = Count,
        };

        ulong Count() => (ulong)database.With(() => database.HighestNumbers(directory.Identity.Incarnation).Values.Sum());
    }

    // The plugin's auto-initialize needs an exclusive lock and the right to change the table at each start, so it stays off if it can.
    private (IReadOnlyList<string> Warnings, bool Initializes) Check(JournalDatabase database) => database.With(() =>
    {
        var layout = new DatabaseLayout(database);
        if (!directory.IsFormed)
            layout.PrepareForNewNode();
        string?[] warnings = [directory.IsFormed ? layout.Unfitness() : null, layout.Volatility()];
        return (warnings.OfType<string>().ToList(), database.Settings.AutoInitialize && !layout.HasOtherTables);
    });

    private string Unchecked(string cause) =>
        $"The journal {path} is not checked. Make sure that it syncs each write, and holds records of 16 MiB. {cause}";

    // The section paxos.journal permits dirty reads, for SQLite. In MariaDB, a role would then recover a write that is rolled back.
    private string AddCopy(string section, string connectionString, bool initializes) => JournalSetup.AddCopy(
        system,
        section,
        ConfigurationFactory.ParseString($"""
            connection-string = {JournalSetup.Quoted(connectionString)}
            auto-initialize = {(initializes ? "on" : "off")}
            read-isolation-level = read-committed
            """).WithFallback(section == MariaDbSection ? plugin.WithFallback(MariaDbDefaults) : plugin));
}
