using System.Data.Common;
using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using LinqToDB.Data;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Protocol.Membership;
using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>Checks PostgreSQL, and holds an advisory lock that keeps other processes out. The server releases it after a crash.</summary>
/// <remarks>
/// <para>
/// The oldest record of Paxos in a table names the node that owns the table. The lock is needed because two new nodes could find the table
/// empty at the same time, and because somebody could copy a data directory and start both copies.
/// </para>
/// <para>
/// If the connection breaks, the lock is free until the next look takes it again. A copy of the node that starts in that second still
/// cannot replace records, because the table refuses two records with the same number.
/// </para>
/// <para>
/// Invariant: the node sets, locks and ends sessions only after <see cref="PostgresSessions"/> has proven that they are not shared.
/// </para>
/// </remarks>
internal sealed class PostgresCheck(JournalDatabase database, Identity owner) : LiveCheck(database, owner)
{
    // "Paxo", so that the lock differs from the advisory locks of other programs. The lower half identifies the table.
    private const long LockClass = 0x5061786FL << 32;

    // If the machine of the last owner has failed, the server notices it after 5 s. By default, it would take hours.
    private const string NoticeFailedMachines =
        "SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = 3";

    private const string CommitSetting = PostgresDurability.CommitSetting;
    private const string IdleSetting = PostgresWrites.IdleSetting;
    private const int MaxStallMs = PostgresWrites.MaxStallMs;

    private const string OwnLocks = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    // Tells the connections of this process from those of a copy.
    private readonly string application = $"paxos-{Platform.Real.UniqueName()}";
    private readonly bool isOurPlugin = database.Plugin.WithByteCheck().Is<SqlJournal>();
    private string? pluginConnectionString;
    private bool takesOptions;
    private bool setsLocally;
    private string? pinnedCommit;
    private long key;
    private bool isLocked;
    private SessionUse sessions;
    private ulong? counted;

    /// <summary>Also names the schema.</summary>
    public override string Name => (Database.Schema is { } schema ? $"{Database.Name}/{schema}" : Database.Name) + Database.TableNote;

    /// <summary>It fixes synchronous_commit, so that no setting of the server, the database or the role can turn that off.</summary>
    public override string PluginConnectionString => pluginConnectionString ?? Database.ConnectionString;

    /// <summary>True if the server named a synchronous standby at the last look.</summary>
    public bool HasStandby { get; private set; }

    // An app may have records of its own actors in the same table.
    private string OfPaxos => $"FROM {Database.Table} WHERE {Database.Quote(Database.Columns.PersistenceId)} LIKE 'paxos/%'";

    private string IsTheLock => $"locktype = 'advisory' AND classid = {key >> 32} AND objid = {(uint)key} AND objsubid = 1 "
        + "AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";

    private bool HasTable => Database.Ask("SELECT to_regclass(@p0) IS NOT NULL", Database.Table) is true;

    /// <summary>
    /// Returns the number of records that this node has ever written, once for each new connection to a managed database. It is exact,
    /// because each actor numbers its records without gaps, and its last record is never deleted.
    /// </summary>
    public ulong? TakeCount()
    {
        (var count, counted) = (counted, null);
        return count;
    }

    /// <summary>Counts like <see cref="TakeCount"/>, at once, and on a connection of its own.</summary>
    public ulong CountNow()
    {
        using var own = Database.Another();
        return own.With(() => Count(own));
    }

    /// <summary>Called before the plugin starts. If the server was down until then, its connections have no startup options.</summary>
    public void FixPluginConnection()
    {
        if (pluginConnectionString is null)
            UseWithoutOptions(Database.ConnectionString);
    }

    protected override bool IsReadOnly() => Database.Ask("SHOW transaction_read_only") is "on";

    protected override Finding? Prepare()
    {
        isLocked = false;
        ExamineSessions();
        Database.FixSchema(IsManaged ? Owner.Incarnation : null, MayCreateTable && Database.Settings.AutoInitialize);
        key = LockKey();
        if (pluginConnectionString is null)
            ConfigurePlugin();
        var obstacle = WaitForLock();
        counted = !IsManaged ? null : HasTable ? Count(Database) : 0;
        return obstacle;
    }

    protected override Finding AskDurable() => PostgresDurability.Ask(Database, Name, Risks, isCommitPinned: takesOptions || setsLocally);

    protected override Finding AskReplicated()
    {
        HasStandby = Database.Ask(StandbyRecords.HasStandby) is true;
        if (HasStandby && (pinnedCommit ?? Database.Ask($"SHOW {CommitSetting}")) is "local")
        {
            return Finding.No(IsDurable, Flaw.Unreplicated,
                $"The journal {Name} has a synchronous standby, but this node's commits do not wait for it, because they have "
                + $"{CommitSetting} = local. A failover can lose acknowledged writes, so do not fail over. To make a failover safe, set "
                + $"{CommitSetting} = on for the journal's user and in its connection string, if that names it. Then restart the node.");
        }
        return !HasStandby || isOurPlugin ? Finding.Yes(IsDurable) : Finding.No(IsDurable, Flaw.Unreplicated,
            $"The journal {Name} has a synchronous standby, but {Database.Plugin.Path}.class is changed, so this node cannot tell "
            + "whether the standby has confirmed a commit. A failover can lose acknowledged writes. Remove that setting.");
    }

    protected override Finding AskOnlyWriter()
    {
        if (sessions == SessionUse.Unproven)
            ExamineSessions();
        // Only a pooler that has changed its mode can take the lock from a connection that has stayed open.
        if (isLocked && Database.Ask(OwnLocks) is 0L)
            (isLocked, sessions) = (false, SessionUse.Shared);
        if (sessions == SessionUse.Shared)
        {
            return new Finding(IsOnlyWriter, JournalAnswer.Unknown, Flaw.SharedSessions,
                $"The journal {Name} is behind a pooler that shares sessions, so this node cannot hold its lock, and a copy of this node "
                + "could start. "
                + (setsLocally ? "" : $"A client that turns {CommitSetting} off in its session does so for this node too. ")
                + "Connect directly to the server, or set pool_mode = session in PgBouncer, and restart the node.");
        }
        if (sessions == SessionUse.Unproven)
        {
            return new Finding(IsOnlyWriter, JournalAnswer.Unknown, Flaw.SharedSessions,
                $"The journal {Name} is behind a pooler that may share sessions, so this node takes no lock, and a copy of this node could "
                + "start. The node needs one more connection for a moment to find out. Enlarge the pooler's pool.");
        }
        // With the startup options, the server ends a stalled write by itself.
        if (!takesOptions)
        {
            EndOwnSessions(application, $"state = 'idle in transaction' AND state_change < now() - interval '{MaxStallMs} ms'",
                "relation = to_regclass(@p0)");
        }
        return TryLock() ? Finding.Yes(IsOnlyWriter) : SecondProcess();
    }

    private void ExamineSessions()
    {
        // Later, the plugin's pool may have all the connections that the pooler allows. The earlier proof then stands.
        if (PostgresSessions.Examine(Database) is not SessionUse.Unproven and var proven)
            sessions = proven;
        if (sessions == SessionUse.Exclusive)
            Database.Run($"{NoticeFailedMachines}; SET application_name = '{application}-lock'");
    }

    private long LockKey()
    {
        if (Database.Ask("SELECT oid FROM pg_namespace WHERE nspname = @p0", Database.Schema ?? "") is not uint schema)
        {
            throw new PaxosConfigurationException(
                $"The PostgreSQL database {Database.Name} does not have the schema of the journal. Create it, or correct "
                + $"{Database.Plugin.Path}.connection-string.");
        }
        // The default table has the schema's key, as in all releases, so an old and a new process exclude each other.
        // With any other table, they do not.
        var table = Database.TableName is "journal" ? 0 : XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(Database.TableName));
        return LockClass | (schema ^ table);
    }

    private bool TryLock() => isLocked = isLocked || Database.Ask($"SELECT pg_try_advisory_lock({key})") is true;

    // Returns why the table is not this process's, or null.
    private Finding? WaitForLock()
    {
#pragma warning disable RS0030 // Polls in real time, because the server may need seconds to notice that the last holder has failed.
        for (var since = Stopwatch.GetTimestamp(); ; Thread.Sleep(RetryAfter))
        {
            ObjectDisposedException.ThrowIf(IsDisposed, this);
            var hadOwn = EndEarlierLock();
            var mayWrite = sessions switch
            {
                SessionUse.Exclusive => TryLock(),
                SessionUse.Unproven => Database.Ask($"SELECT count(*) FROM pg_locks WHERE {IsTheLock}") is 0L,
                // A lock in a shared session would outlive this process, and keep the next one out.
                _ => true,
            };
            // Checked even without the lock, because the records show at once whether the table belongs to another node.
            if (OtherOwner() is var other && (other is not null || mayWrite))
                return other;
            if (Stopwatch.GetElapsedTime(since) > MaxWait)
                return hadOwn ? throw new TimeoutException("an earlier connection of this node still has the lock") : SecondProcess();
        }
#pragma warning restore RS0030
    }

    // Behind a proxy, the server may still have a connection that this process has given up.
    private bool EndEarlierLock() =>
        sessions == SessionUse.Exclusive && EndOwnSessions($"{application}-lock", "pid <> pg_backend_pid()", IsTheLock);

    // Returns true if there were any. Without them, the role needs no right to end a session.
    // The name alone is no proof, because a pooler may leave it in a session for the next client. So the session must also hold a lock.
    private bool EndOwnSessions(string name, string condition, string heldLock)
    {
        var own = $"FROM pg_stat_activity WHERE application_name = '{name}' AND {condition} "
            + $"AND pid IN (SELECT pid FROM pg_locks WHERE granted AND {heldLock})";
        if (Database.Ask($"SELECT count(*) {own}", Database.Table) is 0L)
            return false;
        Database.Run($"SELECT pg_terminate_backend(pid) {own}", Database.Table);
        return true;
    }

    private void ConfigurePlugin()
    {
        var named = new DbConnectionStringBuilder { ConnectionString = Database.ConnectionString };
        // A pooler would leave the name in the sessions that it shares.
        if (sessions == SessionUse.Exclusive && !named.ContainsKey("Application Name") && !named.ContainsKey("ApplicationName"))
            named["Application Name"] = application;
        // Any other value than off stays, because it says how to wait for replicas.
        var commit = Database.Ask($"SHOW {CommitSetting}") is string and not "off" and var own ? own : "on";
        var idleMs = Database.Ask($"SELECT setting::int FROM pg_settings WHERE name = '{IdleSetting}'") is int given and > 0
            ? Math.Min(given, MaxStallMs)
            : MaxStallMs;
        var options = named.TryGetValue("Options", out var ofApp) ? ofApp : Environment.GetEnvironmentVariable("PGOPTIONS");
        var ours = $"-c {CommitSetting}={commit} -c {IdleSetting}={idleMs} -c {CanceledCommits.LevelSetting}=warning";
        var pinned = new DbConnectionStringBuilder
        {
            ConnectionString = named.ConnectionString,
            ["Options"] = $"{options} {ours}".Trim(),
        };
        takesOptions = sessions != SessionUse.Shared && TakesOptions(pinned.ConnectionString);
        if (takesOptions)
            (pluginConnectionString, pinnedCommit) = (pinned.ConnectionString, commit);
        else
            UseWithoutOptions(named.ConnectionString);
    }

    private void UseWithoutOptions(string connectionString)
    {
        pluginConnectionString = connectionString;
        // The app's own class of the plugin would ignore the setting.
        setsLocally = isOurPlugin;
        if (setsLocally)
            Database.Plugin = Database.Plugin.With(SqlJournal.SetsLocallySetting, "on");
    }

    // A proxy may ignore the option, or refuse the connection with any error. We have just connected without the option, so an error
    // counts as such a refusal.
    private bool TakesOptions(string connectionString)
    {
        try
        {
            using var trial = Database.Connect(connectionString);
            return trial.Execute<string>($"SELECT source FROM pg_settings WHERE name = '{CommitSetting}'") is "client";
        }
        // The classes 53 and 57 mean that the server is full or is stopping, which says nothing about the option.
        catch (DbException e) when (e.SqlState is not ['5', '3' or '7', ..])
        {
            return false;
        }
    }

    private Finding? OtherOwner()
    {
        var (id, ordering) = (Database.Quote(Database.Columns.PersistenceId), Database.Quote(Database.Columns.Ordering));
        var first = HasTable ? Database.Ask($"SELECT {id} {OfPaxos} ORDER BY {ordering} LIMIT 1") as string : null;
        return first?.Split('/') is ["paxos", var cluster, _, var node, var incarnation, ..] && incarnation != Owner.Incarnation.ToString()
            ? Finding.No(OwnsTable, Flaw.OtherOwner,
                $"The journal {Name} belongs to node {node} of cluster '{cluster}' (incarnation {incarnation}), and not to this node, "
                + $"{Owner.Node} of cluster '{Owner.Cluster}' (incarnation {Owner.Incarnation}). {UseAnother} Keep the table "
                + $"{Database.Table}, because it may hold the only copy of acknowledged writes.")
            : null;
    }

    private ulong Count(JournalDatabase on)
    {
        var columns = on.Columns;
        on.TimeoutSeconds = JournalDatabase.LongSeconds;
        var records = on.Ask(
            $"SELECT sum(last)::bigint FROM (SELECT max({on.Quote(columns.SequenceNumber)}) AS last {OfPaxos} "
            + $"GROUP BY {on.Quote(columns.PersistenceId)}) AS actors");
        on.TimeoutSeconds = TimeoutSeconds;
        return records is long number ? (ulong)number : 0;
    }
}
