using System.Data;
using System.Data.Common;
using System.Globalization;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using LinqToDB.Data;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>A connection to the table of Akka.Persistence.Sql, for the checks and the offline commands. It is not thread-safe.</summary>
/// <param name="options">Lead to the same database as the plugin's connections. They have a connection string.</param>
internal sealed class JournalDatabase(PluginSection plugin, DataOptions options, Dialect dialect) : IDisposable
{
    /// <summary>The timeout for statements that may read the whole table.</summary>
    public const int LongSeconds = 300;

    // How long a connection to PostgreSQL may take.
    private const int ConnectSeconds = 5;

    private readonly DataOptions options = plugin.Credentials?.AddTo(options) ?? options;
    private DataConnection? open;

    /// <summary>The plugin's settings. They change when the node has found its table, and the plugin must then use them too.</summary>
    public PluginSection Plugin
    {
        get;
        set => (field, Settings) = (value, SettingsOf(value));
    } = plugin;

    public JournalConfig Settings { get; private set; } = SettingsOf(plugin);

    public Dialect Dialect => dialect;

    public bool IsPostgres => dialect == Dialect.Postgres;

    /// <summary>The name by which linq2db knows the driver that it has chosen.</summary>
    public string Provider => Drivers.DriverOf(options).Name;

    /// <summary>The connection string of the plugin.</summary>
    public string ConnectionString => options.ConnectionOptions.ConnectionString!;

    /// <summary>Names the server and the database, once the connection string is parsed.</summary>
    public string Name { get => field ?? Plugin.Path; private set; }

    /// <summary>Follows the <see cref="Name"/> in messages, if the reader may expect another table.</summary>
    public string TableNote => TableName is not "journal" ? $" (table {TableName})"
        : OwnTable.IsOn(Plugin) ? $" (table journal, because the data directory has no file {OwnTable.Name})"
        : "";

    /// <summary>The timeout of each statement.</summary>
    public int TimeoutSeconds { get; set; } = LongSeconds;

    /// <summary>The connection. It is opened at its first use, and again after <see cref="Dispose"/>.</summary>
    public DbConnection Connection
    {
        get
        {
            if (open is null)
            {
                open = Connect(ConnectionString);
                using var closed = open.DataProvider.CreateConnection(ConnectionString);
                Name = dialect == Dialect.Sqlite ? closed.DataSource : $"{closed.DataSource}/{closed.Database}";
            }
            return open.TryGetDbConnection() ?? open.OpenDbConnection();
        }
    }

    /// <summary>False if the connection is unused, closed or broken.</summary>
    public bool IsOpen => open?.TryGetDbConnection()?.State == ConnectionState.Open;

    /// <summary>The schema of the table. Akka.Persistence.Sql ignores it for MariaDB.</summary>
    public string? Schema => IsPostgres && Settings.TableConfig.SchemaName is { Length: > 0 } name ? name : null;

    public string TableName => Settings.TableConfig.EventJournalTable.Name;

    public string Table => Schema is null ? Quote(TableName) : $"{Quote(Schema)}.{Quote(TableName)}";

    public JournalTableColumnNames Columns => Settings.TableConfig.EventJournalTable.ColumnNames;

    public bool HasWriterColumn => Settings.TableConfig.EventJournalTable.UseWriterUuidColumn;

    /// <summary>Returns null unless the plugin has a connection string for PostgreSQL, MariaDB or MySQL.</summary>
    /// <exception cref="PaxosConfigurationException">The connection string is malformed, or the driver is missing.</exception>
    public static JournalDatabase? Of(PluginSection given) =>
        Drivers.WithDriver(given) is var plugin && Drivers.Check(plugin) is { } dialect and (Dialect.Postgres or Dialect.MySql)
            ? new JournalDatabase(plugin, new DataOptions().UseConnectionString(plugin.Provider, plugin.ConnectionString), dialect)
            : null;

    /// <summary>Returns a connection of its own to the same table.</summary>
    public JournalDatabase Another() => new(Plugin, options, dialect);

    public string Quote(string name) => IsPostgres ? $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : $"`{name}`";

    /// <summary>Returns the condition for the rows of a node. An app or another node may use the same table.</summary>
    public string RowsOf(Incarnation owner) => $"{Quote(Columns.PersistenceId)} LIKE 'paxos/%/{owner}/%'";

    /// <summary>
    /// Fixes the schema of the table, if the settings leave that to PostgreSQL's search path. Otherwise a schema or a table that somebody
    /// creates later would hide the node's records from the plugin, or from the checks.
    /// </summary>
    /// <param name="owner">The first table with records of this node wins. Null: the first table wins, as it does for the plugin.</param>
    /// <param name="mayCreate">True: if no table has such records, the node gets a table in the first schema.</param>
    public void FixSchema(Incarnation? owner, bool mayCreate)
    {
        if (!IsPostgres || Schema is not null || Ask("SELECT current_schema()") is not string first)
            return;
        List<string> withTable = [.. Query(
            "SELECT nspname FROM unnest(current_schemas(false)) WITH ORDINALITY AS path(nspname, place) "
                + "WHERE to_regclass(format('%I.%I', nspname, @p0)) IS NOT NULL ORDER BY place",
            TableName).Select(row => (string)row[0])];
        var found = owner is { } node && withTable.Exists(schema => schema != first) ? withTable.Find(each => HasRows(each, node)) : null;
        Plugin = Plugin.WithSchema(found ?? (mayCreate ? first : withTable.FirstOrDefault(first)));
    }

    /// <summary>Returns the type and the maximum length of each column. The result is empty if there is no such table.</summary>
    public Dictionary<string, (string Type, long? Length)> ColumnsOf(string table) => Query(
        dialect == Dialect.Sqlite
            ? "SELECT name, type, NULL FROM pragma_table_info(@p0)"
            : "SELECT column_name, data_type, character_maximum_length FROM information_schema.columns WHERE table_name = @p0 "
                + $"AND table_schema = {(!IsPostgres ? "DATABASE()" : Schema is null ? "current_schema()" : "@p1")}",
        Schema is null ? [table] : [table, Schema])
        .ToDictionary(
            row => $"{row[0]}", row => ($"{row[1]}", row[2] is DBNull ? (long?)null : Number(row[2])), StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the highest sequence number of each actor of a node.</summary>
    public Dictionary<string, long> HighestNumbers(Incarnation owner) => ColumnsOf(TableName).Count == 0 ? [] : Query(
        $"SELECT {Quote(Columns.PersistenceId)}, MAX({Quote(Columns.SequenceNumber)}) FROM {Table} WHERE {RowsOf(owner)} GROUP BY 1")
        .ToDictionary(row => $"{row[0]}", row => Number(row[1]));

    /// <summary>Finds the table with the node's records, returns their <see cref="HighestNumbers"/>, and closes the connection.</summary>
    /// <inheritdoc cref="With"/>
    public Dictionary<string, long> FindRecords(Incarnation owner) => With(() =>
    {
        FixSchema(owner, mayCreate: Settings.AutoInitialize);
        return HighestNumbers(owner);
    });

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

    /// <summary>Returns the first value of the result, or null if there is no row.</summary>
    /// <inheritdoc cref="Query"/>
    public object? Ask(string sql, params object?[] values)
    {
        using var command = Command(sql, values);
        return command.ExecuteScalar();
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
            return Explained(work);
        }
        finally
        {
            Dispose();
        }
    }

    /// <summary>Runs the work, and keeps the connection.</summary>
    /// <inheritdoc cref="With"/>
    public T Explained<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception e) when (e is (DbException and not Microsoft.Data.Sqlite.SqliteException)
            or ArgumentException or FormatException or TimeoutException or System.Net.Sockets.SocketException)
        {
            throw Unusable(e);
        }
    }

    public PaxosConfigurationException Unusable(Exception cause) => new(
        $"The journal {Name}{TableNote} cannot be used ({cause.Message.ReplaceLineEndings(" ").TrimEnd('.')}). Check that "
        + $"{(IsPostgres ? "PostgreSQL" : "the database")} runs, that {Plugin.Path}.connection-string is right, and that its user has the "
        + "rights in docs/operations/journal.md.",
        cause);

    public static long Number(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    /// <summary>Returns another connection to the same server. It is not pooled, because a pool would keep its locks.</summary>
    public DataConnection Connect(string connectionString)
    {
        var text = OwnPool.Unpooled(connectionString);
        if (IsPostgres && TimeoutSeconds < LongSeconds)
            (text["Timeout"], text["Command Timeout"]) = (ConnectSeconds, TimeoutSeconds);
        return new DataConnection(options.UseConnectionString(text.ConnectionString));
    }

    /// <summary>Shows on a connection of its own that a user can log in, and can read the table if the dialect is known.</summary>
    /// <exception cref="Exception">The user cannot. Each driver has its own exceptions.</exception>
    public void LogIn(string? user, string? password)
    {
        using var untraced = Untraced.Begin();
        using var data = Connect(ConnectionString);
        using var connection = data.DataProvider.CreateConnection(ConnectionText.Parse(data.ConnectionString)!.With(user, password));
        connection.Open();
        if (dialect == Dialect.Other)
            return;
        using var command = connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = ($"SELECT 1 FROM {Table} WHERE 1 = 0", ConnectSeconds);
        command.ExecuteNonQuery();
    }

    /// <summary>Makes the driver drop its pooled connections with this string. All common drivers have a method for that.</summary>
    public void ClearPool(string connectionString)
    {
        using var closed = Drivers.DriverOf(options).CreateConnection(connectionString);
        if (Plugin.Credentials is { } credentials)
            credentials.ClearPool(closed);
        else
            DriverHooks.ClearPool(closed);
    }

    public void Dispose()
    {
        open?.Dispose();
        open = null;
    }

    private static JournalConfig SettingsOf(PluginSection plugin) =>
        new(plugin.Config.WithFallback(SqlPersistence.DefaultJournalConfiguration));

    // The table may be another program's, with other columns or without rights for this user.
    private bool HasRows(string schema, Incarnation owner)
    {
        try
        {
            return Ask($"SELECT 1 FROM {Quote(schema)}.{Quote(TableName)} WHERE {RowsOf(owner)} LIMIT 1") is not null;
        }
        catch (DbException) when (IsOpen)
        {
            return false;
        }
    }

    private DbCommand Command(string sql, object?[] values)
    {
        var command = Connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = (sql, TimeoutSeconds);
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = ($"p{index}", value ?? DBNull.Value);
            command.Parameters.Add(parameter);
        }
        return MySqlBytes.Encode(command);
    }
}
