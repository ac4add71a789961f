using static Paxos.Actors.Storage.JournalQuestion;
using static Paxos.Actors.Storage.LossOfCommits;

namespace Paxos.Actors.Storage;

/// <summary>Answers whether PostgreSQL keeps what the plugin's connections commit.</summary>
/// <remarks>
/// A reload changes the settings of the server in all sessions. Those of a database or a role apply only to sessions that begin later, so
/// the session of the check may not have them. They come from the catalog.
/// </remarks>
internal static class PostgresDurability
{
    public const string CommitSetting = PostgresWrites.CommitSetting;

    private const string EndSessions = "Then end the open sessions of the journal's user, for example by a restart of the pooler.";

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
    public static Finding Ask(JournalDatabase database, string journal, DurabilityRisks judge, bool isCommitPinned)
    {
        var session = database.Query(OfSession).Single();
        var isCommitOff = session[1] is "off";
        List<Risk> risks = [];
        if (session[0] is "off")
            risks.Add(new(WithoutSync, "The PostgreSQL server has fsync = off. Turn it on, and run 'sync' on the server's machine."));
        if (isCommitOff && !isCommitPinned)
            risks.Add(new(Always, $"Its sessions have {CommitSetting} = off. Turn it on. {EndSessions}"));
        // A query of the catalog that fails must not hide these.
        if (judge.Weigh(journal, risks) is { } certain)
            return certain;
        var row = database.Query(OfCatalog, database.Schema ?? "", database.TableName).Single();
        var (source, stored, alterRole, fullPages, syncRetry, setLogged) = (row[0], row[1] as string, row[2], row[3], row[4], row[5]);
        // A startup option of the app overrides the catalog too.
        var isOffForNew = source is not "client" && stored is "off" or "false" or "no" or "0";
        // If the session has a setting that was removed since, it hides the server's value, which new sessions get.
        var isUnknownForNew = stored is null && source is "database user" or "user" or "database" or "global";
        if (!isCommitPinned && (isOffForNew || isUnknownForNew))
        {
            risks.Add(new(isOffForNew ? Always : Sometimes, $"New sessions {(isOffForNew ? "have" : "may have")} {CommitSetting} = off. "
                + $"Run: {alterRole} SET {CommitSetting} = on; {EndSessions}"));
        }
        if (fullPages is "off")
            risks.Add(new(OnSomeStorage, "The server has full_page_writes = off. Turn it on."));
        if (syncRetry is "on")
            risks.Add(new(OnSomeStorage, "The server has data_sync_retry = on, and goes on after a failed sync. Restart it without that."));
        if (setLogged is string statements)
            risks.Add(new(Always, $"The table is unlogged, so a crash empties it. Run: {statements}"));
        if (judge.Weigh(journal, risks) is { } flaw)
            return flaw;
        if (row[6] is string indirect)
            return Finding.Unchecked(IsDurable, $"{indirect} is a view or a foreign table, which hides how its rows are stored");
        return !isCommitOff && !isOffForNew ? Finding.Yes(IsDurable) : new Finding(IsDurable, JournalAnswer.Yes, Flaw.CommitForced,
            $"The server of the journal {journal} has the setting {CommitSetting} = off. This node keeps it on for its own writes.");
    }
}
