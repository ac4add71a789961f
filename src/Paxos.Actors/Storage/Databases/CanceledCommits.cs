using System.Data.Common;
using LinqToDB.Interceptors;

namespace Paxos.Actors.Storage;

/// <summary>Counts the commits that PostgreSQL has reported as done, although its synchronous standby has not confirmed them.</summary>
/// <remarks>
/// A cancel request ends the wait for the standby with only a warning (syncrep.c). The driver sends one at a timeout, and so can an
/// operator. Any thread may use this class.
/// </remarks>
internal sealed class CanceledCommits : CommandInterceptor
{
    /// <summary>With a higher level, the server would not send the warning.</summary>
    public const string LevelSetting = "client_min_messages";

    // The text of the warning depends on the server's language.
    private const string Routine = "SyncRepWaitForLSN";

    private int count;
    private Action<DbConnection>? listen;

    public int Count => Volatile.Read(ref count);

    /// <summary>Counts the commits of this connection. It ignores other drivers than Npgsql.</summary>
    public void Watch(DbConnection connection) => (listen ??= DriverHooks.ListenToNotices(connection.GetType(), OnNotice))(connection);

    /// <param name="before">The <see cref="Count"/> before the caller's transaction began.</param>
    /// <exception cref="TimeoutException">Its commit may be among the canceled ones.</exception>
    public void ThrowIfAnySince(int before)
    {
        if (Count != before)
            throw new TimeoutException("The synchronous standby of PostgreSQL has not confirmed a commit. Check that standby.");
    }

    public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
    {
        if (command.Connection is { } connection)
            Watch(connection);
        return command;
    }

    private void OnNotice(string? routine)
    {
        if (routine == Routine)
            Interlocked.Increment(ref count);
    }
}
