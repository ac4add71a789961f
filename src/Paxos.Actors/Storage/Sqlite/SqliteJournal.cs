using System.Globalization;
using Akka.Configuration;
using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>
/// The plugin paxos.sqlite-journal. It uses the file and the table of Akka.Persistence.Sql, so a node can change from one plugin to the other.
/// </summary>
internal sealed class SqliteJournal : BatchingJournal<JournalTable>
{
    public const string Section = "paxos.sqlite-journal";

    private readonly SqliteJournalSettings settings;

    // Null: the file is not the journal in a node's data directory.
    private readonly string? owner;

    public SqliteJournal(Config section)
        : this(new SqliteJournalSettings(section, SectionPath)) => owner = section.GetString(SqliteEnd.OwnerSetting);

    private SqliteJournal(SqliteJournalSettings settings)
        : base(settings.Batch) => this.settings = settings;

    protected override JournalTable OpenStore()
    {
        var table = JournalTable.Open(settings.ConnectionString, settings.MayInitialize, Platform);
        table.DeleteLimit = (settings.DeleteRows, settings.DeleteBytes);
        try
        {
            if (!string.IsNullOrEmpty(owner))
            {
                var file = new SqliteConnectionStringBuilder(settings.ConnectionString).DataSource;
                table.End = SqliteEnd.Begin(file, ulong.Parse(owner, CultureInfo.InvariantCulture), table.Connection);
                table.Held = HeldFiles.OfSqlite(file);
            }
            return table;
        }
        catch
        {
            table.Dispose();
            throw;
        }
    }
}
