using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>
/// Ties the pooled SQLite connections of Akka.Persistence.Sql to one actor system. The pool lives as long as the process, so the next system
/// would otherwise get a connection to a file that was deleted or replaced since.
/// </summary>
internal sealed class PooledSqlite : IDisposable
{
    private readonly string connectionString;
    private readonly SqliteConnection? held;

    /// <param name="file">The journal in the data directory. Null: the app has chosen the file.</param>
    public PooledSqlite(string connectionString, string? file)
    {
        this.connectionString = connectionString;
        // A write of the last system may have returned its connection after that system had cleared the pool.
        Clear();
        if (OperatingSystem.IsMacOS())
            FullSync.UseFor(new SqliteConnectionStringBuilder(connectionString).DataSource);
        held = file is null ? null : SqliteFiles.Hold(file);
    }

    public void Dispose()
    {
        Clear();
        held?.Dispose();
    }

    private void Clear()
    {
        using var connection = new SqliteConnection(connectionString);
        SqliteConnection.ClearPool(connection);
    }
}
