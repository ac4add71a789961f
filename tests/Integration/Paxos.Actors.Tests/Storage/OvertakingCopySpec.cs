using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>
/// Node b goes back to an older copy while all nodes are down. Only the disk of c knows that, because a was down when the copy aged. So b
/// can collect more rows than it has lost before it hears c.
/// </summary>
public sealed class OvertakingCopySpec
{
    private const int Kept = 3;
    private const int Lost = 5;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    public static TheoryData<string, bool> Orders
    {
        get
        {
            TheoryData<string, bool> rows = [];
            foreach (var order in (string[])["abc", "acb", "bac", "bca", "cab", "cba", "bc", "cb"])
            {
                rows.Add(order, false);
                rows.Add(order, true);
            }
            return rows;
        }
    }

    [Fact]
    public Task An_older_copy_is_refused_although_a_peer_has_copied_its_new_rows() => An_older_copy_is_refused_in_each_order("abc", true);

    [Theory]
    [MemberData(nameof(Orders))]
    [Trait("Tier", "nightly")]
    public Task An_older_copy_is_refused_in_each_order(string order, bool hasLoad) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await WithOlderCopyAsync();

        foreach (var node in order.Select(name => $"{name}"))
        {
            cluster.Start(node);
            await VirtualTime.DelayAsync(Settling / 10);
            // The calls without a quorum fail.
            await (hasLoad ? Record.ExceptionAsync(() => DecideAsync(cluster, node, 4 * Lost)) : VirtualTime.DelayAsync(Settling));
            if (cluster.Up.Contains("b") && !cluster.Up.Contains("c"))
                Assert.Equal(NodeState.Running, cluster["b"].Status.State);
            if (hasLoad && cluster.Up.Order().SequenceEqual(["a", "b"]))
                Assert.True(CursorOf(cluster, "a") > Kept + Lost, "b has not overtaken its newest data.");
        }

        Assert.Equal(NodeState.Refused, cluster["b"].Status.State);
        Assert.Contains($"up to row {Kept + Lost}, but they end with row {Kept}", cluster["b"].Status.Reason);
        await Task.WhenAll(cluster.Up.ToList().Select(cluster.CrashAsync));
        cluster.Start("b");
        await cluster.UntilAsync(() => cluster["b"].Status.State == NodeState.Refused, "b stays refused");
    });

    [Theory]
    [InlineData("missing")]
    [InlineData("damaged")]
    [Trait("Tier", "ci")]
    public Task Without_announcements_the_cursor_in_a_page_reveals_the_copy(string file) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await WithOlderCopyAsync();
        var path = Path.Combine(cluster.DirectoryOf("c"), PeerStoresFile.Name);
        var damaged = File.ReadAllText(path).Replace($" {Kept + Lost} ", " 99 ", StringComparison.Ordinal);
        File.Delete(path);
        if (file is "damaged")
            File.WriteAllText(path, damaged);
        cluster.Start("b");
        await VirtualTime.DelayAsync(Settling);

        cluster.Start("c");
        await cluster.UntilAsync(() => cluster["b"].Status.State == NodeState.Refused, "b is refused");

        Assert.Contains($"up to row {Kept + Lost}, but they end with row {Kept}", cluster["b"].Status.Reason);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_cursor_that_a_peer_has_taken_over_from_a_third_node_refuses_nobody(bool restarts) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await DecideAsync(cluster, "a", Kept);
        await cluster.CrashAsync("b");
        var isApart = true;
        cluster.Network.Lose(it => isApart && (it.From.ToString(), it.To.ToString()) is ("b", "c") or ("c", "b"));
        cluster.Start("b");
        for (var round = 0; round < 3; round++)
            await DecideAsync(cluster, "a", Lost);
        Assert.True(CursorOf(cluster, "c") > Kept, "c has not taken over a's cursor.");
        if (restarts)
            await cluster.RestartAsync("c");

        isApart = false;
        await VirtualTime.DelayAsync(Settling);

        Assert.All(cluster.Names, node => Assert.True(cluster[node].Status.IsReady));
    });

    [Fact]
    public void A_late_heartbeat_of_an_earlier_process_is_no_evidence_against_the_current_one()
    {
        var b = new Member(new NodeId("b"), new Incarnation(1));

        var known = default(Announcement).Hear(b, process: 1, position: 5).Hear(b, process: 2, position: 9)
            .Hear(b, process: 1, position: 6);

        Assert.Equal((5UL, 9UL), (known.Before(process: 2), known.Before(process: 3)));
    }

    private static ulong CursorOf(SimulatedCluster cluster, string node) =>
        cluster[node].DecisionBoard.Known!.State.Cursors.Single(cursor => cursor.Source.Id == new NodeId("b")).Position;

    private static async Task DecideAsync(SimulatedCluster cluster, string node, int count)
    {
        await Task.WhenAll(Enumerable.Range(0, count)
            .Select(_ => cluster[node].DecideAsync($"name/{VirtualTime.Random.NextInt64()}", "value")));
        await VirtualTime.DelayAsync(Settling);
    }

    private static async Task<SimulatedCluster> WithOlderCopyAsync()
    {
        using var copy = new TemporaryDirectory();
        var cluster = await Simulated.StartAsync();
        await DecideAsync(cluster, "b", Kept);
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        Folders.Copy(cluster.DirectoryOf("b"), copy.Path);
        await cluster.Start("b").ReadyAsync();
        await DecideAsync(cluster, "b", Lost);
        await Task.WhenAll(cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        cluster.Wipe("b");
        Folders.Copy(copy.Path, cluster.DirectoryOf("b"));
        return cluster;
    }
}
