using System.Data.Common;
using System.Reflection;
using System.Text.RegularExpressions;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.DataProvider;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>The SQL that a database understands. The node writes none for <see cref="Other"/>.</summary>
internal enum Dialect
{
    Other,
    Sqlite,
    Postgres,

    /// <summary>MariaDB and MySQL.</summary>
    MySql,
}

/// <summary>Finds the driver and the dialect for a provider name of linq2db.</summary>
internal static class Drivers
{
    /// <summary>Returns the dialect as far as the spelling of the name shows it.</summary>
    public static Dialect DialectOf(string provider) =>
        provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal) ? Dialect.Sqlite
        : provider.StartsWith(ProviderName.PostgreSQL, StringComparison.Ordinal) ? Dialect.Postgres
        : provider.StartsWith("MariaDB", StringComparison.Ordinal) || provider.StartsWith("MySql", StringComparison.Ordinal) ? Dialect.MySql
        : Dialect.Other;

    /// <summary>Returns the dialect of the driver that linq2db chooses. It also accepts names such as Npgsql.</summary>
    public static Dialect DialectOf(DataOptions options)
    {
        if (DialectOf(options.ConnectionOptions.ProviderName ?? "") is not Dialect.Other and var spelled)
            return spelled;
        try
        {
            return DialectOf(DriverOf(options).Name);
        }
        catch (Exception e)
        {
            // linq2db may have asked a server that is down. The plugin reports that, and tries again.
            return DialectOf(e);
        }
    }

    /// <summary>Returns the driver that linq2db chooses. If the provider's name has no version, linq2db asks the server.</summary>
    public static IDataProvider DriverOf(DataOptions options)
    {
        var connection = options.ConnectionOptions;
        using var data = new DataConnection(connection is { ProviderName: { } provider, ConnectionString: { } text }
            ? options.UseConnectionString(OutsideAppPool(provider, text))
            : options);
        return data.DataProvider;
    }

    /// <summary>Checks the provider and the connection string of a server. Returns its dialect, if the settings name both.</summary>
    /// <exception cref="PaxosConfigurationException">The connection string is malformed, or the driver is missing.</exception>
    public static Dialect? Check(PluginSection plugin)
    {
        var dialect = DialectOf(plugin.Provider);
        if (plugin.Provider is "" || plugin.ConnectionString is "" || dialect == Dialect.Sqlite)
            return null;
        // Npgsql quotes a malformed string in its error.
        if (dialect != Dialect.Other || IsNpgsql(plugin.Provider))
            CheckSyntax(plugin);
        return CheckDriver(plugin, dialect) == Dialect.Postgres ? Dialect.Postgres : dialect;
    }

    /// <summary>
    /// Returns true if the node creates and counts the table. With other names for the same driver, such as Npgsql, the previous release
    /// counts no records, so after a rollback the peers would take the node for an older copy.
    /// </summary>
    public static bool IsManaged(string provider) => DialectOf(provider) is Dialect.Postgres or Dialect.MySql;

    public static bool IsSqlServer(string provider) => Regex.IsMatch(provider, @"^SqlServer|\.SqlClient$");

    /// <summary>Adds the driver to a name that has only a dialect of MySQL, because linq2db would find none.</summary>
    public static PluginSection WithDriver(PluginSection plugin) =>
        plugin.Provider is ProviderName.MySql57 or ProviderName.MySql80 or ProviderName.MariaDB10
            ? plugin.With("provider-name", $"{plugin.Provider}.MySqlConnector")
            : plugin;

    // linq2db chooses Npgsql for any name that has one of these words.
    private static bool IsNpgsql(string provider) => Regex.IsMatch(provider, "Npgsql|PostgreSQL");

    // The connection that asks for the server's version would stay in the pool of the app's string, even after the node has stopped.
    private static string OutsideAppPool(string provider, string connectionString) =>
        IsNpgsql(provider) || DialectOf(provider) == Dialect.MySql
            ? OwnPool.Unpooled(connectionString).ConnectionString
            : connectionString;

    // The error of a server that is down still shows which driver has tried to connect.
    private static Dialect DialectOf(Exception error) => error.GetType().Namespace is "Npgsql" ? Dialect.Postgres : Dialect.Other;

    // The message never quotes the text, because that has a password.
    private static void CheckSyntax(PluginSection plugin)
    {
        var isUrl = Regex.IsMatch(plugin.ConnectionString, @"^\s*[\w:+]+://");
        try
        {
            if (!isUrl && new DbConnectionStringBuilder { ConnectionString = plugin.ConnectionString }.Count > 0)
                return;
        }
        catch (ArgumentException)
        {
            // Reported below.
        }
        throw new PaxosConfigurationException(
            $"The setting {plugin.Path}.connection-string is {(isUrl ? "a URL" : "malformed")}. "
            + "Write it as \"Host=HOST;Port=PORT;Database=NAME;Username=USER;Password=PASSWORD\".");
    }

    // Returns the dialect of the driver.
    private static Dialect CheckDriver(PluginSection plugin, Dialect dialect)
    {
        var setting = $"The setting {plugin.Path}.provider-name is '{plugin.Provider}'";
        try
        {
            var driver = DataConnection.GetDataProvider(plugin.Provider, OutsideAppPool(plugin.Provider, plugin.ConnectionString))
                ?? throw new PaxosConfigurationException($"{setting}, which is unknown. Use PostgreSQL.15 or MariaDB.10.MySqlConnector.");
            return DialectOf(driver.Name);
        }
        catch (Exception e) when (e is not PaxosConfigurationException)
        {
            // linq2db loads a driver by reflection. For a name without a version, it also asks the server, which may be down.
            if (e is not TargetInvocationException && !e.Message.StartsWith("Cannot load assembly", StringComparison.Ordinal))
                return DialectOf(e);
            var package = dialect == Dialect.Postgres ? "the package Npgsql"
                : dialect == Dialect.MySql ? "the package MySqlConnector"
                : IsSqlServer(plugin.Provider) ? "the package Microsoft.Data.SqlClient"
                : "the package of its ADO.NET driver";
            throw new PaxosConfigurationException(
                $"{setting}, but its driver is missing. Run the node in an app that has {package}. The CLI has drivers only for "
                + "PostgreSQL and MariaDB.");
        }
    }
}
