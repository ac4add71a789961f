using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The data directories of a cluster whose node b is an older copy that nobody has refused yet. Only the folder <c>c</c> has evidence,
/// because a was down while the copy aged. <see cref="Newest"/> has the data that b really ended with.
/// </summary>
internal static class SamplePeerStores
{
    public const string Newest = "newest";

    /// <summary>The number of decisions in the older copy.</summary>
    public const int Kept = 3;

    /// <summary>The number of decisions in the newest data.</summary>
    public const int All = 8;

    /// <summary>Enough time for the peers to hear of new decisions, and to copy them.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    /// <summary>Only the recorder calls this.</summary>
    public static Task RecordAsync(string folder) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        await DecideAsync(cluster, "b", 0, Kept);
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        Copy("a", "a");
        Copy("b", "b");
        await cluster.Start("b").ReadyAsync();
        await DecideAsync(cluster, "b", Kept, All - Kept);
        await Task.WhenAll(cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        Copy("b", Newest);
        Copy("c", "c");

        void Copy(string node, string copy) => Folders.Copy(cluster.DirectoryOf(node), Path.Combine(folder, copy));
    });

    public static string Name(int number) => $"order/{number}";

    /// <summary>The value of each decision is its name.</summary>
    public static async Task DecideAsync(SimulatedCluster cluster, string node, int first, int count)
    {
        await Task.WhenAll(Enumerable.Range(first, count).Select(Name).Select(name => cluster[node].DecideAsync(name, name)));
        await VirtualTime.DelayAsync(Settling);
    }
}
