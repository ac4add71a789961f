using System.Data.Common;
using System.IO.Hashing;
using System.Text;
using Paxos.Actors.Platforms;
using Paxos.Protocol.Membership;
using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>Checks MariaDB or MySQL, and holds a named lock that keeps a copy of the node out.</summary>
/// <remarks>The lock and the settings are in a session that no pool has, so they end with the connection of this check.</remarks>
internal sealed class MySqlCheck(JournalDatabase database, Identity owner) : LiveCheck(database, owner)
{
    // If the machine of the last process has failed, the server frees its lock after this time. By default, it would take hours.
    private const int IdleSeconds = 10;

    private const string DefaultPoolSize = "100";

    // An app's subclass of the plugin sends its records without Base64.
    private readonly bool sendsRawBytes = !database.Plugin.WithByteCheck().Is<SqlJournal>();

    private object? packetBytes;
    private object? serverMode;

    // A second lock of the session that has the node's lock. It tells a connection that this process has lost from that of a copy.
    private string? mark;

    /// <summary>
    /// The server's max_allowed_packet at the first look, if it is too small for large records in Base64, and plain bytes come back
    /// unchanged. Otherwise 0. Such a server may already have records that a role must write again.
    /// </summary>
    public long PlainAboveBytes { get; private set; }

    // Newer versions of MariaDB have names instead of numbers for these values.
    protected override bool IsReadOnly()
    {
        var server = Database.Query("SELECT @@read_only, @@innodb_read_only, @@global.max_allowed_packet").Single();
        // A session keeps the limit with which it began, so the plugin needs new ones.
        if (packetBytes is not null && !packetBytes.Equals(server[2]))
            SuspectPool();
        packetBytes = server[2];
        return server[..2].Any(value => $"{value}" is not ("0" or "OFF"));
    }

    // In one long transaction, the check would see old rows, and would block each change of the table.
    protected override Finding? Prepare()
    {
        Database.Run("SET autocommit = 1");
        return null;
    }

    // If the pool is larger than the limit, one connection less changes nothing.
    protected override string? WhyNoRoom()
    {
        var text = new DbConnectionStringBuilder { ConnectionString = Database.ConnectionString };
        var pool = text.Keys.Cast<string>()
            .FirstOrDefault(key => key.Replace(" ", "", StringComparison.Ordinal) is "maximumpoolsize" or "maxpoolsize");
        var limit = $"{Database.Ask("SELECT @@max_user_connections")}";
        return limit is "1" || limit == (pool is null ? DefaultPoolSize : $"{text[pool]}")
            ? $"The checks need one connection more than the plugin's pool, but the user may have only {limit}. An app with the same user "
                + "has a pool of its own, and either pool can take the connections of the other. Raise max_user_connections above the "
                + "sum of all pools of this user, or give the node a user of its own with a limit above its pool. Then restart the node."
            : null;
    }

    protected override Finding AskDurable()
    {
        if (IsFirstLook && JournalDatabase.Number(Database.Ask("SELECT @@max_allowed_packet")!) is var packet
            and < DatabaseLayout.MinPacketBytes && KeepsRawBytes())
        {
            PlainAboveBytes = packet;
        }
        if (sendsRawBytes && !KeepsRawBytes())
        {
            return Finding.No(IsDurable, Flaw.NotDurable,
                $"The journal {Name} stores other bytes than this node sends, so the node cannot read its records after a restart. The "
                + $"driver and the server disagree about NO_BACKSLASH_ESCAPES, and {Database.Plugin.Path}.class is changed, so the node "
                + "cannot mend that. Remove that setting, or make sql_mode agree with NoBackslashEscapes in the connection string.");
        }
        var risks = MySqlDurability.Risks(Database).ToList();
        var engine = Database.Ask(
            "SELECT engine FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = @p0", Database.TableName);
        if (engine is string and not "InnoDB")
            risks.Add(new(LossOfCommits.Always, $"Run: ALTER TABLE {Database.Table} ENGINE = InnoDB;"));
        return Risks.Weigh(Name, risks) ?? (engine is DBNull
            ? Finding.Unchecked(IsDurable, $"{Database.Table} is a view, which hides the engine of its table")
            : Finding.Yes(IsDurable));
    }

    protected override Finding AskReplicated() => !MySqlDurability.HasFallenBack(Database) ? Finding.Yes(IsDurable) : Finding.No(
        IsDurable, Flaw.Unreplicated,
        $"The semisynchronous replication of the journal {Name} has fallen back to asynchronous, so a failover would lose acknowledged "
        + "writes. Bring the replica back, and do not fail over until it has caught up.");

    protected override Finding AskOnlyWriter()
    {
        // All databases of a server share the names of locks.
        var table = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{Database.Connection.Database}/{Database.TableName}"));
        var name = $"paxos-{Owner.Incarnation}-{table:x16}";
        if (mark is not null && Database.Ask("SELECT IS_USED_LOCK(@p0) = IS_USED_LOCK(@p1)", name, mark) is 1 or 1L)
            return Finding.Yes(IsOnlyWriter);
        mark = $"paxos-{Platform.Real.UniqueName()}";
        Database.Run($"SET SESSION wait_timeout = {IdleSeconds}");
        Database.Run("SELECT GET_LOCK(@p0, 0)", mark);
        // Only a start can follow a failed machine. Later, the server may just be ending a connection of this process.
        var seconds = IsFirstLook ? IdleSeconds + 2 : 1;
        Database.TimeoutSeconds = TimeoutSeconds + seconds;
        var answer = Database.Ask($"SELECT GET_LOCK(@p0, {seconds})", name);
        Database.TimeoutSeconds = TimeoutSeconds;
        return answer is DBNull ? Finding.Unchecked(IsOnlyWriter, "The server has interrupted the request for the lock")
            : JournalDatabase.Number(answer!) == 1 ? Finding.Yes(IsOnlyWriter)
            : SecondProcess();
    }

    private bool KeepsRawBytes()
    {
        // The plugin's sessions get the server's new mode when the driver opens or resets them.
        var mode = Database.Ask("SELECT @@global.sql_mode");
        if (serverMode is not null && !serverMode.Equals(mode))
        {
            Database.Run("SET SESSION sql_mode = @@global.sql_mode");
            SuspectPool();
        }
        serverMode = mode;
        byte[] sent = [0, (byte)'\\', (byte)'n'];
        using var command = Database.Connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = ("SELECT HEX(@p0)", TimeoutSeconds);
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = ("p0", sent);
        command.Parameters.Add(parameter);
        return Convert.ToHexString(sent).Equals(command.ExecuteScalar());
    }
}
