using Akka.Persistence.Sql.Config;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Offline;

/// <summary>Copies the rows of one node between a database and a SQLite file. The node's <see cref="EventCount"/> never falls.</summary>
internal sealed class DatabaseRows(JournalDatabase database, Identity owner)
{
    private JournalTableColumnNames Names => database.Columns;

    private string[] Columns =>
    [
        Names.PersistenceId, Names.SequenceNumber, Names.Deleted, Names.Message, Names.Manifest, Names.Identifier, Names.Created,
        .. database.HasWriterColumn ? (string[])[Names.WriterUuid] : [],
    ];

    private string List => string.Join(", ", Columns.Select(database.Quote));

    /// <summary>Writes a new file with the database's rows, and returns their number. The database does not change.</summary>
    /// <exception cref="PaxosConfigurationException">The database has no rows of the node, or the file cannot be written.</exception>
    public long Export(string file)
    {
        try
        {
            return database.With(() => CopyTo(file));
        }
        catch (SqliteException e)
        {
            throw SqliteFiles.Explain(file, e);
        }
    }

    private long CopyTo(string file)
    {
        var (highest, copied) = (database.FindRecords(owner.Incarnation), 0L);
        if (highest.Count == 0)
        {
            throw new PaxosConfigurationException(
                $"The journal {database.Name}{database.TableNote} has no record of node {RefusalText.Name(owner.Member)}. Use the settings "
                + "of that node. If its records are lost, 'paxos recover --partial' without --config keeps what its data directory has.");
        }
        SqliteFiles.Prepare(file, mayCreate: true);
        using var table = JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: true);
        SqliteFiles.Ask(table.Connection, "BEGIN IMMEDIATE");
        foreach (var row in database.Query($"SELECT {List} FROM {database.Table} WHERE {database.RowsOf(owner.Incarnation)}"))
        {
            var (id, number) = ((string)row[0], JournalDatabase.Number(row[1]));
            if (JournalDatabase.Number(row[2]) != 0)
            {
                table.InsertDeleted(id, number);
                continue;
            }
            var serializer = row[5] is DBNull ? 0 : (int)JournalDatabase.Number(row[5]);
            var (created, writer) = (JournalDatabase.Number(row[6]), row.ElementAtOrDefault(7) as string ?? "");
            table.Insert(new JournalRow(id, number, row[3] as byte[] ?? [], $"{row[4]}", serializer, created, Tags: "", writer));
            copied++;
        }
        table.CountAtLeast((ulong)highest.Values.Sum());
        SqliteFiles.Ask(table.Connection, "COMMIT");
        SqliteFiles.SyncLog(table.Connection);
        return copied;
    }

    /// <summary>Replaces the node's rows in the database with those of the file, in one transaction. Returns their number.</summary>
    public long Import(JournalTable table) => database.With(() =>
    {
        var canceled = new CanceledCommits();
        canceled.Watch(database.Connection);
        database.Run(database.IsPostgres
            ? $"BEGIN; SET LOCAL synchronous_commit = on; SET LOCAL {CanceledCommits.LevelSetting} = warning"
            : "BEGIN");
        database.Run($"DELETE FROM {database.Table} WHERE {database.RowsOf(owner.Incarnation)}");
        var (highest, copied) = (JournalCopies.HighestNumbers(table, owner.Incarnation), 0L);
        // A database counts the events as the sum of these numbers. After a move to segments, the file may have counted more.
        if ((long)SqliteFiles.HighestOrdering(table.Connection) - highest.Values.Sum() is > 0 and var surplus)
        {
            var filler = PersistenceId.Of(owner.Cluster, "_", owner.Member, JournalCopies.FillerRole);
            highest[filler] = highest.GetValueOrDefault(filler) + surplus;
        }
        foreach (var (id, number) in highest)
        {
            var last = 0L;
            foreach (var row in table.Read(id, 1, long.MaxValue, long.MaxValue))
            {
                Insert(row, isDeleted: false);
                (copied, last) = (copied + 1, row.SequenceNumber);
            }
            if (last < number)
                Insert(new JournalRow(id, number, [], "", Identifier: 0, Created: 0, Tags: "", Writer: ""), isDeleted: true);
        }
        database.Run("COMMIT");
        canceled.ThrowIfAnySince(0);
        return copied;
    });

    private void Insert(JournalRow row, bool isDeleted)
    {
        object?[] values =
            [row.PersistenceId, row.SequenceNumber, isDeleted, row.Message, row.Manifest, row.Identifier, row.Created, row.Writer];
        var parameters = string.Join(", ", Columns.Select((_, index) => $"@p{index}"));
        database.Run($"INSERT INTO {database.Table} ({List}) VALUES ({parameters})", values[..Columns.Length]);
    }
}
