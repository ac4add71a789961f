namespace Paxos.Journals;

/// <summary>The settings that choose the journal of a node in a spec.</summary>
public static class SpecJournal
{
    /// <summary>The default of a new node.</summary>
    public const string Segments = "paxos.journal-plugin = \"paxos.segment-journal\"";

    /// <summary>Akka.Persistence.Sql.</summary>
    public const string Sql = "paxos.journal-plugin = \"paxos.journal\"";

    /// <summary>Our own plugin for SQLite, the default of the test kit.</summary>
    public const string Sqlite = "paxos.journal-plugin = \"paxos.sqlite-journal\"";

    /// <summary>For specs that choose none: segments, or Akka.Persistence.Sql if the variable PAXOS_SQL_JOURNAL is set.</summary>
    public static string Default { get; } = Environment.GetEnvironmentVariable("PAXOS_SQL_JOURNAL") is null ? Segments : Sql;
}
