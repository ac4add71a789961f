using System.Data.Common;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>
/// An app's <see cref="DataOptionsSetup"/> replaces the connection of every instance of Akka.Persistence.Sql, so also of ours.
/// </summary>
/// <remarks>Invariant: the records go to the place that the node checks at its start.</remarks>
internal static class AppDataOptions
{
    private const string Redirects = "The app's DataOptionsSetup would send the journal of Paxos into the app's database.";
    private const string UseMulti = "Use a MultiDataOptionsSetup that names only the app's own plugins.";

    /// <summary>Returns the section of the plugin that keeps the records where the wanted one is meant to.</summary>
    /// <exception cref="PaxosConfigurationException">There is no such plugin.</exception>
    public static string PluginInPlace(ActorSystem system, string wanted, DataDirectory directory)
    {
        if (!IsSetUp(system) || system.Settings.Config.GetConfig(wanted) is not { } plugin)
            return wanted;
        var (provider, connection) = (plugin.GetString("provider-name", ""), plugin.GetString("connection-string", ""));
        if (provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal) && string.IsNullOrEmpty(connection))
        {
            // Our own plugin has the same file and table.
            return new PluginSection(wanted, plugin).HasDefaultTable
                ? SqliteJournal.Section
                : throw new PaxosConfigurationException($"{Redirects} {UseMulti}");
        }
        if (provider is "" || string.IsNullOrEmpty(connection))
            return wanted;
        // An app may share its own plugin with the node on purpose, and a node may have run with the setup for years.
        var isShared = wanted == system.Settings.Config.GetString("akka.persistence.journal.plugin")
            && !provider.StartsWith(ProviderName.PostgreSQL, StringComparison.Ordinal);
        if (!isShared && !directory.IsFormed)
            throw new PaxosConfigurationException($"{Redirects} {UseMulti}");
        system.Log.Warning(
            "The app's DataOptionsSetup overrides {0}.connection-string. If that names another database, set it to the one that has this "
            + "node's records. {1}",
            wanted, UseMulti);
        return wanted;
    }

    /// <exception cref="PaxosConfigurationException">An earlier version has written the records into the app's database.</exception>
    public static void ThrowIfRecordsWentThere(ActorSystem system, DataDirectory directory)
    {
        if (!IsSetUp(system) || SqliteFiles.HighestOrdering(directory.JournalFile) > 0)
            return;
        throw new PaxosConfigurationException(
            $"The journal {directory.JournalFile} is empty. An earlier version has probably followed the app's DataOptionsSetup, and "
            + "written the records into the table 'journal' of the app's database. Delete nothing. Copy the rows whose persistence_id "
            + $"contains '{directory.Identity.Incarnation}' into the same table of this file, and start the node again. "
            + "docs/operations/upgrade.md has the statement.");
    }

    /// <summary>Returns true if the plugin takes its connection from the app's setup, and not from its section.</summary>
    public static bool Override(ActorSystem system, Config plugin) => IsSetUp(system) || AreNamedFor(system, plugin);

    /// <summary>Returns true if the app has options for this very plugin.</summary>
    public static bool AreNamedFor(ActorSystem system, Config plugin) => Named(system, plugin) is not null;

    /// <summary>Returns the app's options for the plugin, if the node can open a connection of its own with them. Otherwise null.</summary>
    public static DataOptions? WithConnectionString(ActorSystem system, Config plugin) => Named(system, plugin) is
    { ConnectionOptions: { ConnectionString.Length: > 0, DbConnection: null, DbTransaction: null, ConnectionFactory: null } } options
        ? options
        : null;

    /// <summary>Returns true if the app's options for the plugin name this SQLite file.</summary>
    public static bool LeadTo(ActorSystem system, Config plugin, string file) =>
        WithConnectionString(system, plugin) is { } options && Drivers.DialectOf(options) == Dialect.Sqlite
        && new DbConnectionStringBuilder { ConnectionString = options.ConnectionOptions.ConnectionString } is var text
        && (text.TryGetValue("Data Source", out var source) || text.TryGetValue("DataSource", out source)
            || text.TryGetValue("Filename", out source))
        && source is string { Length: > 0 } path && Path.GetFullPath(path) == Path.GetFullPath(file);

    // Unlike a MultiDataOptionsSetup, a DataOptionsSetup does not reveal its options.
    private static DataOptions? Named(ActorSystem system, Config plugin) =>
        system.Settings.Setup.Get<MultiDataOptionsSetup>() is { HasValue: true } setup
        && setup.Value.TryGetDataOptionsFor(plugin.GetString("plugin-id", SqlPersistence.JournalConfigPath), out var options)
            ? options
            : null;

    private static bool IsSetUp(ActorSystem system) => system.Settings.Setup.Get<DataOptionsSetup>().HasValue;
}
