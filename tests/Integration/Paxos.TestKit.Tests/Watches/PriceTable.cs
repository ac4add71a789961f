using Microsoft.Data.Sqlite;
using Paxos.Actors;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Tests.Watches;

internal sealed class PriceTable(IPaxos paxos, SqliteConnection db)
{
    public async Task FollowAsync(CancellationToken ct)
    {
        Run("CREATE TABLE IF NOT EXISTS prices (key TEXT PRIMARY KEY, value BLOB)");
        Run("CREATE TABLE IF NOT EXISTS progress (key TEXT PRIMARY KEY, position TEXT)");
        WatchPosition? after = Run("SELECT position FROM progress") is string stored ? WatchPosition.Parse(stored) : null;

        await foreach (RegisterBatch batch in paxos.Registers.WatchBatchesAsync("prices/", isPrefix: true, after, ct: ct))
        {
            using var transaction = db.BeginTransaction();
            if (batch.IsReset)
                Run("DELETE FROM prices");
            foreach (var change in batch.Events)
            {
                if (change.Value is { } value)
                    Run("REPLACE INTO prices VALUES ($0, $1)", change.Key, value.ToArray());
                else
                    Run("DELETE FROM prices WHERE key = $0", change.Key);
            }
            Run("REPLACE INTO progress VALUES ('prices', $0)", batch.Position.ToString());
            transaction.Commit();
        }
    }

    private object? Run(string sql, params object[] values)
    {
        using var command = db.CreateCommand();
        command.CommandText = sql;
        command.Parameters.AddRange(values.Select((value, at) => new SqliteParameter($"${at}", value)));
        return command.ExecuteScalar();
    }
}
