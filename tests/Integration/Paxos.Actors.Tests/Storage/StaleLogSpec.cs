using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A directory is copied while its node runs, and again after the stop, without a deletion of the files that are gone.</summary>
public sealed class StaleLogSpec
{
    [Theory]
    [InlineData("journal.db")]
    [InlineData("decisions.db")]
    public Task A_stale_write_ahead_log_is_named_and_destroys_nothing(string name) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1);
        var log = Path.Combine(cluster.DirectoryOf("a"), $"{name}-wal");
        var names = await cluster.DecideManyAsync(20, "early");
        await cluster.StoresHaveAsync(20, "a");
        File.Copy(log, folder["stale"]);
        names.AddRange(await cluster.DecideManyAsync(200, "late"));
        await cluster.StoresHaveAsync(220, "a");
        await cluster.StopAsync("a");
        File.Copy(folder["stale"], log);

        using (var offline = OfflineNode.Open(cluster.DirectoryOf("a"), folder.Path))
        {
            Assert.Contains("rsync without --delete", Assert.Single(offline.Problems).What, StringComparison.Ordinal);
            Assert.Equal(220, offline.Decisions!.Count);
        }
        var reason = await RefusalAsync(cluster);
        Assert.Contains($"{log} does not fit its file", reason, StringComparison.Ordinal);
        Assert.Contains("delete the file here", reason, StringComparison.Ordinal);

        File.Delete(log);
        await cluster.Start("a").ReadyAsync();
        await cluster.AssertDecidedAsync("a", names);
    });

    private static async Task<string?> RefusalAsync(SimulatedCluster cluster)
    {
        try
        {
            var node = cluster.Start("a");
            await cluster.UntilAsync(() => node.Status.State == NodeState.Failed, "the node has failed");
            await cluster.StopAsync("a");
            return node.Status.Reason;
        }
        catch (PaxosConfigurationException e)
        {
            return e.Message;
        }
    }
}
