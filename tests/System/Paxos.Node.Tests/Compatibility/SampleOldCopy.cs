using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The data directories of a cluster whose node c was refused as an older copy. The folder <c>c</c> has the file <c>old-copy</c>, and
/// <see cref="Newest"/> has the data that lifts the refusal.
/// </summary>
internal static class SampleOldCopy
{
    public const string Newest = "newest";

    /// <summary>Only the recorder calls this.</summary>
    public static Task RecordAsync(string folder) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        await StopAndCopyAsync("c", "older");
        await cluster.Start("c").ReadyAsync();
        await cluster["c"].DecideAsync("color", "blue");
        await StopAndCopyAsync("c", Newest);
        cluster.Wipe("c");
        Folders.Copy(Path.Combine(folder, "older"), cluster.DirectoryOf("c"));
        Directory.Delete(Path.Combine(folder, "older"), recursive: true);
        cluster.Start("c");
        await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Refused, "c is refused");
        foreach (var node in cluster.Names)
            await StopAndCopyAsync(node, node);

        async Task StopAndCopyAsync(string node, string copy)
        {
            // Heartbeats tell the others how much the node has written.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
            await cluster.StopAsync(node);
            Folders.Copy(cluster.DirectoryOf(node), Path.Combine(folder, copy));
        }
    });
}
