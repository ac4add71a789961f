using Akka.Actor;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>
/// A table that the node checks, but neither creates nor counts: in a SQLite file that the app has chosen, behind the app's DataOptions,
/// or in an unknown database. Such a node also starts while the database is down.
/// </summary>
internal sealed class JournalInOtherDatabase(string name, string plugin, DatabaseCheck check)
    : CheckedJournal(name, plugin, events: null, check)
{
    private PooledSqlite? Pool { get; init; }

    /// <param name="options">The plugin's connection. It has a connection string.</param>
    /// <exception cref="Exceptions.PaxosConfigurationException">The policy refuses the answers of the database.</exception>
    public static JournalInOtherDatabase Open(ActorSystem system, DataDirectory directory, PluginSection plugin, DataOptions options)
    {
        var database = new JournalDatabase(plugin, options, Drivers.DialectOf(options));
        DatabaseCheck check = database.Dialect switch
        {
            Dialect.Sqlite => new SqliteCheck(database, directory.Identity),
            Dialect.Postgres => new PostgresCheck(database, directory.Identity),
            Dialect.MySql => new MySqlCheck(database, directory.Identity),
            _ => new UnknownDatabaseCheck(database),
        };
        var sqlite = plugin.IsOurs ? null : SettingsOfMicrosoftDriver(database);
        var pool = sqlite is null ? null : new PooledSqlite(database.ConnectionString, file: null);
        try
        {
            var findings = check.Look();
            // The plugin creates the table later.
            JournalPolicy.Admit(findings, isNew: false);
            (check as PostgresCheck)?.FixPluginConnection();
            // SQLite reads uncommitted rows only from a shared cache. Without one, any other level would only make reads wait for writes.
            var isClean = plugin.IsOurs || sqlite is { Cache: not SqliteCacheMode.Shared };
            var section = database.Dialect == Dialect.Sqlite ? database.Plugin : WithOwnPool(system, check, options).WithByteCheck();
            var path = (isClean ? section : section.WithCommittedReads()).AddIfChanged(system);
            return new JournalInOtherDatabase(plugin.Path, path, check)
            {
                Findings = findings,
                Pool = pool,
                Ends = check is SqliteCheck { IsInMemory: true } ? null : directory.OpenJournalEnds(),
            };
        }
        catch
        {
            pool?.Dispose();
            check.Dispose();
            throw;
        }
    }

    public override void Dispose()
    {
        Pool?.Dispose();
        base.Dispose();
    }

    // The plugin takes its connection from the app's setup if that names the plugin's id, and otherwise from its section.
    private static PluginSection WithOwnPool(ActorSystem system, DatabaseCheck check, DataOptions options)
    {
        var (plugin, connection) = (check.Database.Plugin, check.OwnPoolConnectionString);
        if (!AppDataOptions.Override(system, plugin.Config))
            return plugin.With("connection-string", connection);
        var id = $"{plugin.Path}-of-paxos";
        system.Settings.Setup.Get<MultiDataOptionsSetup>().Value.AddDataOptions(id, options.UseConnectionString(connection));
        return plugin.WithId(id);
    }

    private static SqliteConnectionStringBuilder? SettingsOfMicrosoftDriver(JournalDatabase database) =>
        database.Dialect == Dialect.Sqlite && database.Provider == ProviderName.SQLiteMS ? new(database.ConnectionString) : null;
}
