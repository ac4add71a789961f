using System.Data.Common;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Reads, damages and replays the journals of nodes.</summary>
internal static class NodeJournals
{
    public static string JournalFileOf(this SimulatedCluster cluster, string node) => Path.Combine(cluster.DirectoryOf(node), "journal.db");

    /// <summary>Crashes all nodes before it starts the first one, so that they know only what their disks have.</summary>
    public static async Task RestartTogetherAsync(this SimulatedCluster cluster)
    {
        await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
        await cluster.StartAllAsync();
    }

    /// <summary>Returns the first value of the result.</summary>
    public static object? RunSql(this SimulatedCluster cluster, string node, string sql) => Run(Connect(cluster, node), sql, Scalar);

    /// <summary>The first record that the journal still has of a node's log.</summary>
    public static long FirstRecord(this SimulatedCluster cluster, string node)
    {
        var folder = Path.Combine(cluster.DirectoryOf(node), DataDirectory.Segments);
        if (!Directory.Exists(folder))
            return FirstRecord(Connect(cluster, node));
        using var segments = new SegmentReader(folder);
        return segments.PersistenceIds()
            .Where(id => id.EndsWith("/log-acceptor", StringComparison.Ordinal) || id.EndsWith("/log-server", StringComparison.Ordinal))
            .SelectMany(id => segments.Read(id, from: 1, to: long.MaxValue, limit: 1))
            .Min(row => row.SequenceNumber);
    }

    /// <inheritdoc cref="FirstRecord(SimulatedCluster, string)"/>
    public static long FirstRecord(DbConnection journal) => (long)Run(
        journal,
        "SELECT MIN(sequence_number) FROM journal WHERE (persistence_id LIKE '%/log-acceptor' OR persistence_id LIKE '%/log-server') AND NOT deleted",
        Scalar)!;

    /// <summary>Damages the journal of a node that is down, and returns the number of altered rows.</summary>
    /// <param name="sql">@bytes stands for some wrong bytes.</param>
    public static int Alter(this SimulatedCluster cluster, string node, string sql) => Alter(Connect(cluster, node), sql);

    /// <inheritdoc cref="Alter(SimulatedCluster, string, string)"/>
    public static int Alter(DbConnection journal, string sql) => Run(journal, sql, command =>
    {
        if (sql.Contains("@bytes", StringComparison.Ordinal))
        {
            var bytes = command.CreateParameter();
            (bytes.ParameterName, bytes.Value) = ("@bytes", new byte[100]);
            command.Parameters.Add(bytes);
        }
        var rows = command.ExecuteNonQuery();
        Assert.True(rows > 0, "nothing was altered");
        return rows;
    });

    private static SqliteConnection Connect(SimulatedCluster cluster, string node) => new($"Data Source={cluster.JournalFileOf(node)};Pooling=False");

    private static object? Scalar(DbCommand command) => command.ExecuteScalar();

    // Opens the connection, and disposes of it.
    private static T Run<T>(DbConnection journal, string sql, Func<DbCommand, T> execute)
    {
        using var connection = journal;
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return execute(command);
    }
}
