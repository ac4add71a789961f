using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>Answers whether PostgreSQL keeps what the plugin's connections commit.</summary>
/// <remarks>
/// A reload changes the settings of the server in all sessions. Those of a database or a role apply only to sessions that begin later, so
/// the session of the check may not have them. They come from the catalog.
/// </remarks>
internal static class PostgresDurability
{
    public const string CommitSetting = PostgresWrites.CommitSetting;

    private const string OfSession = $"SELECT current_setting('fsync'), current_setting('{CommitSetting}')";

    // The order is PostgreSQL's precedence: the role in this database, the role, the database, all roles. A partition is a child table.
    private const string OfCatalog = $"""
        WITH RECURSIVE tables(id) AS (
          SELECT pg_class.oid FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname = @p0 AND relname = @p1
          UNION SELECT inhrelid FROM pg_inherits JOIN tables ON inhparent = id)
        SELECT
          (SELECT source FROM pg_settings WHERE name = '{CommitSetting}'),
          (SELECT lower(split_part(entry, '=', 2)) FROM pg_db_role_setting, unnest(setconfig) AS entry
            WHERE lower(split_part(entry, '=', 1)) = '{CommitSetting}'
              AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
              AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = session_user))
            ORDER BY setrole = 0, setdatabase = 0 LIMIT 1),
          format('ALTER ROLE %I IN DATABASE %I', session_user, current_database()),
          current_setting('full_page_writes'),
          current_setting('data_sync_retry', true),
          (SELECT string_agg(format('ALTER TABLE %s SET LOGGED;', id::regclass), ' ') FROM tables JOIN pg_class ON oid = id
            WHERE relpersistence = 'u' AND relkind = 'r'),
          (SELECT min(id::regclass::text) FROM tables JOIN pg_class ON oid = id WHERE relkind IN ('v', 'f'))
        """;

    /// <param name="isCommitPinned">True if the plugin's connections or transactions turn synchronous_commit on.</param>
    public static Finding Ask(JournalDatabase database, string journal, bool isCommitPinned)
    {
        var session = database.Query(OfSession).Single();
        var isCommitOff = session[1] is "off";
        if ((session[0] is "off" ? "fsync" : isCommitOff && !isCommitPinned ? CommitSetting : null) is { } setting)
        {
            return Finding.No(IsDurable, Flaw.NotDurable,
                $"The PostgreSQL database {database.Name} has the setting {setting} = off, so a power failure would lose what this node "
                + "promised. Turn it on, run 'sync' on the database's machine, and start this node again.");
        }
        var row = database.Query(OfCatalog, database.Schema ?? "", database.TableName).Single();
        var (source, stored, alterRole, fullPages, syncRetry, setLogged) = (row[0], row[1] as string, row[2], row[3], row[4], row[5]);
        // A startup option of the app overrides the catalog too.
        var isOffForNew = source is not "client" && stored is "off" or "false" or "no" or "0";
        // If the session has a setting that was removed since, it hides the server's value, which new sessions get.
        var isUnknownForNew = stored is null && source is "database user" or "user" or "database" or "global";
        List<string> risks = [];
        if (!isCommitPinned && (isOffForNew || isUnknownForNew))
        {
            risks.Add($"New sessions {(isOffForNew ? "have" : "may have")} {CommitSetting} = off. "
                + $"Run: {alterRole} SET {CommitSetting} = on; Then restart this node, and its pooler if it has one.");
        }
        if (fullPages is "off")
            risks.Add("The server has full_page_writes = off. Turn it on, unless the storage never writes a part of a page, as with ZFS.");
        if (syncRetry is "on")
            risks.Add("The server has data_sync_retry = on, so it goes on after a failed sync. Turn it off, and restart the server.");
        if (setLogged is string statements)
            risks.Add($"The table is unlogged, so a crash empties it. Run: {statements}");
        if (risks.Count > 0)
        {
            return Finding.No(IsDurable, Flaw.DurabilityAtRisk,
                $"The journal {journal} can lose acknowledged writes in a crash. {string.Join(' ', risks)}");
        }
        if (row[6] is string indirect)
            return Finding.Unchecked(IsDurable, $"{indirect} is a view or a foreign table, which hides how its rows are stored");
        return !isCommitOff && !isOffForNew ? Finding.Yes(IsDurable) : new Finding(IsDurable, JournalAnswer.Yes, Flaw.CommitForced,
            $"The server of the journal {journal} has the setting {CommitSetting} = off. This node keeps it on for its own writes.");
    }
}
