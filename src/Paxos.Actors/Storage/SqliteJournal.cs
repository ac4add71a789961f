using Akka.Configuration;

namespace Paxos.Actors.Storage;

/// <summary>
/// The plugin paxos.sqlite-journal. It uses the file and the table of Akka.Persistence.Sql, so a node can change from one plugin to the other.
/// </summary>
internal sealed class SqliteJournal : BatchingJournal<JournalTable>
{
    public const string Section = "paxos.sqlite-journal";

    private readonly SqliteJournalSettings settings;

    public SqliteJournal(Config section)
        : this(new SqliteJournalSettings(section, SectionPath))
    {
    }

    private SqliteJournal(SqliteJournalSettings settings)
        : base(settings.Batch) => this.settings = settings;

    protected override JournalTable OpenStore()
    {
        var table = JournalTable.Open(settings.ConnectionString, settings.MayInitialize, Platform);
        table.DeleteLimit = (settings.DeleteRows, settings.DeleteBytes);
        return table;
    }
}
