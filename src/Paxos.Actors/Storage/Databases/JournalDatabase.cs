using System.Data.Common;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.DataProvider;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>A connection to the table of Akka.Persistence.Sql in PostgreSQL or MariaDB, for the checks and the offline commands.</summary>
internal sealed class JournalDatabase(JournalConfig settings, string section) : IDisposable
{
    private const int TimeoutSeconds = 300;

    private DbConnection? connection;

    public JournalConfig Settings => settings;

    public bool IsPostgres => IsPostgresName(settings.ProviderName);

    /// <summary>Names the server and the database, once the connection string is parsed.</summary>
    public string Name { get => field ?? section; private set; }

    /// <summary>The configured schema. Akka.Persistence.Sql ignores it for MariaDB.</summary>
    public string? Schema => IsPostgres && settings.TableConfig.SchemaName is { Length: > 0 } name ? name : null;

    public string TableName => settings.TableConfig.EventJournalTable.Name;

    public string Table => Schema is null ? Quote(TableName) : $"{Quote(Schema)}.{Quote(TableName)}";

    public JournalTableColumnNames Columns => settings.TableConfig.EventJournalTable.ColumnNames;

    public bool HasWriterColumn => settings.TableConfig.EventJournalTable.UseWriterUuidColumn;

    /// <summary>Returns null unless the plugin has a connection string for PostgreSQL, MariaDB or MySQL.</summary>
    /// <exception cref="PaxosConfigurationException">The connection string is malformed, or the driver is missing.</exception>
    public static JournalDatabase? Of(Config plugin, string section)
    {
        var (provider, text) = (plugin.GetString("provider-name") ?? "", plugin.GetString("connection-string") ?? "");
        if (provider is "" || text is "" || provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal))
            return null;
        var isKnown = IsPostgresName(provider) || IsMariaDbName(provider);
        if (isKnown)
            CheckSyntax(text, section);
        CheckDriver(provider, text, section);
        return isKnown ? new(new JournalConfig(plugin.WithFallback(SqlPersistence.DefaultJournalConfiguration)), section) : null;
    }

    public string Quote(string name) => IsPostgres ? $"\"{name}\"" : $"`{name}`";

    /// <summary>Returns the condition for the rows of a node. An app or another node may use the same table.</summary>
    public string RowsOf(Incarnation owner) => $"{Quote(Columns.PersistenceId)} LIKE 'paxos/%/{owner}/%'";

    /// <summary>Returns the type and the maximum length of each column. The result is empty if there is no such table.</summary>
    public Dictionary<string, (string Type, long? Length)> ColumnsOf(string table) => Query(
        "SELECT column_name, data_type, character_maximum_length FROM information_schema.columns WHERE table_name = @p0 AND table_schema = "
            + (!IsPostgres ? "DATABASE()" : Schema is null ? "current_schema()" : $"'{Schema}'"),
        table)
        .ToDictionary(
            row => $"{row[0]}", row => ($"{row[1]}", row[2] is DBNull ? (long?)null : Number(row[2])), StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the highest sequence number of each actor of a node.</summary>
    public Dictionary<string, long> HighestNumbers(Incarnation owner) => ColumnsOf(TableName).Count == 0 ? [] : Query(
        $"SELECT {Quote(Columns.PersistenceId)}, MAX({Quote(Columns.SequenceNumber)}) FROM {Table} WHERE {RowsOf(owner)} GROUP BY 1")
        .ToDictionary(row => $"{row[0]}", row => Number(row[1]));

    /// <param name="values">The parameters @p0, @p1 and so on.</param>
    public IEnumerable<object[]> Query(string sql, params object?[] values)
    {
        using var command = Command(sql, values);
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            var row = new object[reader.FieldCount];
            reader.GetValues(row);
            yield return row;
        }
    }

    /// <inheritdoc cref="Query"/>
    public void Run(string sql, params object?[] values)
    {
        using var command = Command(sql, values);
        command.ExecuteNonQuery();
    }

    /// <summary>Runs the work, and then closes the connection, which rolls an open transaction back.</summary>
    /// <exception cref="PaxosConfigurationException">The database does not answer, or has refused a statement.</exception>
    public T With<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception e) when (e is (DbException and not Microsoft.Data.Sqlite.SqliteException)
            or ArgumentException or FormatException or TimeoutException or System.Net.Sockets.SocketException)
        {
            throw new PaxosConfigurationException(
                $"The journal {Name} cannot be used ({e.Message.ReplaceLineEndings(" ").TrimEnd('.')}). Check that the database runs, "
                + $"that {section}.connection-string is right, and that its user has the rights in docs/operations/journal.md.",
                e);
        }
        finally
        {
            Dispose();
        }
    }

    public static long Number(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    public void Dispose()
    {
        connection?.Dispose();
        connection = null;
    }

    public static bool IsPostgresName(string provider) => provider.StartsWith(ProviderName.PostgreSQL, StringComparison.Ordinal);

    private static bool IsMariaDbName(string provider) =>
        provider.StartsWith("MariaDB", StringComparison.Ordinal) || provider.StartsWith("MySql", StringComparison.Ordinal);

    // The message never quotes the text, because that has a password.
    private static void CheckSyntax(string text, string section)
    {
        var isUrl = Regex.IsMatch(text, @"^\s*[\w:+]+://");
        try
        {
            if (!isUrl && new DbConnectionStringBuilder { ConnectionString = text }.Count > 0)
                return;
        }
        catch (ArgumentException)
        {
            // Reported below.
        }
        throw new PaxosConfigurationException(
            $"The setting {section}.connection-string is {(isUrl ? "a URL" : "malformed")}. "
            + "Write it as \"Host=HOST;Port=PORT;Database=NAME;Username=USER;Password=PASSWORD\".");
    }

    private static void CheckDriver(string provider, string text, string section)
    {
        try
        {
            _ = Provider(provider, text, section);
        }
        catch (Exception e) when (e is not PaxosConfigurationException)
        {
            // linq2db loads a driver by reflection. For a name without a version, it also asks the server, which may be down.
            if (e is not TargetInvocationException && !e.Message.StartsWith("Cannot load assembly", StringComparison.Ordinal))
                return;
            var package = IsPostgresName(provider) ? "the package Npgsql"
                : IsMariaDbName(provider) ? "the package MySqlConnector"
                : provider.StartsWith(ProviderName.SqlServer, StringComparison.Ordinal) ? "the package Microsoft.Data.SqlClient"
                : "the package of its ADO.NET driver";
            throw new PaxosConfigurationException(
                $"The setting {section}.provider-name is '{provider}', but its driver is missing. Run the node in an app that has "
                + $"{package}. The CLI has drivers only for PostgreSQL and MariaDB.");
        }
    }

    private static IDataProvider Provider(string name, string text, string section) => DataConnection.GetDataProvider(name, text)
        ?? throw new PaxosConfigurationException(
            $"The setting {section}.provider-name is '{name}', which is unknown. Use PostgreSQL.15 or MariaDB.10.MySqlConnector.");

    private DbCommand Command(string sql, object?[] values)
    {
        if (connection is null)
        {
            var text = new DbConnectionStringBuilder { ConnectionString = settings.ConnectionString, ["Pooling"] = false }.ConnectionString;
            connection = Provider(settings.ProviderName, text, section).CreateConnection(text);
            Name = $"{connection.DataSource}/{connection.Database}";
            connection.Open();
        }
        var command = connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = (sql, TimeoutSeconds);
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = ($"p{index}", value ?? DBNull.Value);
            command.Parameters.Add(parameter);
        }
        return command;
    }
}
