using Microsoft.Data.Sqlite;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>Makes decisions in a simulated cluster, and looks at the stores of its nodes. Each name has itself as its value.</summary>
internal static class StoredDecisions
{
    /// <summary>Without room, a voter still takes 64 KiB, which are about 40 rows with names of 400 characters.</summary>
    public const string SmallReserve = "paxos.decisions.disk-reserve-bytes = 1MiB\npaxos.log.page-bytes = 5000";

    public static string StoreOf(this SimulatedCluster cluster, string node) => Path.Combine(cluster.DirectoryOf(node), "decisions.db");

    public static async Task<List<string>> DecideManyAsync(this SimulatedCluster cluster, int count, string prefix = "order")
    {
        List<string> names = [.. Enumerable.Range(0, count).Select(i => $"{prefix}/{i}").Order(StringComparer.Ordinal)];
        foreach (var chunk in names.Chunk(20))
            Assert.Equal(chunk, await Task.WhenAll(chunk.Select(name => cluster["a"].DecideAsync(name, name))));
        return names;
    }

    public static async Task AssertDecidedAsync(this SimulatedCluster cluster, string node, IReadOnlyList<string> names) =>
        Assert.Equal(names, await Task.WhenAll(names.Select(name => cluster[node].DecideAsync(name, "other"))));

    /// <summary>Waits until each node has this many rows, and no open instance.</summary>
    public static Task StoresHaveAsync(this SimulatedCluster cluster, int rows, params string[] nodes) => Eventually.HoldsAsync(
        () => nodes.All(node => cluster[node].DecisionBoard is { OpenBytes: 0, Known: { } known } && known.Marked == (ulong)rows),
        () => string.Join(", ", nodes.Select(node => (cluster[node].DecisionBoard.Known?.Marked, cluster[node].DecisionBoard.OpenBytes))));

    /// <summary>The node hears nothing about any decision.</summary>
    public static Fault KeepIgnorant(this SimulatedCluster cluster, string node) =>
        cluster.Network.Lose(envelope => envelope.To.Id == new NodeId(node) && envelope.Message is DecisionMessage or Rows);

    public static async Task SetFreeSpaceAsync(this SimulatedCluster cluster, string node, long mebibytes)
    {
        VirtualDisk.Of(cluster.DirectoryOf(node))!.Space = new(mebibytes << 20, TotalBytes: 1L << 40);
        await cluster.Network.Watch<Heartbeat>(from: node).FiredAsync(2 * cluster.Names.Count);
    }

    /// <summary>Changes the store of a node, which may be running.</summary>
    public static void AlterStore(this SimulatedCluster cluster, string node, string sql) =>
        NodeJournals.Alter(new SqliteConnection($"Data Source={cluster.StoreOf(node)};Pooling=False"), sql);

    public static void Rot(this SimulatedCluster cluster, string node, string name) =>
        cluster.AlterStore(node, $"UPDATE chosen SET value = x'41' WHERE name = CAST('{name}' AS BLOB)");

    /// <summary>Waits until the node has found damage, and has repaired all of it.</summary>
    public static Task RepairedAsync(this SimulatedCluster cluster, string node) => cluster.UntilAsync(
        () => cluster.CountLines(node, "is repaired") > 0 && cluster[node].Status is { IsReady: true, Notices: [] },
        $"{node} has repaired its damage",
        within: TimeSpan.FromMinutes(2));

    public static Task NoticedAsync(this SimulatedCluster cluster, string node, string words) => cluster.UntilAsync(
        () => cluster[node].Status.Notices.Any(notice => notice.Contains(words, StringComparison.Ordinal)), $"{node} says '{words}'");

    public static int CountLines(this SimulatedCluster cluster, string node, string text) =>
        cluster.LogOf(node).Count(line => $"{line.Message}".Contains(text, StringComparison.Ordinal));
}
