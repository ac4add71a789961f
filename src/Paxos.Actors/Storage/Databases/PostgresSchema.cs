using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using Akka.Persistence.Sql.Config;
using LinqToDB.Data;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>
/// The PostgreSQL schema with the journal of this node. A lock in the database keeps other processes out. The server releases it when the
/// process ends, even after a crash.
/// </summary>
/// <remarks>
/// <para>
/// The oldest record in a schema names the node that owns the schema. The lock is needed because two new nodes could find the schema empty
/// at the same time, and because somebody could copy a data directory and start both copies.
/// </para>
/// <para>
/// If the connection breaks, the lock is free until <see cref="Keep"/> takes it again. A copy of the node that starts in that second still
/// cannot replace records, because the table refuses two records with the same number.
/// </para>
/// </remarks>
internal sealed class PostgresSchema : IDisposable
{
    // "Paxo", so that the lock differs from the advisory locks of other programs. The lower half is the number of the schema.
    private const long LockClass = 0x5061786FL << 32;

    // If the machine of the last owner has failed, the server notices it after 5 s. By default, it would take hours.
    private const string NoticeFailedMachines = "SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = 3";

    private const int TimeoutSeconds = 5;
    private const int CountTimeoutSeconds = 300;
    private const string CommitSetting = "synchronous_commit";

    // A connection pooler such as PgBouncer refuses startup options with this error.
    private const string ProtocolViolation = "08P01";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    private readonly JournalConfig settings;
    private readonly Identity identity;
    private readonly bool isFormed;
    private readonly string connectionString;

    // Tells the connections of this process from those of a copy.
    private readonly string application = $"paxos-{Platform.Real.UniqueName()}";
    private readonly Lock gate = new();
    private DbConnection? connection;
    private string database = "";
    private string? schema;
    private volatile bool isDisposed;
    private bool? isCommitPinned;

    private PostgresSchema(JournalConfig settings, Identity identity, bool isFormed)
    {
        (this.settings, this.identity, this.isFormed) = (settings, identity, isFormed);
        var named = new DbConnectionStringBuilder { ConnectionString = settings.ConnectionString };
        if (!named.ContainsKey("Application Name") && !named.ContainsKey("ApplicationName"))
            named["Application Name"] = application;
        DurableConnectionString = named.ConnectionString;
        // A pool would keep the connection open, and the lock with it.
        connectionString = new DbConnectionStringBuilder
        {
            ConnectionString = settings.ConnectionString,
            ["Pooling"] = false,
            ["Timeout"] = TimeoutSeconds,
            ["Command Timeout"] = TimeoutSeconds,
        }.ConnectionString;
    }

    /// <summary>Names the server, the database and the schema.</summary>
    public string Name => schema is null ? database : $"{database}/{schema}";

    /// <summary>
    /// The number of records that this node had ever written when the lock was taken. It is exact, because each actor numbers its records
    /// without gaps, and its last record is never deleted.
    /// </summary>
    public ulong Records { get; private set; }

    /// <summary>The highest ordering in the table when the node started. Orderings have gaps.</summary>
    public ulong HighestOrdering { get; private set; }

    /// <summary>For the journal's connections. It fixes their synchronous_commit, so that a reload of the server cannot turn it off.</summary>
    public string DurableConnectionString { get; private set; }

    /// <summary>The server's synchronous_commit at the last check.</summary>
    public string? SynchronousCommit { get; private set; }

    /// <param name="isFormed">True if the journal must have records of this node.</param>
    /// <exception cref="PaxosConfigurationException">
    /// The database does not answer, the schema belongs to another node, or this node's journal is lost.
    /// </exception>
    public static PostgresSchema Take(JournalConfig settings, Identity identity, bool isFormed)
    {
        var schema = new PostgresSchema(settings, identity, isFormed);
        try
        {
            schema.Take(written: 0);
            return schema;
        }
        catch (Exception e) when (e is not PaxosConfigurationException)
        {
            throw new PaxosConfigurationException(
                $"The journal {schema.Name} cannot be used ({e.Message.TrimEnd('.')}). Check that PostgreSQL runs, and that "
                + $"{settings.PluginId}.connection-string is right. Then start the node again.",
                e);
        }
    }

    /// <summary>Checks the connection with the lock. If it is broken, takes the lock again.</summary>
    /// <param name="written">The number of events that the journal must have.</param>
    /// <exception cref="PaxosConfigurationException">The node must stop, because another process has the lock, records are lost, or writes are not durable.</exception>
    /// <exception cref="Exception">The database does not answer.</exception>
    public void Keep(ulong written)
    {
        lock (gate)
        {
            try
            {
                if (connection is not null)
                {
                    CheckDurability();
                    // A stalled write would block the next write of its role for ever.
                    EndOwnConnections(application, "state = 'idle in transaction' AND state_change < now() - interval '15 s'");
                }
            }
            catch (Exception e) when (e is not PaxosConfigurationException)
            {
                Release();
            }
            if (connection is null && !isDisposed)
                Take(written);
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        lock (gate)
            Release();
    }

    private void Take(ulong written)
    {
        try
        {
            var key = LockClass | Connect();
#pragma warning disable RS0030 // The database runs in real time.
            var since = Stopwatch.GetTimestamp();
            while (!isDisposed)
            {
                // Behind a proxy, the server may still have a connection that this process has given up.
                var hadOwn = EndOwnConnections($"{application}-lock", "pid <> pg_backend_pid()");
                var isLocked = Ask($"SELECT pg_try_advisory_lock({key})") is true;
                // Checked even without the lock, because the records show at once whether the schema belongs to another node.
                CheckRecords(written);
                if (isLocked)
                    return;
                if (Stopwatch.GetElapsedTime(since) > MaxWait)
                {
                    if (hadOwn)
                        throw new TimeoutException("an earlier connection of this node still has the lock");
                    throw new PaxosConfigurationException(
                        $"The journal {Name} is in use by another process. Stop that process, or give this node a database or a schema of its own "
                        + $"({settings.PluginId}.connection-string).");
                }
                Thread.Sleep(RetryAfter);
#pragma warning restore RS0030
            }
        }
        catch
        {
            Release();
            throw;
        }
    }

    // Returns true if there were any. Without them, the role needs no right to end a connection.
    private bool EndOwnConnections(string name, string condition)
    {
        var connections = $"FROM pg_stat_activity WHERE application_name = '{name}' AND {condition}";
        if (Ask($"SELECT count(*) {connections}") is 0L)
            return false;
        Ask($"SELECT pg_terminate_backend(pid) {connections}");
        return true;
    }

    // Returns the number of the schema.
    private uint Connect()
    {
        connection = NewConnection(connectionString);
        database = $"{connection.DataSource}/{connection.Database}";
        connection.Open();
        Ask($"{NoticeFailedMachines}; SET application_name = '{application}-lock'");
        isCommitPinned ??= PinCommit();
        CheckDurability();
        schema = settings.TableConfig.SchemaName is { Length: > 0 } name ? name : Ask("SELECT current_schema()") as string;
        return schema is not null && Ask($"SELECT oid FROM pg_namespace WHERE nspname = '{schema}'") is uint number
            ? number
            : throw new PaxosConfigurationException(
                $"The PostgreSQL database {database} does not have the schema of the journal. Create it, or correct {settings.PluginId}.connection-string.");
    }

    private DbConnection NewConnection(string text) => DataConnection.GetDataProvider(settings.ProviderName, text)!.CreateConnection(text);

    // Returns false if the server does not take the option. Any other value than off stays, because it says how to wait for replicas.
    private bool PinCommit()
    {
        var value = Ask($"SHOW {CommitSetting}") is string and not "off" and var own ? own : "on";
        var options = new DbConnectionStringBuilder { ConnectionString = connectionString }.TryGetValue("Options", out var given)
            ? given
            : Environment.GetEnvironmentVariable("PGOPTIONS");
        string Pinned(string text) => new DbConnectionStringBuilder { ConnectionString = text, ["Options"] = $"{options} -c {CommitSetting}={value}".Trim() }.ConnectionString;
        try
        {
            using var trial = NewConnection(Pinned(connectionString));
            trial.Open();
            using var command = trial.CreateCommand();
            command.CommandText = $"SELECT source FROM pg_settings WHERE name = '{CommitSetting}'";
            if (command.ExecuteScalar() is not "client")
                return false;
        }
        catch (DbException e) when (e.SqlState == ProtocolViolation)
        {
            return false;
        }
        DurableConnectionString = Pinned(DurableConnectionString);
        return true;
    }

    // A reload changes both settings in open connections too.
    private void CheckDurability()
    {
        SynchronousCommit = Ask($"SHOW {CommitSetting}") as string;
        if ((Ask("SHOW fsync") is "off" ? "fsync" : SynchronousCommit is "off" && isCommitPinned != true ? CommitSetting : null) is { } setting)
        {
            throw new PaxosConfigurationException(
                $"The PostgreSQL database {database} has the setting {setting} = off, so a power failure would lose what this node promised. "
                + "Turn it on, run 'sync' on the database's machine, and start this node again.");
        }
    }

    private void CheckRecords(ulong written)
    {
        var table = $"{Quote(schema!)}.{Quote(settings.TableConfig.EventJournalTable.Name)}";
        var columns = settings.TableConfig.EventJournalTable.ColumnNames;
        var exists = Ask($"SELECT to_regclass('{table}') IS NOT NULL") is true;
        // An app may have records of its own actors in the same table.
        var first = exists
            ? Ask($"SELECT {Quote(columns.PersistenceId)} FROM {table} WHERE {Quote(columns.PersistenceId)} LIKE 'paxos/%' ORDER BY {Quote(columns.Ordering)} LIMIT 1") as string
            : null;
        if (first?.Split('/') is ["paxos", var cluster, _, var node, var incarnation, ..] && incarnation != identity.Incarnation.ToString())
        {
            throw new PaxosConfigurationException(
                $"The journal {Name} belongs to node {node} of cluster '{cluster}' (incarnation {incarnation}), and not to this node, {identity.Node} of "
                + $"cluster '{identity.Cluster}' (incarnation {identity.Incarnation}). Give this node a database or a schema of its own "
                + $"({settings.PluginId}.connection-string). Keep the table {table}, because it may hold the only copy of "
                + "acknowledged writes.");
        }
        if (first is not null && written == 0)
            HighestOrdering = Number($"SELECT max({Quote(columns.Ordering)}) FROM {table}");
        Records = first is null ? 0 : Number(
            $"SELECT sum(last)::bigint FROM (SELECT max({Quote(columns.SequenceNumber)}) AS last FROM {table} "
            + $"WHERE {Quote(columns.PersistenceId)} LIKE 'paxos/%' GROUP BY {Quote(columns.PersistenceId)}) AS actors");
        if (Records < written || (first is null && isFormed))
            throw LossVerdict.NoStart(new LostRecords(Evidence.OwnCount, Name, written, Records));
    }

    private void Release()
    {
        connection?.Dispose();
        connection = null;
    }

    private ulong Number(string sql) => Convert.ToUInt64(Ask(sql, CountTimeoutSeconds), CultureInfo.InvariantCulture);

    private object? Ask(string sql, int timeoutSeconds = TimeoutSeconds)
    {
        using var command = connection!.CreateCommand();
        command.CommandTimeout = timeoutSeconds;
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    private static string Quote(string name) => $"\"{name}\"";
}
