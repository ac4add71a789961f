using static Paxos.Actors.Storage.LossOfCommits;

namespace Paxos.Actors.Storage;

/// <summary>Knows the settings with which MariaDB or MySQL can lose a commit in a crash. They all apply to open sessions too.</summary>
internal static class MySqlDurability
{
    // Unlike SELECT, SHOW omits a variable that this server does not have.
    private const string Variables = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_flush_log_at_trx_commit', 'log_bin', "
        + "'sync_binlog', 'binlog_storage_engine', 'innodb_flush_method', 'innodb_doublewrite', 'innodb_force_recovery', 'sync_frm', "
        + "'version', 'sql_mode')";

    private const string RedoLog = "SHOW GLOBAL STATUS LIKE 'Innodb_redo_log_enabled'";

    /// <summary>Returns each such setting of the server.</summary>
    public static IEnumerable<Risk> Risks(JournalDatabase database)
    {
        var values = database.Query(Variables)
            .ToDictionary(row => $"{row[0]}", row => $"{row[1]}".ToUpperInvariant(), StringComparer.OrdinalIgnoreCase);
        var isMariaDb = Value("version").Contains("MARIADB", StringComparison.Ordinal);
        // With 0, a commit stays in the server's memory. With 2, the server writes it, but does not sync it.
        var flush = Value("innodb_flush_log_at_trx_commit");
        if (flush is "0" or "2")
            yield return new(flush is "0" ? Always : WithoutSync, "Set innodb_flush_log_at_trx_commit = 1.");
        // Recovery takes the last commits from the binary log, unless InnoDB holds that log, or syncs each commit too (MariaDB's value 3).
        var needsBinaryLog = Value("binlog_storage_engine") is "" && flush is not "3";
        if (needsBinaryLog && Value("log_bin") is "ON" && Value("sync_binlog") is not "1")
            yield return new(WithoutSync, "Set sync_binlog = 1.");
        // With O_DIRECT_NO_FSYNC, even MySQL can lose data, if the redo log is on another device than the tables.
        if (Value("innodb_flush_method") is ("NOSYNC" or "LITTLESYNC" or "O_DIRECT_NO_FSYNC") and var method)
            yield return new(method is "O_DIRECT_NO_FSYNC" ? OnSomeStorage : WithoutSync, "Set innodb_flush_method = O_DIRECT.");
        if (Value("innodb_doublewrite") is "OFF" or "FALSE" or "DETECT_ONLY" or "FAST")
            yield return new(OnSomeStorage, "Set innodb_doublewrite = ON.");
        // MariaDB takes writes in the lower modes, but its recovery skips the redo log of a page that it cannot read.
        if (Value("innodb_force_recovery") is not ("" or "0"))
            yield return new(Sometimes, "Set innodb_force_recovery = 0.");
        if (Value("sync_frm") is "OFF")
            yield return new(OnSomeStorage, "Set sync_frm = ON.");
        if (!isMariaDb && database.Query(RedoLog).Any(row => $"{row[1]}" is "OFF"))
            yield return new(Always, "Run: ALTER INSTANCE ENABLE INNODB REDO_LOG;");
        if (!Value("sql_mode").Contains("STRICT_", StringComparison.Ordinal) && HasShortColumn(database))
        {
            yield return new(Always, "Without a strict sql_mode, the table cuts long records off. "
                + $"Run: ALTER TABLE {database.Table} MODIFY {database.Quote(database.Columns.Message)} longblob;");
        }

        string Value(string name) => values.GetValueOrDefault(name, "");
    }

    /// <summary>Returns true if semisynchronous replication is on, but the server has stopped waiting for a replica.</summary>
    public static bool HasFallenBack(JournalDatabase database) =>
        Has("VARIABLES", "enabled", "ON", database) && Has("STATUS", "status", "OFF", database);

    // MySQL 8.0.26 has renamed the master to the source.
    private static bool Has(string list, string name, string value, JournalDatabase database) => database
        .Query($"SHOW GLOBAL {list} WHERE Variable_name IN ('rpl_semi_sync_master_{name}', 'rpl_semi_sync_source_{name}')")
        .Any(row => $"{row[1]}" == value);

    private static bool HasShortColumn(JournalDatabase database) =>
        database.ColumnsOf(database.TableName).GetValueOrDefault(database.Columns.Message).Type is "tinyblob" or "blob" or "varbinary";
}
