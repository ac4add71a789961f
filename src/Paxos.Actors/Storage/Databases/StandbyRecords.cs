using System.Collections.Concurrent;
using System.Data;
using Akka.Persistence;
using LinqToDB;
using LinqToDB.Data;

namespace Paxos.Actors.Storage;

/// <summary>Knows which records the synchronous standby of PostgreSQL has. Any thread may use it.</summary>
/// <remarks>
/// Invariant: a role reads no record that a failover to that standby would lose. The primary shows a record whose wait for the standby was
/// ended by a cancel request, a closed session or a restart. The standby receives commits in their order, so any later commit that it
/// confirms also confirms that record. With synchronous_commit = local, no commit waits, and <see cref="PostgresCheck"/> warns instead.
/// </remarks>
internal sealed class StandbyRecords
{
    /// <summary>A query whose answer is true if the server names a synchronous standby.</summary>
    public const string HasStandby = "SELECT coalesce(current_setting('synchronous_standby_names', true), '') <> ''";

    private readonly CanceledCommits canceled = new();

    // The last confirmed record of each role that has begun a write in this process.
    private readonly ConcurrentDictionary<string, long> confirmed = new(StringComparer.Ordinal);

    // It changes no value, but its commit waits for the standby. A new record would raise the count by which peers notice an older copy.
    private readonly string touch;

    private volatile bool areEarlierProcessesConfirmed;

    public StandbyRecords(PluginSection plugin, DataOptions options)
    {
        Options = options.UseInterceptor(canceled);
        using var names = new JournalDatabase(plugin, options, Dialect.Postgres);
        var (columns, deleted) = (names.Columns, names.Quote(names.Columns.Deleted));
        touch = $"UPDATE {names.Table} SET {deleted} = {deleted} "
            + $"WHERE {names.Quote(columns.PersistenceId)} = @id AND {names.Quote(columns.SequenceNumber)} = @number";
    }

    /// <summary>The options with which the plugin must write.</summary>
    public DataOptions Options { get; }

    /// <summary>Returns the value for <see cref="EndWrite"/>.</summary>
    public int BeginWrite(IEnumerable<AtomicWrite> writes)
    {
        foreach (var write in writes)
            confirmed.TryAdd(write.PersistenceId, write.LowestSequenceNr - 1);
        return canceled.Count;
    }

    /// <summary>Called when the server has reported the commit.</summary>
    /// <inheritdoc cref="CanceledCommits.ThrowIfAnySince" path="/exception"/>
    public void EndWrite(IEnumerable<AtomicWrite> writes, int begun)
    {
        canceled.ThrowIfAnySince(begun);
        foreach (var write in writes)
            confirmed[write.PersistenceId] = write.HighestSequenceNr;
    }

    /// <summary>Completes when the standby has the role's records up to this one, or if there is no such standby.</summary>
    /// <inheritdoc cref="CanceledCommits.ThrowIfAnySince" path="/exception"/>
    public async Task ConfirmAsync(string persistenceId, long last, CancellationToken cancellation)
    {
        if (confirmed.TryGetValue(persistenceId, out var known) ? last <= known : last == 0 || areEarlierProcessesConfirmed)
            return;
        using var data = new DataConnection(Options);
        if (Drivers.DialectOf(data.DataProvider.Name) == Dialect.Postgres
            && await data.ExecuteAsync<bool>(HasStandby, cancellation).ConfigureAwait(false))
        {
            var begun = canceled.Count;
            await data.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancellation).ConfigureAwait(false);
            DataParameter[] record = [new("id", persistenceId), new("number", last)];
            var rows = await data.ExecuteAsync(touch, cancellation, record).ConfigureAwait(false);
            await data.CommitTransactionAsync(cancellation).ConfigureAwait(false);
            canceled.ThrowIfAnySince(begun);
            // The record is gone, after a failover or a compaction. A commit that has written nothing proves nothing.
            if (rows == 0)
                return;
            confirmed.TryUpdate(persistenceId, last, known);
        }
        areEarlierProcessesConfirmed = true;
    }
}
