using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>For specs in which the node of a holder fails.</summary>
internal static class Holders
{
    /// <summary>The shipped timeout of a lock, and the recommended one of a lease.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The time between two renewals. A holder also gives up this long before its timeout.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    // One poll of UntilAsync, and the messages and syncs of a few commands.
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(25);

    // The log's time stands still until another node leads.
    private static readonly TimeSpan Failover = TimeSpan.FromSeconds(1);

    /// <summary>Returns the node of the holder, and the two other nodes.</summary>
    public static async Task<(string Holder, string Second, string Third)> ChooseAsync(SimulatedCluster cluster, bool holderLeads)
    {
        // The first election is over when all nodes know that they hear each other.
        await cluster.UntilAsync(
            () => cluster.Names.SelectMany(node => cluster[node].Status.Peers).All(peer => peer.Hears?.Count == 2), "all hear each other");
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        string[] followers = [.. cluster.Names.Where(node => node != leader)];
        return holderLeads ? (leader, followers[0], followers[1]) : (followers[0], followers[1], leader);
    }

    /// <summary>Asserts that the timeout has just passed since the holder's request.</summary>
    public static void AssertJustExpired(TimeSpan asked, bool holderLeads) =>
        Assert.InRange(VirtualTime.Elapsed - asked, Timeout, Timeout + Latency + (holderLeads ? Failover : TimeSpan.Zero));

    /// <summary>Asserts that the holder was told one interval before its timeout. Its clock counts whole milliseconds.</summary>
    public static void AssertToldInTime(TimeSpan asked, TimeSpan told) =>
        Assert.InRange(told - asked, Timeout - Interval, Timeout - Interval + TimeSpan.FromMilliseconds(2));
}
