using System.Collections.Concurrent;

namespace Paxos.Actors.Storage;

/// <summary>
/// The number of events that this node has durably written. If it is lower than the peers remember, the data directory is an older copy.
/// </summary>
/// <param name="start">The number of events when the node started. Null: it is unknown, and the peers hear 0.</param>
/// <param name="schema">Null: the journal is not in PostgreSQL.</param>
internal sealed class JournalNumber(string name, ulong? start, PostgresSchema? schema = null) : IDisposable
{
    /// <summary>
    /// Set in the number of each process that counts the records in PostgreSQL without gaps. Earlier versions told their peers the last
    /// value of a sequence, which may be higher.
    /// </summary>
    public const ulong ExactProcess = 1UL << 63;

    // The last durable record of each actor that has stopped after a failed write.
    private readonly ConcurrentDictionary<string, long> failed = new(StringComparer.Ordinal);
    private ulong written = start ?? 0;

    // The number of writes that this process has begun. It is negative after Freeze.
    private long begun;

    public string Name { get; } = name;

    /// <summary>The path of the plugin's section.</summary>
    public required string Plugin { get; init; }

    /// <summary>The plugin and the name of the journal of the logs. Null: their records are in the same journal as all others.</summary>
    public (string Plugin, string Name)? OfLogs { get; init; }

    /// <summary>True if <see cref="Plugin"/> is a <see cref="BatchingJournal{TStore}"/> with a file in the data directory.</summary>
    public bool IsOurPlugin { get; init; }

    public PostgresSchema? Schema { get; } = schema;

    /// <summary>Null: the journal does not use the connection pool of SQLite.</summary>
    public PooledSqlite? Pool { get; init; }

    /// <summary>Null: the journal is not in the data directory, or its plugin keeps the end itself.</summary>
    public SqliteEnd? End { get; init; }

    /// <summary>Null: the journal has a guard of its own, or is in memory.</summary>
    public JournalEnds? Ends { get; init; }

    /// <summary>Why the journal may lose or refuse records. The node logs them at its start, and shows them in its status.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Reads the number from the database. Null: the journal is not in MariaDB.</summary>
    public Func<ulong>? CountInMariaDb { get; init; }

    public ulong Began => start ?? 0;

    public ulong Current => Interlocked.Read(ref written);

    /// <summary>Returns <see cref="Began"/> as an earlier process of this node would count it.</summary>
    public ulong BeganAsCountedBy(ulong process) => Schema is null || (process & ExactProcess) != 0 ? Began : Math.Max(Began, Schema.HighestOrdering);

    /// <summary>Counts the events if the database did not answer at the start, and then returns true. Call it before any write.</summary>
    public bool CountLate()
    {
        if (start is not null || CountInMariaDb is null)
            return false;
        start = written = CountInMariaDb();
        return true;
    }

    /// <summary>Returns false if no record may be written any more.</summary>
    public bool TryBeginWrite() => Interlocked.Increment(ref begun) > 0;

    /// <summary>Stops all further writes. Returns the most events that the journal can have, or null if they are not counted.</summary>
    public ulong? Freeze() => start + (ulong)Math.Max(0, Interlocked.Exchange(ref begun, long.MinValue));

    public void Increment()
    {
        if (start is not null)
            Interlocked.Increment(ref written);
    }

    /// <param name="durable">The number of the actor's last record that the journal has confirmed.</param>
    public void OnWriteFailed(string persistenceId, long durable) => failed[persistenceId] = durable;

    /// <summary>Returns true if the actor has read fewer records than it had written, because the database has lost them in a crash.</summary>
    public bool HasLost(string persistenceId, long last)
    {
        if (failed.TryGetValue(persistenceId, out var durable) && last < durable)
            return true;
        failed.TryRemove(persistenceId, out _);
        return false;
    }

    /// <summary>Returns why the node stops if the journal lacks this record, and what to do.</summary>
    public string RefusalFor(JournalEnd lost) =>
        $"{JournalEnds.Loss(Name, lost)} This node does not know what it promised, so it takes no part. {StorageFault.WayBackToDatabase}";

    public void Dispose()
    {
        Schema?.Dispose();
        Pool?.Dispose();
        End?.Dispose();
        Ends?.Dispose();
    }
}
