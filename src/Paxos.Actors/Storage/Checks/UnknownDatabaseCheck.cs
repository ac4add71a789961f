namespace Paxos.Actors.Storage;

/// <summary>Stands for a database in another dialect, such as SQL Server. It sends no query, and only renews a stale pool.</summary>
internal sealed class UnknownDatabaseCheck(JournalDatabase database) : DatabaseCheck(database)
{
    /// <summary>The answers of Akka.Persistence.Sql with a database that the node cannot ask.</summary>
    public static IReadOnlyList<Finding> Answers => Finding.AllUncheckedBut(Cause, Finding.Yes(JournalQuestion.ReadsCommitted));

    public static string Cause => "Paxos checks only SQLite, PostgreSQL, MariaDB and MySQL, and only if it knows the connection string.";

    protected override IReadOnlyList<Finding> Ask() => Answers;
}
