using Akka.Persistence.Sql.Config;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>Creates the journal's table in a database, and checks that the table can keep a node's records.</summary>
internal sealed class DatabaseLayout(JournalDatabase database)
{
    // The default of MariaDB.
    public const int MinPacketBytes = 16 * 1024 * 1024;

    private JournalTableColumnNames Columns => database.Columns;

    /// <summary>False if the plugin's settings need a table that only its auto-initialize creates.</summary>
    public bool HasOtherTables => database.Settings is var settings
        && (settings.PluginConfig.TagMode == TagMode.Csv || Exists(settings.TableConfig.TagTable.Name))
        && (!settings.DaoConfig.SqlCommonCompatibilityMode || Exists(settings.TableConfig.MetadataTable.Name));

    public bool Exists(string table) => database.ColumnsOf(table).Count > 0;

    /// <summary>Creates the table if auto-initialize asks for that. In MariaDB, the plugin's own table cannot hold a long record.</summary>
    public void CreateIfMissing()
    {
        if (database.Settings.AutoInitialize && !Exists(database.TableName))
            Create();
    }

    /// <summary>Returns the persistence id of a record that is not this node's, or null. The app's own records come first.</summary>
    /// <remarks>It reads only the lowest and the highest id, so it can miss a node whose ids lie between those of this one.</remarks>
    public string? FindForeignId(Incarnation owner)
    {
        if (!database.ColumnsOf(database.TableName).ContainsKey(Columns.PersistenceId))
            return null;
        var id = database.Quote(Columns.PersistenceId);
        return database.Query($"SELECT (SELECT MIN({id}) FROM {database.Table}), (SELECT MAX({id}) FROM {database.Table})").Single()
            .OfType<string>()
            .Where(found => !found.Contains($"/{owner}/", StringComparison.Ordinal))
            .MinBy(IsOfPaxos);
    }

    public static bool IsOfPaxos(string persistenceId) => persistenceId.StartsWith("paxos/", StringComparison.Ordinal);

    /// <summary>Returns why the table cannot hold a node's records, with the remedy, or null.</summary>
    public string? Unfitness()
    {
        var (found, start) = (database.ColumnsOf(database.TableName), $"The table {database.Table} of the journal {database.Name}");
        if (found.Count == 0)
            return $"{start} does not exist. Turn on auto-initialize, or create the table as in docs/operations/journal.md.";
        // SQLite stores any value in any column.
        if (database.Dialect == Dialect.Sqlite)
            return null;
        // The value of this session would never change.
        if (!database.IsPostgres && JournalDatabase.Number(database.Ask("SELECT @@global.max_allowed_packet")!) < MinPacketBytes)
        {
            return $"The journal {database.Name} refuses large records. Raise max_allowed_packet, also in the server's settings. "
                + $"Run: SET GLOBAL max_allowed_packet = {MinPacketBytes};";
        }
        List<(string Fault, string Remedy)> faults = [];
        foreach (var (name, type, fits) in Needed())
        {
            var column = database.Quote(name);
            var change = database.IsPostgres ? $"ALTER {column} TYPE {type}" : $"MODIFY {column} {type}";
            if (!found.TryGetValue(name, out var actual))
                faults.Add(($"lacks the column {name}", $"ADD {column} {type}"));
            else if (!fits(actual.Type, actual.Length ?? long.MaxValue))
                faults.Add(($"cannot hold all values of {name}", change));
        }
        if (!HasUniqueKey())
            faults.Add(("lacks the unique key", $"ADD {UniqueKey}"));
        return faults.Count == 0
            ? null
            : $"{start} {string.Join(", and ", faults.Select(each => each.Fault))}. "
                + $"Run: ALTER TABLE {database.Table} {string.Join(", ", faults.Select(each => each.Remedy))};";
    }

    // The plugin gives its key the same name, and so adds no second one.
    private string UniqueKey => $"CONSTRAINT {database.Quote($"{database.TableName}_uq")} "
        + $"UNIQUE ({database.Quote(Columns.PersistenceId)}, {database.Quote(Columns.SequenceNumber)})";

    private IEnumerable<(string Name, string Type, Func<string, long, bool> Fits)> Needed()
    {
        yield return (Columns.Created, "bigint", (type, _) => type is "bigint");
        yield return (Columns.Deleted, "boolean", (_, _) => true);
        yield return (Columns.PersistenceId, "varchar(255)", (_, length) => length >= 255);
        yield return (Columns.SequenceNumber, "bigint", (type, _) => type is "bigint");
        yield return (Columns.Message, database.IsPostgres ? "bytea" : "longblob",
            (type, _) => type is "bytea" or "mediumblob" or "longblob");
        yield return (Columns.Manifest, "varchar(500)", (_, length) => length >= 64);
        yield return (Columns.Identifier, "integer", (type, _) => type is "int" or "integer" or "bigint");
        if (database.Settings.PluginConfig.TagMode != TagMode.TagTable)
            yield return (Columns.Tags, "varchar(100)", (_, _) => true);
        if (database.HasWriterColumn)
            yield return (Columns.WriterUuid, "varchar(128)", (_, length) => length >= 36);
    }

    // Persistence ids are case-sensitive.
    private void Create() => database.Run($"""
        CREATE TABLE IF NOT EXISTS {database.Table} (
          {database.Quote(Columns.Ordering)} bigint {(database.IsPostgres ? "GENERATED ALWAYS AS IDENTITY" : "AUTO_INCREMENT")} PRIMARY KEY,
          {string.Concat(Needed().Select(column => $"{database.Quote(column.Name)} {column.Type}, "))}
          {UniqueKey}
        ) {(database.IsPostgres ? "" : "ENGINE = InnoDB COLLATE = utf8mb4_bin")}
        """);

    private bool HasUniqueKey()
    {
        var columns = database.IsPostgres
            ? database.Query(
                "SELECT indexrelid, attname FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey) "
                + "WHERE indrelid = to_regclass(@p0) AND indisunique AND indpred IS NULL",
                database.Table)
            : database.Query(
                "SELECT index_name, column_name FROM information_schema.statistics "
                + "WHERE table_schema = DATABASE() AND table_name = @p0 AND non_unique = 0 AND sub_part IS NULL",
                database.TableName);
        return columns.GroupBy(row => row[0], row => $"{row[1]}")
            .Any(key => key.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals([Columns.PersistenceId, Columns.SequenceNumber]));
    }
}
